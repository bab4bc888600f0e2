package io.synap.server.cli;

import io.synap.engine.StorageEngine;
import io.synap.protocol.text.Times;
import io.synap.replication.backup.BackupReport;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.backup.ClusterBackup;
import io.synap.replication.backup.RestorePoint;
import io.synap.replication.backup.RestorePointCopier;
import io.synap.replication.backup.RestorePointFinder;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FeatureLevelFile;
import io.synap.replication.files.FileStore;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.cluster.backup.ClusterRestorer;
import io.synap.server.cluster.backup.PointInTimeSources;
import io.synap.server.cluster.sharding.ShardGroupScope;
import io.synap.server.config.ClusterConfig;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Fills a data directory from a backup, or with the state of data directories at a point in time. */
@Command(
        name = "restore",
        description = "Fill an empty data directory from a backup, or with the state at a point in time.",
        mixinStandardHelpOptions = true)
final class RestoreCommand implements Callable<Integer> {
    /** A running server can delete the files of the chosen snapshot before they are opened. */
    private static final int ATTEMPTS_MAX = 3;

    private final FileStore files = new DiskFileStore();
    private final Clock clock = Clock.system(ZoneId.systemDefault());

    @Mixin
    private ConfigCliOptions options = new ConfigCliOptions();

    @Option(
            names = "--until",
            paramLabel = "TIME",
            description =
                    "Restore the state at this time, in local time unless it has a zone: " + Times.PAST_EXAMPLES + ".")
    private Optional<String> until = Optional.empty();

    @Option(
            names = "--allow-incomplete",
            description = "Restore a backup that lacks data, such as history files, and list what is missing.")
    private boolean allowsIncomplete;

    @Option(
            names = "--nodes",
            paramLabel = "NAME@HOST:PORT,...",
            description = "For a whole cluster: the cluster.nodes of a restored shard group. Repeat it for the"
                    + " groups 1, 2 and so on. Without it, this directory gets all shards.")
    private List<String> nodes = new ArrayList<>();

    @Option(names = "--group", paramLabel = "NUMBER", description = "With --nodes: the group of this directory.")
    private Optional<Integer> group = Optional.empty();

    @Option(
            names = "--all-groups",
            description = "With --nodes: restore each group into its own subdirectory, group-1, group-2 and so on.")
    private boolean restoresAllGroups;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(
            paramLabel = "SOURCE",
            arity = "1..*",
            description = "A backup. With --until also the data directory of a running or stopped server, or one for"
                    + " each shard group.")
    private List<Path> sources = new ArrayList<>();

    @Override
    public Integer call() throws Exception {
        for (Path source : sources) {
            DataDirectoryChecks.refuseFile(source);
        }
        if (until.isPresent()) {
            restoreUntil(parseTime(until.get()));
        } else if (sources.size() > 1) {
            throw usageError("several sources need --until");
        } else {
            restoreBackup(sources.getFirst());
        }
        return ServerExitCodes.OK;
    }

    private void restoreBackup(Path backup) throws IOException {
        if (ClusterBackup.exists(files, backup)) {
            ClusterRestorer.Source source = ClusterRestorer.Source.of(files, ClusterBackup.read(files, backup));
            restoreCluster(source, new ArrayList<>(clusterTargets()));
            return;
        }
        if (hasGroupOptions()) {
            throw usageError("--group, --all-groups and --nodes need --until, or a folder that 'backup --cluster' has"
                    + " completed");
        }
        DataDirectoryChecks.refuseUnrelatedFolder(backup);
        BackupReport report = BackupRestorer.restore(
                backup, options.load().persistence().dir(), files, clock, new SecureRandom(), allowsIncomplete);
        BackupCommand.print(ShardGroupScope.addTo(report));
    }

    private long parseTime(String text) {
        try {
            return Times.parsePast(text, ZonedDateTime.now(clock)).toEpochMilli();
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw usageError("--until: " + e.getMessage());
        }
    }

    private void restoreUntil(long untilMillis) throws IOException {
        List<ClusterRestorer.Target> remaining = new ArrayList<>(clusterTargets());
        for (Path source : sources) {
            refuseUnusableSource(source, remaining.getFirst().directory());
        }
        for (int attempt = 1; ; attempt++) {
            try {
                restoreUntil(untilMillis, remaining);
                break;
            } catch (NoSuchFileException e) {
                if (attempt == ATTEMPTS_MAX) {
                    throw e;
                }
            }
        }
        String time = Times.format(untilMillis, clock.getZone());
        spec.commandLine().getOut().println("Restored the state at " + time + ".");
    }

    private void refuseUnusableSource(Path source, Path target) throws IOException {
        if (!Files.isDirectory(source)) {
            throw new IOException(
                    "there is no folder " + source.toAbsolutePath().normalize() + ". Check its name.");
        }
        if (Files.exists(target) && Files.isSameFile(source, target)) {
            throw usageError("the restore would write to its source; name a new folder with --data");
        }
        if (!ClusterBackup.exists(files, source)) {
            DataDirectoryChecks.refuseUnrelatedFolder(source);
        }
        FeatureLevelFile.ensureAtMost(FeatureLevel.MAX, files, source);
    }

    private void restoreUntil(long untilMillis, List<ClusterRestorer.Target> remaining) throws IOException {
        List<RestorePoint> points = RestorePointFinder.find(files, sources, untilMillis, clock);
        try {
            restorePoints(points, untilMillis, remaining);
        } finally {
            RestorePoint.release(points);
        }
    }

    private void restorePoints(List<RestorePoint> points, long untilMillis, List<ClusterRestorer.Target> remaining)
            throws IOException {
        if (sources.size() > 1 || hasGroupOptions() || ClusterBackup.exists(files, sources.getFirst())) {
            restoreCluster(PointInTimeSources.combine(points, untilMillis), remaining);
            return;
        }
        RestorePoint point = points.getFirst();
        String scope = ShardGroupScope.of(point.metadata());
        SecureRandom random = new SecureRandom();
        try (StorageEngine engine = ClusterRestorer.newEngine(random)) {
            BackupCommand.print(
                    new RestorePointCopier(files, point, remaining.getFirst().directory(), clock, random)
                            .restore(engine, allowsIncomplete)
                            .withScope(scope));
        }
    }

    private boolean hasGroupOptions() {
        return group.isPresent() || restoresAllGroups || !nodes.isEmpty();
    }

    /** Removes each target from the list when it is restored. */
    private void restoreCluster(ClusterRestorer.Source source, List<ClusterRestorer.Target> remaining)
            throws IOException {
        for (; !remaining.isEmpty(); remaining.removeFirst()) {
            ClusterRestorer.Target target = remaining.getFirst();
            try {
                BackupCommand.print(new ClusterRestorer(files, source, target)
                        .restore(clock, new SecureRandom(), allowsIncomplete));
            } catch (IOException e) {
                if (restoresAllGroups && target.group() > ShardGroupTopology.FIRST) {
                    spec.commandLine()
                            .getErr()
                            .println("synap: group " + target.group() + " has failed. Restore the remaining groups with"
                                    + " --group, or delete the restored ones before you repeat the command.");
                }
                throw e;
            }
            if (!target.groups().isEmpty()) {
                spec.commandLine().getOut().println(startInstructions(target));
            }
        }
        if (!nodes.isEmpty() && nodes.size() < source.parts().size()) {
            spec.commandLine()
                    .getOut()
                    .println("The %d shard groups are merged into %d. To keep them apart, give --nodes once for each."
                            .formatted(source.parts().size(), nodes.size()));
        }
    }

    private static String startInstructions(ClusterRestorer.Target target) {
        List<ClusterMember> members = target.groups().get(target.group() - 1);
        String first = members.getFirst().name();
        List<String> entries =
                members.stream().map(member -> "'" + member + "'").toList();
        return """
            Restored shard group %d of %d. Start %s with this directory as --data, and these settings:
              cluster: {enabled: true, keep_data: true, node: %s, nodes: %s}\
            """.formatted(target.group(), target.groups().size(), first, first, entries)
                + (members.size() > 1 ? "\nStart the group's other members empty, with the same cluster.nodes." : "");
    }

    private List<ClusterRestorer.Target> clusterTargets() {
        Path directory = options.load().persistence().dir();
        List<List<ClusterMember>> groups = parseGroups();
        int number = group.orElse(ShardGroupTopology.FIRST);
        if (hasGroupOptions() && (group.isPresent() == restoresAllGroups || number < 1 || number > groups.size())) {
            throw usageError("give --nodes once for each group, and either --all-groups or --group, counted from 1");
        }
        if (!restoresAllGroups) {
            return List.of(new ClusterRestorer.Target(directory, number, groups));
        }
        return IntStream.rangeClosed(1, groups.size())
                .mapToObj(each -> new ClusterRestorer.Target(directory.resolve("group-" + each), each, groups))
                .toList();
    }

    private List<List<ClusterMember>> parseGroups() {
        List<List<ClusterMember>> groups = new ArrayList<>();
        Set<String> addresses = new HashSet<>();
        for (String list : nodes) {
            List<String> entries =
                    Stream.of(list.split(",", -1)).map(String::strip).toList();
            groups.add(ClusterConfig.parseMembers(entries, problem -> usageError("--nodes: " + problem)));
            for (ClusterMember member : groups.getLast()) {
                if (!addresses.add(member.address())) {
                    throw usageError("--nodes: two groups have the address " + member.address());
                }
            }
        }
        return groups;
    }

    private ParameterException usageError(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
