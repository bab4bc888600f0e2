package io.synap.server.cli;

import io.synap.replication.raft.ClusterMember;
import io.synap.server.cli.LocalClusterNodes.Node;
import io.synap.server.cli.LocalClusterSupervisor.MemberSpec;
import io.synap.server.config.ConfigException;
import io.synap.server.config.GridConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.SecretFile;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Confined to one thread. Chooses the ports and settings of the members of a {@link LocalClusterSupervisor}. */
final class LocalClusterPlanner {
    static final int MEMBERS = 3;
    private static final int PORT_MAX = 65_535;
    private static final int RAFT_PORT_OFFSET = 200;
    private static final int GRID_PORT_OFFSET = 300;
    private static final String HOST = "127.0.0.1";
    private static final long MEMORY_MEGABYTES_MIN = 16;

    private record Ports(int http, int resp, int grid) {}

    private final Path data;
    private final Path file;
    private final LocalClusterNodes stored;
    private final int size;
    private final Map<String, String> environment;
    private final List<String> sets;
    /** Bound until all ports are chosen, so that none is chosen twice. */
    private final List<ServerSocket> reserved = new ArrayList<>();

    /** A size of 1 gives a single server without Raft. */
    LocalClusterPlanner(Path data, int size, Map<String, String> environment, List<String> sets) {
        this.data = data;
        this.file = data.resolve("cluster.yml");
        this.stored = new LocalClusterNodes(data);
        this.size = size;
        this.environment = environment;
        this.sets = sets;
    }

    /** Plans the first members and all added nodes. Takes the ports of n1; 0 selects free ports. */
    List<MemberSpec> plan(int httpPort, int respPort) throws IOException {
        try {
            return reserveCluster(httpPort, respPort);
        } finally {
            release();
        }
    }

    /** Plans further nodes of the running cluster: three for a group that it lacks, otherwise one. */
    List<MemberSpec> planAddition(String group, int httpPort, int respPort) throws IOException {
        try {
            return reserveAddition(group, httpPort, respPort);
        } finally {
            release();
        }
    }

    private void release() throws IOException {
        for (ServerSocket each : reserved) {
            each.close();
        }
    }

    private List<MemberSpec> reserveCluster(int httpPort, int respPort) throws IOException {
        List<Node> added = stored.added();
        List<Integer> numbers = Stream.concat(
                        IntStream.rangeClosed(1, size).boxed(), added.stream().map(Node::number))
                .toList();
        List<Integer> http = reserveClientPorts("--http-port", httpPort, numbers);
        List<Integer> resp = reserveClientPorts("--resp-port", respPort, numbers);
        boolean isFirstStart = !Files.exists(file);
        if (isFirstStart) {
            writeConfig(http);
        }
        SynapConfig config = loadConfig();
        if (!isFirstStart) {
            for (int port : raftPorts(config)) {
                var _ = reserve(port, "it is a Raft port in " + file + ", so this cluster may be running already");
            }
        }
        for (Node node : added) {
            var _ = reserve(
                    node.raftPort(), "it is the Raft port of " + node.name() + ", which may be running already");
        }
        if (!added.isEmpty() && !config.grid().enabled()) {
            throw new ConfigException(List.of("grid.enabled: the nodes in " + stored.addedFile() + " need the grid"));
        }
        List<Integer> gridPorts = reserveGridPorts(http);
        List<String> seeds = config.grid().enabled()
                ? gridPorts.stream().map(port -> HOST + ":" + port).toList()
                : List.of();
        stored.storeSeeds(seeds);
        List<MemberSpec> members = new ArrayList<>();
        for (int i = 0; i < numbers.size(); i++) {
            // Only the first members have their Raft ports in the configuration.
            Node node = i < size ? new Node(i + 1, GridConfig.FIRST_GROUP, 0) : added.get(i - size);
            members.add(member(config, node, seeds, new Ports(http.get(i), resp.get(i), gridPorts.get(i))));
        }
        return members;
    }

    private List<MemberSpec> reserveAddition(String group, int httpPort, int respPort) throws IOException {
        if (!LocalClusterNodes.GROUP_NAME.matcher(group).matches()) {
            throw new ConfigException(
                    List.of("--add: '" + group + "' is not a name of lower-case letters, digits and hyphens"));
        }
        if (!Files.exists(file) || raftPorts(loadConfig()).stream().allMatch(LocalClusterPlanner::isFree)) {
            throw new IOException("no cluster runs on " + data + "; start it without --add, in another terminal");
        }
        SynapConfig config = loadConfig();
        List<String> seeds = stored.seeds();
        if (seeds.isEmpty() || !config.grid().enabled()) {
            throw new ConfigException(List.of("grid.enabled: --add needs the grid, also on the running members"));
        }
        List<Node> added = stored.added();
        boolean exists = group.equals(GridConfig.FIRST_GROUP)
                || added.stream().anyMatch(each -> each.group().equals(group));
        int last = added.stream().mapToInt(Node::number).max().orElse(size);
        // A node that was removed has left its data.
        while (Files.exists(data.resolve("n" + (last + 1)))) {
            last++;
        }
        List<Integer> numbers = IntStream.rangeClosed(last + 1, last + (exists ? 1 : MEMBERS))
                .boxed()
                .toList();
        List<Integer> http = reserveClientPorts("--http-port", httpPort, numbers);
        List<Integer> resp = reserveClientPorts("--resp-port", respPort, numbers);
        List<Integer> gridPorts = reserveGridPorts(http);
        List<Node> nodes = new ArrayList<>();
        List<MemberSpec> members = new ArrayList<>();
        for (int i = 0; i < numbers.size(); i++) {
            nodes.add(new Node(numbers.get(i), group, bindPreferably(http.get(i) + RAFT_PORT_OFFSET)));
            members.add(member(config, nodes.get(i), seeds, new Ports(http.get(i), resp.get(i), gridPorts.get(i))));
        }
        stored.add(nodes);
        return members;
    }

    private SynapConfig loadConfig() {
        return SynapConfig.load(file, environment, sets);
    }

    private static List<Integer> raftPorts(SynapConfig config) {
        return config.cluster().nodes().stream()
                .map(each -> ClusterMember.parse(each).port())
                .toList();
    }

    private MemberSpec member(SynapConfig config, Node node, List<String> seeds, Ports ports) throws IOException {
        List<String> settings = sharedSettings(config);
        settings.add("cluster.node=" + node.name());
        if (!seeds.isEmpty()) {
            settings.addAll(List.of("grid.port=" + ports.grid(), "grid.bus_port=0", "grid.seeds=" + seeds));
        }
        if (node.number() > size) {
            settings.addAll(List.of(
                    "cluster.nodes=[]",
                    "grid.group=" + node.group(),
                    "grid.raft_address=" + HOST + ":" + node.raftPort()));
        }
        List<String> options = new ArrayList<>(List.of("--config=" + file, "--data=" + data.resolve(node.name())));
        settings.forEach(each -> options.add("--set=" + each));
        options.addAll(List.of("--http-port=" + ports.http(), "--resp-port=" + ports.resp()));
        return new MemberSpec(
                node.name(),
                node.isInFirstGroup(),
                config.http().host() + ":" + ports.http(),
                config.resp().host() + ":" + ports.resp(),
                data.resolve(node.name() + ".log"),
                options);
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
    private void writeConfig(List<Integer> http) throws IOException {
        List<String> nodes = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            nodes.add("'n" + (i + 1) + "@" + HOST + ":" + bindPreferably(http.get(i) + RAFT_PORT_OFFSET) + "'");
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

    /** The port of a node is that of n1 plus its number minus one. */
    private List<Integer> reserveClientPorts(String option, int first, List<Integer> numbers) throws IOException {
        int count = Collections.max(numbers);
        int firstMax = PORT_MAX - count + 1;
        if (first < 0 || first > firstMax) {
            throw new ConfigException(List.of(option + ": '" + first + "' is not allowed; allowed: 0.." + firstMax));
        }
        String hint = option + " must name " + (count == 1 ? "a free port" : "the first of " + count + " ports")
                + ", or 0 for any";
        List<Integer> ports = new ArrayList<>();
        for (int number : numbers) {
            ports.add(reserve(first == 0 ? 0 : first + number - 1, hint));
        }
        return ports;
    }

    private List<Integer> reserveGridPorts(List<Integer> http) throws IOException {
        List<Integer> ports = new ArrayList<>();
        for (int each : http) {
            ports.add(bindPreferably(each + GRID_PORT_OFFSET));
        }
        return ports;
    }

    private int bindPreferably(int port) throws IOException {
        try {
            return bind(Math.min(PORT_MAX, port));
        } catch (BindException inUse) {
            return bind(0);
        }
    }

    private static boolean isFree(int port) {
        try (ServerSocket _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return true;
        } catch (IOException inUse) {
            return false;
        }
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
