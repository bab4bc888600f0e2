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
import picocli.CommandLine.Parameters;

/** Installs a backup as a data directory. */
@Command(
        name = "restore",
        description = "Verify a backup and install it as an empty data directory.",
        mixinStandardHelpOptions = true)
final class RestoreCommand implements Callable<Integer> {
    @Mixin
    private ConfigCliOptions options = new ConfigCliOptions();

    @Parameters(paramLabel = "BACKUP", description = "The backup's folder.")
    private Path backup = Path.of("");

    @Override
    public Integer call() throws Exception {
        DataDirectoryChecks.refuseForeign(backup);
        BackupReport report = BackupRestorer.restore(
                backup, options.load().persistence().dir(), new DiskFileStore(), Clock.systemUTC(), new SecureRandom());
        System.out.println(report.describe());
        report.warnings().forEach(each -> System.err.println(BackupReport.WARNING + each));
        return ServerExitCodes.OK;
    }
}
