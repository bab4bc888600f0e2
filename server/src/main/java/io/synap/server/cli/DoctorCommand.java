package io.synap.server.cli;

import io.synap.replication.NodePersistence;
import io.synap.replication.backup.ClusterBackup;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.doctor.IntegrityReport;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileStore;
import io.synap.server.cluster.sharding.ShardGroupScope;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.tiering.LostEventLocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Checks the data directory of a stopped server, and repairs it on request. */
@Command(
        name = "doctor",
        description = "Verify a data directory; report damage and what a repair would lose.",
        mixinStandardHelpOptions = true)
final class DoctorCommand implements Callable<Integer> {
    @Mixin
    private ConfigCliOptions options = new ConfigCliOptions();

    @Option(
            names = "--repair",
            description = "Repair the directory. Data that cannot be kept is moved aside, never deleted.")
    private boolean repair;

    @Override
    public Integer call() throws Exception {
        SynapConfig config = options.load();
        Path directory = config.persistence().dir().toAbsolutePath().normalize();
        DataDirectoryChecks.refuseFile(directory);
        if (Files.isDirectory(directory) && isEmpty(directory)) {
            System.out.println(directory + " is empty: nothing was stored there yet.");
            return ServerExitCodes.OK;
        }
        FileStore files = new DiskFileStore();
        if (!ClusterBackup.exists(files, directory)) {
            if (Files.isDirectory(directory)) {
                SlowDiskNote.measure(config).ifPresent(note -> System.out.println("NOTE    " + note));
            }
            return exitCodeOf(examine(directory));
        }
        ClusterBackup backup = ClusterBackup.read(files, directory);
        int exitCode = ServerExitCodes.OK;
        for (ClusterBackup.Part part : backup.parts()) {
            System.out.println(backup.folderOf(part) + ":");
            exitCode = Math.max(exitCode, examinePart(backup, part));
        }
        return exitCode;
    }

    private int examinePart(ClusterBackup backup, ClusterBackup.Part part) throws IOException {
        if (!Files.exists(backup.folderOf(part))) {
            System.out.println("PARTIAL " + backup.describeMissing(part));
            return ServerExitCodes.DAMAGED;
        }
        IntegrityReport report = examine(backup.folderOf(part));
        if (!report.plan().keptSequences().equals(part.sequences())) {
            System.out.println("PARTIAL " + backup.describeChanged(part));
            return ServerExitCodes.DAMAGED;
        }
        return exitCodeOf(report);
    }

    private IntegrityReport examine(Path directory) throws IOException {
        DataDirectoryChecks.refuseUnrelatedFolder(directory);
        DataDirectoryDoctor doctor =
                new DataDirectoryDoctor(new DiskFileStore(), Clock.systemUTC(), new SecureRandom());
        IntegrityReport report = repair ? doctor.repair(directory) : doctor.examine(directory);
        String scope = report.isDamaged() ? "" : ShardGroupScope.of(directory, report.plan());
        if (!scope.isEmpty()) {
            System.out.println("NOTE    the directory has " + scope);
        }
        System.out.println(report.describe());
        if (report.lacksHistory()) {
            printLostEvents(doctor, directory, report);
        }
        if (repair && report.isRepairable()) {
            System.out.println(report.lacksHistory() ? "repaired, except for the LOSS." : "repaired.");
        }
        return report;
    }

    private static void printLostEvents(DataDirectoryDoctor doctor, Path directory, IntegrityReport report) {
        System.out.println("The events in the lost files:");
        try {
            LostEventLocator.describe(doctor, directory, report).forEach(line -> System.out.println("  " + line));
        } catch (IOException e) {
            System.out.println("  unknown, because the data cannot be loaded: " + e.getMessage());
        }
    }

    private int exitCodeOf(IntegrityReport report) {
        // Missing history files, and gaps in an otherwise intact directory, count as damage even after a repair.
        boolean lacksData = report.lacksHistory() || (!report.gaps().isEmpty() && !report.isDamaged());
        return lacksData || (report.isRepairable() && !repair) ? ServerExitCodes.DAMAGED : ServerExitCodes.OK;
    }

    private static boolean isEmpty(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.allMatch(file -> file.endsWith(NodePersistence.LOCK));
        }
    }
}
