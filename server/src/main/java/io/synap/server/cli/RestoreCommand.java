package io.synap.server.cli;

import io.synap.replication.backup.BackupReport;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.files.DiskFileStore;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Installs a backup as a data directory. */
@Command(
        name = "restore",
        description = "Verify a backup and install it as an empty data directory.",
        mixinStandardHelpOptions = true)
final class RestoreCommand implements Callable<Integer> {
    @Mixin
    private ConfigCliOptions options = new ConfigCliOptions();

    @Option(
            names = "--allow-incomplete",
            description = "Restore a backup that lacks data, such as history files, and list what is missing.")
    private boolean allowsIncomplete;

    @Parameters(paramLabel = "BACKUP", description = "The backup's folder.")
    private Path backup = Path.of("");

    @Override
    public Integer call() throws Exception {
        DataDirectoryChecks.refuseUnrelatedFolder(backup);
        BackupReport report = BackupRestorer.restore(
                backup,
                options.load().persistence().dir(),
                new DiskFileStore(),
                Clock.systemUTC(),
                new SecureRandom(),
                allowsIncomplete);
        return BackupCommand.reportSuccess(report);
    }
}
