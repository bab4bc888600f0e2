package io.synap.server.cli;

import io.synap.cli.command.CliCredentials;
import io.synap.cli.command.ClientLogPrinter;
import io.synap.server.cli.LocalClusterSupervisor.MemberSpec;
import io.synap.server.cli.demo.DemoShop;
import io.synap.server.config.AuthConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Confined to one thread. Runs servers on a temporary folder, and a {@link DemoShop} as their client. */
@Command(
        name = "demo",
        description = "Run a temporary server with a sample shop's live traffic until Ctrl-C.",
        footer = "It ignores your settings, and deletes its data at exit. It listens on loopback without"
                + " authentication. In the container image it listens on all addresses, and prints a login link"
                + " with a generated key.",
        mixinStandardHelpOptions = true,
        showDefaultValues = true)
final class DemoCommand implements Callable<Integer> {
    private static final Duration RESTART_DELAY = Duration.ofSeconds(10);
    private static final int KEY_BYTES = 16;
    private static final List<String> SETTINGS = List.of(
            "memory.max=256mb",
            "persistence.segment_bytes=8mb",
            "persistence.snapshot.log_bytes=32mb",
            "resp.slowlog_slower_than_micros=200",
            "monitor.windows.grace_minutes=30",
            // The demo's data is temporary.
            "persistence.fsync=os");

    /** The shop has users, which would otherwise make the console ask for a password. */
    private static final List<String> LOOPBACK_SETTINGS = List.of("auth.enabled=false");

    /** A published port reaches a container from outside its loopback interface. The container has no other users. */
    private static final List<String> CONTAINER_SETTINGS =
            List.of("http.host=0.0.0.0", "resp.host=0.0.0.0", "cluster.trust_local_users=true");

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
        boolean inContainer = Boolean.parseBoolean(System.getenv("SYNAP_CONTAINER"));
        List<String> settings = new ArrayList<>(SETTINGS);
        settings.addAll(inContainer ? CONTAINER_SETTINGS : LOOPBACK_SETTINGS);
        CliCredentials login = inContainer ? new CliCredentials("", generateKey()) : CliCredentials.NONE;
        DemoDirectory directory = DemoDirectory.create(Path.of(System.getProperty("java.io.tmpdir")));
        List<MemberSpec> members;
        try {
            int size = cluster ? LocalClusterPlanner.MEMBERS_PER_GROUP : 1;
            members = new LocalClusterPlanner(directory.path(), size, Map.of(), settings).plan(httpPort, respPort);
        } catch (IOException | RuntimeException e) {
            directory.delete();
            throw e;
        }
        new LocalClusterSupervisor(members, RESTART_DELAY, new DemoListener(directory, login)).run();
        return ServerExitCodes.OK;
    }

    /** The key is hexadecimal, so that it needs no escaping in a link, and no program takes it for an option. */
    private static String generateKey() {
        byte[] bytes = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /** @param login the administrator's key in a container, and none elsewhere */
    private record DemoListener(DemoDirectory directory, CliCredentials login)
            implements LocalClusterSupervisor.Listener {
        @Override
        public void beforeStart(ProcessBuilder member) {
            // The user's settings could expose a server without authentication, or connect it to real systems.
            member.environment().keySet().removeIf(name -> name.matches("(SYNAP|OTEL|SENTRY)_.*"));
            if (login.isPresent()) {
                member.environment().put(AuthConfig.ADMIN_KEY_VARIABLE, login.secret());
            }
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
                    login,
                    line -> {
                        if (!cluster.isStopping()) {
                            System.out.println("shop: " + line);
                        }
                    });
            shop.run(() -> printGuide(cluster));
        }

        private void printGuide(LocalClusterSupervisor cluster) {
            // The console link points to the leader, because only its overview shows the throughput. The other links
            // point to a follower, so that they survive a failover. A container may publish only the first member.
            MemberSpec first = cluster.members().getFirst();
            MemberSpec member = login.isPresent() ? first : cluster.followerOrOnlyMember();
            String console = login.isPresent()
                    ? link(first, "overview") + "\n" + containerHints()
                    : "http://" + cluster.leader().http();
            System.out.printf(
                    """

                    Console: %s

                    To redrive a dead letter, open %s
                      Click a message's id, then Redrive.
                    To find the incident, open %s
                    To follow the orders, open %s
                    %s

                    ready (Ctrl-C stops the demo and deletes its data)
                    """,
                    console,
                    link(member, "queues?name=emails&tab=dead"),
                    link(member, "logs?name=shop&tab=anomalies"),
                    link(member, "rooms?name=orders"),
                    failoverHint(cluster));
        }

        /** The key is in the fragment, which a browser sends to no server or proxy. Each browser tab needs it. */
        private String link(MemberSpec member, String view) {
            String url = "http://" + member.http() + "/#/" + view;
            return login.isPresent() ? url + (view.contains("?") ? "&" : "?") + "login=" + login.secret() : url;
        }

        private String containerHints() {
            return """
                  The links have the container's ports. Publish them, and change them in the links if the host's differ.
                Key: %s
                  It is also the password for Redis clients.\
                """.formatted(login.secret());
        }

        private String failoverHint(LocalClusterSupervisor cluster) {
            if (cluster.members().size() == 1) {
                return "To watch a failover, start the demo with --cluster.";
            }
            // Docker names a container's host after its id. The image has kill only as a built-in of the shell.
            String hint = login.isPresent()
                    ? "To watch a failover, open %s and run: docker exec %s bash -c 'kill -9 %d'"
                            .formatted(
                                    link(cluster.followerOrOnlyMember(), "cluster"),
                                    System.getenv().getOrDefault("HOSTNAME", "CONTAINER"),
                                    cluster.leaderPid())
                    : cluster.failoverHint();
            return hint + "\n  That process is the leader. It restarts after " + RESTART_DELAY.toSeconds()
                    + " s and rejoins.";
        }

        @Override
        public void afterStop() throws IOException {
            directory.delete();
        }
    }
}
