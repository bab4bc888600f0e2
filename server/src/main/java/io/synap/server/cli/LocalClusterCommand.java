package io.synap.server.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs a {@link LocalClusterSupervisor} on a folder that is kept. Confined to one thread. */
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
            description = "HTTP port of n1; n2 and n3 count upwards. 0 takes free ports.")
    private int httpPort = 15_500;

    @Option(names = "--resp-port", paramLabel = "N", description = "The same for the Redis protocol.")
    private int respPort = 6380;

    @Option(
            names = "--restart-after",
            paramLabel = "TIME",
            defaultValue = "10s",
            description = "How long a killed member stays down.")
    private Duration restartDelay = Duration.ZERO;

    @Option(names = "--set", paramLabel = "PATH=VALUE", description = "A setting for all members, any number of times.")
    private List<String> sets = new ArrayList<>();

    @Override
    public Integer call() throws IOException, InterruptedException {
        var members = new LocalClusterPlanner(data, LocalClusterPlanner.MEMBERS, System.getenv(), sets)
                .plan(httpPort, respPort);
        new LocalClusterSupervisor(members, restartDelay, LocalClusterSupervisor::printReady).run();
        return ServerExitCodes.OK;
    }
}
