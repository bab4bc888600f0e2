package io.synap.server.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs a {@link LocalClusterSupervisor} on a persistent data folder. Confined to one thread. */
@Command(
        name = "local",
        description = "Run a cluster of three members on this machine until Ctrl-C. A killed member is restarted.",
        mixinStandardHelpOptions = true,
        showDefaultValues = true)
final class LocalClusterCommand implements Callable<Integer> {
    @Option(names = "--data", paramLabel = "DIR", description = "Folder for the members' data, logs and settings.")
    private Path data = Path.of("data-cluster");

    @Option(
            names = "--http-port",
            paramLabel = "N",
            description = "HTTP port of n1; the others count upwards. 0 takes free ports.")
    private int httpPort = 15_500;

    @Option(names = "--resp-port", paramLabel = "N", description = "Redis protocol port; assigned like --http-port.")
    private int respPort = 6380;

    @Option(
            names = "--restart-after",
            paramLabel = "TIME",
            defaultValue = "10s",
            description = "How long a killed member stays down.")
    private Duration restartDelay = Duration.ZERO;

    @Option(names = "--set", paramLabel = "PATH=VALUE", description = "A setting for all members, any number of times.")
    private List<String> overrides = new ArrayList<>();

    @Option(
            names = "--add",
            paramLabel = "GROUP",
            description = "Grow the running cluster: start three nodes as a shard group of this name, or one more node"
                    + " of an existing group. The first group is main.")
    private @Nullable String addedGroup;

    @Override
    public Integer call() throws IOException, InterruptedException {
        List<String> settings = new ArrayList<>(List.of("grid.enabled=true", "cluster.auto_rebalance=true"));
        settings.addAll(overrides);
        var planner = new LocalClusterPlanner(data, LocalClusterPlanner.MEMBERS_PER_GROUP, System.getenv(), settings);
        LocalClusterSupervisor supervisor = addedGroup == null
                ? new LocalClusterSupervisor(
                        planner.plan(httpPort, respPort), restartDelay, LocalClusterSupervisor::printReady)
                : new LocalClusterSupervisor(
                        planner.planAddition(addedGroup, httpPort, respPort), restartDelay, new AdditionListener());
        supervisor.run();
        return ServerExitCodes.OK;
    }

    private record AdditionListener() implements LocalClusterSupervisor.Listener {
        @Override
        public boolean requiresLeader() {
            return false;
        }

        @Override
        public void onReady(LocalClusterSupervisor nodes) {
            nodes.printMembers();
            System.out.println("ready (Ctrl-C stops these nodes; the cluster's next start includes them)");
        }
    }
}
