package io.synap.server.cli;

import io.synap.replication.backup.BackupReport;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.backup.ClusterBackup;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileStore;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.cluster.backup.ClusterRestorer;
import io.synap.server.cluster.sharding.ShardGroupScope;
import io.synap.server.config.ClusterConfig;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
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

    @Option(
            names = "--nodes",
            paramLabel = "NAME@HOST:PORT,...",
            description = "For a cluster backup: the cluster.nodes of a restored shard group. Repeat it for the"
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

    @Parameters(paramLabel = "BACKUP", description = "The backup's folder.")
    private Path backup = Path.of("");

    @Override
    public Integer call() throws Exception {
        DataDirectoryChecks.refuseFile(backup);
        FileStore files = new DiskFileStore();
        if (ClusterBackup.exists(files, backup)) {
            restoreCluster(files, ClusterBackup.read(files, backup));
            return ServerExitCodes.OK;
        }
        if (hasGroupOptions()) {
            throw usageError("--group, --all-groups and --nodes need a folder that 'backup --cluster' has completed");
        }
        DataDirectoryChecks.refuseUnrelatedFolder(backup);
        BackupReport report = BackupRestorer.restore(
                backup,
                options.load().persistence().dir(),
                files,
                Clock.systemUTC(),
                new SecureRandom(),
                allowsIncomplete);
        BackupCommand.print(ShardGroupScope.addTo(report));
        return ServerExitCodes.OK;
    }

    private boolean hasGroupOptions() {
        return group.isPresent() || restoresAllGroups || !nodes.isEmpty();
    }

    private void restoreCluster(FileStore files, ClusterBackup source) throws IOException {
        for (ClusterRestorer.Target target : clusterTargets()) {
            try {
                BackupCommand.print(new ClusterRestorer(files, source, target)
                        .restore(Clock.systemUTC(), new SecureRandom(), allowsIncomplete));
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
                    .println(
                            "The backup's %d shard groups are merged into %d. To keep them apart, give --nodes once for each."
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
