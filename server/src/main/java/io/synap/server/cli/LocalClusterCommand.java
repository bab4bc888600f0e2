package io.synap.server.cli;

import io.synap.replication.raft.ClusterMember;
import io.synap.server.config.ConfigException;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.account.SecretFile;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Chooses the ports and settings of a {@link LocalClusterSupervisor}, and runs it. Confined to one thread. */
@Command(
        name = "local",
        description = "Run a cluster of three members on this machine until Ctrl-C. A killed member is restarted.",
        mixinStandardHelpOptions = true,
        showDefaultValues = true)
final class LocalClusterCommand implements Callable<Integer> {
    private static final int MEMBERS = 3;
    private static final int PORT_MAX = 65_535;
    private static final int RAFT_PORT_OFFSET = 200;
    private static final long MEMORY_MEGABYTES_MIN = 16;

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

    /** Bound until all ports are chosen, so that none is chosen twice. */
    private final List<ServerSocket> reserved = new ArrayList<>();

    @Override
    public Integer call() throws IOException, InterruptedException {
        List<LocalClusterSupervisor.MemberSpec> members;
        try {
            members = members();
        } finally {
            for (ServerSocket each : reserved) {
                each.close();
            }
        }
        new LocalClusterSupervisor(members, restartDelay).run();
        return ServerExitCodes.OK;
    }

    private List<LocalClusterSupervisor.MemberSpec> members() throws IOException {
        List<Integer> http = reserveClientPorts("--http-port", httpPort);
        List<Integer> resp = reserveClientPorts("--resp-port", respPort);
        Path file = data.resolve("cluster.yml");
        boolean isFirstStart = !Files.exists(file);
        if (isFirstStart) {
            writeConfig(file, http);
        }
        SynapConfig config = SynapConfig.load(file, System.getenv(), sets);
        if (!isFirstStart) {
            for (String node : config.cluster().nodes()) {
                var _ = reserve(
                        ClusterMember.parse(node).port(),
                        "it is a Raft port in " + file + ", so this cluster may be running already");
            }
        }
        List<String> shared = sharedSettings(config);
        List<LocalClusterSupervisor.MemberSpec> members = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            String name = "n" + (i + 1);
            List<String> options = new ArrayList<>(List.of("--config=" + file, "--data=" + data.resolve(name)));
            shared.forEach(each -> options.add("--set=" + each));
            options.addAll(
                    List.of("--set=cluster.node=" + name, "--http-port=" + http.get(i), "--resp-port=" + resp.get(i)));
            members.add(new LocalClusterSupervisor.MemberSpec(
                    name,
                    config.http().host() + ":" + http.get(i),
                    config.resp().host() + ":" + resp.get(i),
                    data.resolve(name + ".log"),
                    options));
        }
        return members;
    }

    private List<String> sharedSettings(SynapConfig config) throws IOException {
        List<String> shared = new ArrayList<>(sets);
        if (config.replication().secretFile().isEmpty()) {
            Path secret = data.resolve("replication.secret");
            var _ = SecretFile.readOrCreate(secret, 1, new SecureRandom());
            shared.add("replication.secret_file=" + secret);
        }
        if (config.memory().max().isEmpty()) {
            // The default is for one server on a machine.
            long megabytes = (config.memoryLimitBytes() >> 20) / MEMBERS;
            shared.add("memory.max=" + Math.max(MEMORY_MEGABYTES_MIN, megabytes) + "mb");
        }
        return shared;
    }

    /** The Raft ports are stored, because an address is part of a member's identity. */
    private void writeConfig(Path file, List<Integer> http) throws IOException {
        List<String> nodes = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            int port;
            try {
                port = bind(Math.min(PORT_MAX, http.get(i) + RAFT_PORT_OFFSET));
            } catch (BindException inUse) {
                port = bind(0);
            }
            nodes.add("'n" + (i + 1) + "@127.0.0.1:" + port + "'");
        }
        Files.createDirectories(data);
        Files.writeString(file, """
            # The settings of all members of 'synap cluster local'.
            cluster:
              enabled: true
              nodes: %s
            replication:
              port: 0
            """.formatted(nodes));
    }

    private List<Integer> reserveClientPorts(String option, int first) throws IOException {
        int firstMax = PORT_MAX - MEMBERS + 1;
        if (first < 0 || first > firstMax) {
            throw new ConfigException(List.of(option + ": '" + first + "' is not allowed; allowed: 0.." + firstMax));
        }
        List<Integer> ports = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            ports.add(reserve(first == 0 ? 0 : first + i, option + " must name the first of three free ports"));
        }
        return ports;
    }

    private int reserve(int port, String hint) throws IOException {
        try {
            return bind(port);
        } catch (BindException refused) {
            throw new IOException(
                    "cannot listen on port " + port + " (" + refused.getMessage() + "); " + hint, refused);
        }
    }

    private int bind(int port) throws IOException {
        ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
        reserved.add(socket);
        return socket.getLocalPort();
    }
}
