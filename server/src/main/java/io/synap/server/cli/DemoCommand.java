package io.synap.server.cli;

import io.synap.cli.command.ClientLogPrinter;
import io.synap.server.cli.LocalClusterSupervisor.MemberSpec;
import io.synap.server.cli.demo.DemoShop;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Confined to one thread. Runs servers on a temporary folder, and a {@link DemoShop} as their client. */
@Command(
        name = "demo",
        description = "Run a temporary server with a sample shop's live traffic until Ctrl-C.",
        footer = "It listens on loopback without authentication, ignores your settings, and deletes its data at exit.",
        mixinStandardHelpOptions = true,
        showDefaultValues = true)
final class DemoCommand implements Callable<Integer> {
    private static final Duration RESTART_DELAY = Duration.ofSeconds(10);
    private static final List<String> SETTINGS = List.of(
            // The shop has users, which would otherwise make the console ask for a password.
            "auth.enabled=false",
            "memory.max=256mb",
            "persistence.segment_bytes=8mb",
            "persistence.snapshot.log_bytes=32mb",
            "resp.slowlog_slower_than_micros=200",
            "monitor.windows.grace_minutes=30");

    @Option(names = "--cluster", description = "Run a Raft cluster of three members. A killed member is restarted.")
    private boolean cluster;

    @Option(
            names = "--http-port",
            paramLabel = "N",
            description = "HTTP port; further members count upwards. 0 takes free ports.")
    private int httpPort = 15_500;

    @Option(names = "--resp-port", paramLabel = "N", description = "Redis protocol port; assigned like --http-port.")
    private int respPort = 6380;

    @Override
    public Integer call() throws IOException, InterruptedException {
        DemoDirectory directory = DemoDirectory.create(Path.of(System.getProperty("java.io.tmpdir")));
        List<MemberSpec> members;
        try {
            int size = cluster ? LocalClusterPlanner.MEMBERS_PER_GROUP : 1;
            members = new LocalClusterPlanner(directory.path(), size, Map.of(), SETTINGS).plan(httpPort, respPort);
        } catch (IOException | RuntimeException e) {
            directory.delete();
            throw e;
        }
        new LocalClusterSupervisor(members, RESTART_DELAY, new DemoListener(directory)).run();
        return ServerExitCodes.OK;
    }

    private record DemoListener(DemoDirectory directory) implements LocalClusterSupervisor.Listener {
        @Override
        public void beforeStart(ProcessBuilder member) {
            // The user's settings could expose a server without authentication, or connect it to real systems.
            member.environment().keySet().removeIf(name -> name.matches("(SYNAP|OTEL|SENTRY)_.*"));
            // A killed JVM does not delete its temporary files.
            member.command()
                    .addAll(
                            member.command().indexOf("-cp"),
                            List.of("-Djava.io.tmpdir=" + directory.path(), "-XX:+PerfDisableSharedMem"));
        }

        @Override
        public void onReady(LocalClusterSupervisor cluster) throws IOException, InterruptedException {
            ClientLogPrinter.install();
            cluster.printMembers();
            System.out.println("loading the shop's last hour");
            DemoShop shop = new DemoShop(
                    cluster.members().stream().map(MemberSpec::http).toList(),
                    cluster.members().stream().map(MemberSpec::resp).toList(),
                    line -> {
                        if (!cluster.isStopping()) {
                            System.out.println("shop: " + line);
                        }
                    });
            shop.run(() -> printGuide(cluster));
        }

        private static void printGuide(LocalClusterSupervisor cluster) {
            String failover = cluster.members().size() == 1
                    ? "To watch a failover, start the demo with --cluster."
                    : cluster.failoverHint() + "\n  That process is the leader. It restarts after "
                            + RESTART_DELAY.toSeconds() + " s and rejoins.";
            // The console link points to the leader, because only its overview shows the throughput. The other links
            // point to a follower, so that they survive a failover.
            System.out.printf(
                    """

                    Console: http://%3$s

                    To redrive a dead letter, open http://%1$s/#/queues?name=emails&tab=dead
                      Click a message's id, then Redrive.
                    To find the incident, open http://%1$s/#/logs?name=shop&tab=anomalies
                    To follow the orders, open http://%1$s/#/rooms?name=orders
                    %2$s

                    ready (Ctrl-C stops the demo and deletes its data)
                    """,
                    cluster.followerOrOnlyMember().http(),
                    failover,
                    cluster.leader().http());
        }

        @Override
        public void afterStop() throws IOException {
            directory.delete();
        }
    }
}
