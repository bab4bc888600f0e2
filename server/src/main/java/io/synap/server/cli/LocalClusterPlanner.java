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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Confined to one thread. Chooses the ports and settings of the members of a {@link LocalClusterSupervisor}. */
final class LocalClusterPlanner {
    static final int MEMBERS = 3;
    private static final int PORT_MAX = 65_535;
    private static final int RAFT_PORT_OFFSET = 200;
    private static final long MEMORY_MEGABYTES_MIN = 16;

    private final Path data;
    private final int size;
    private final Map<String, String> environment;
    private final List<String> sets;
    /** Bound until all ports are chosen, so that none is chosen twice. */
    private final List<ServerSocket> reserved = new ArrayList<>();

    /** A size of 1 gives a single server without Raft. */
    LocalClusterPlanner(Path data, int size, Map<String, String> environment, List<String> sets) {
        this.data = data;
        this.size = size;
        this.environment = environment;
        this.sets = sets;
    }

    /** Takes the ports of the first member; 0 selects free ports. */
    List<LocalClusterSupervisor.MemberSpec> plan(int httpPort, int respPort) throws IOException {
        try {
            return reserveMembers(httpPort, respPort);
        } finally {
            for (ServerSocket each : reserved) {
                each.close();
            }
        }
    }

    private List<LocalClusterSupervisor.MemberSpec> reserveMembers(int httpPort, int respPort) throws IOException {
        List<Integer> http = reserveClientPorts("--http-port", httpPort);
        List<Integer> resp = reserveClientPorts("--resp-port", respPort);
        Path file = data.resolve("cluster.yml");
        boolean isFirstStart = !Files.exists(file);
        if (isFirstStart) {
            writeConfig(file, http);
        }
        SynapConfig config = SynapConfig.load(file, environment, sets);
        if (!isFirstStart) {
            for (String node : config.cluster().nodes()) {
                var _ = reserve(
                        ClusterMember.parse(node).port(),
                        "it is a Raft port in " + file + ", so this cluster may be running already");
            }
        }
        List<String> shared = sharedSettings(config);
        List<LocalClusterSupervisor.MemberSpec> members = new ArrayList<>();
        for (int i = 0; i < size; i++) {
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
            long megabytes = (config.memoryLimitBytes() >> 20) / size;
            shared.add("memory.max=" + Math.max(MEMORY_MEGABYTES_MIN, megabytes) + "mb");
        }
        return shared;
    }

    /** The Raft ports are stored, because an address is part of a member's identity. */
    private void writeConfig(Path file, List<Integer> http) throws IOException {
        List<String> nodes = new ArrayList<>();
        for (int i = 0; i < size; i++) {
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
              enabled: %b
              nodes: %s
            replication:
              port: 0
            """.formatted(size > 1, size > 1 ? nodes : List.of()));
    }

    private List<Integer> reserveClientPorts(String option, int first) throws IOException {
        int firstMax = PORT_MAX - size + 1;
        if (first < 0 || first > firstMax) {
            throw new ConfigException(List.of(option + ": '" + first + "' is not allowed; allowed: 0.." + firstMax));
        }
        String hint = option + " must name " + (size == 1 ? "a free port" : "the first of three free ports")
                + ", or 0 for any";
        List<Integer> ports = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            ports.add(reserve(first == 0 ? 0 : first + i, hint));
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
