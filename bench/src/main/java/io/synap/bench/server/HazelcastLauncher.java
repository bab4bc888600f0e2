package io.synap.bench.server;

import io.synap.bench.system.ChildProcess;
import io.synap.bench.system.ChildProcessRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Launches Hazelcast members with default settings: in-memory maps with one synchronous backup. The member list is
 * static, and discovery is disabled. Thread-safe.
 */
final class HazelcastLauncher extends JarServerLauncher {
    static final String NAME = "hazelcast";

    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
    /** Includes the module access flags that Hazelcast's manual requires. */
    private static final List<String> JAVA_OPTIONS = List.of(
            "-Xmx2g",
            "--add-modules=java.se",
            "--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED",
            "--add-opens=java.base/java.lang=ALL-UNNAMED",
            "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
            "--add-opens=java.management/sun.management=ALL-UNNAMED",
            "--add-opens=jdk.management/com.sun.management.internal=ALL-UNNAMED");

    private final int members;

    HazelcastLauncher(ChildProcessRegistry children, Path folder, int members) {
        super(children, NAME, folder, NAME);
        this.members = members;
    }

    /** A cluster needs longer, because every member JIT-compiles the same code on shared cores. */
    @Override
    public Duration warmUp() {
        return Duration.ofSeconds(members == 1 ? 12 : 45);
    }

    /** Returns when the members have started, because they accept connections before they can serve them. */
    @Override
    public BenchServer launch(ServerLaunchOptions options) throws IOException, InterruptedException {
        List<Integer> ports = new ArrayList<>();
        while (ports.size() < members) {
            ports.add(FreePort.find());
        }
        List<BenchServer> servers = new ArrayList<>();
        try {
            for (int port : ports) {
                servers.add(
                        BenchServer.withHandshake(NAME, port, start(options, port, ports), ReadinessHandshake.NONE));
            }
            for (BenchServer server : servers) {
                StartupTimeProbe.awaitOutput(server, " is STARTED", START_TIMEOUT);
            }
        } catch (IOException | InterruptedException | RuntimeException e) {
            servers.forEach(BenchServer::close);
            throw e;
        }
        servers.stream().skip(1).forEach(servers.getFirst()::addCompanion);
        return servers.getFirst();
    }

    private ChildProcess start(ServerLaunchOptions options, int port, List<Integer> ports)
            throws IOException, InterruptedException {
        Path file = Files.writeString(options.dataFolder().resolve(port + ".yaml"), settings(port, ports));
        List<String> javaOptions = new ArrayList<>(JAVA_OPTIONS);
        javaOptions.add("-Dhazelcast.config=" + file);
        javaOptions.addAll(options.javaOptions());
        return children.start(javaCommand(javaOptions, "com.hazelcast.core.server.HazelcastMemberStarter"));
    }

    private static String settings(int port, List<Integer> ports) {
        String addresses =
                ports.stream().map(each -> "'127.0.0.1:" + each + "'").collect(Collectors.joining(", "));
        return """
            hazelcast:
              properties:
                hazelcast.phone.home.enabled: false
                hazelcast.socket.bind.any: false
                hazelcast.local.localAddress: 127.0.0.1
                hazelcast.initial.min.cluster.size: %d
              network:
                port: {port: %d, auto-increment: false}
                join:
                  auto-detection: {enabled: false}
                  multicast: {enabled: false}
                  tcp-ip: {enabled: %b, member-list: [%s]}
            """.formatted(ports.size(), port, ports.size() > 1, addresses);
    }
}
