package io.synap.server.cluster.grid.hazelcast;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.cluster.Member;
import com.hazelcast.config.Config;
import com.hazelcast.map.IMap;
import com.hazelcast.nio.ObjectDataInput;
import com.hazelcast.nio.ObjectDataOutput;
import com.hazelcast.nio.serialization.DataSerializable;
import com.hazelcast.partition.PartitionService;
import com.hazelcast.spi.properties.ClusterProperty;
import com.hazelcast.spi.properties.HazelcastProperties;
import io.synap.replication.replica.ReplicationSecret;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.cluster.grid.GridNode;
import io.synap.server.cluster.grid.GridSeeds;
import io.synap.server.cluster.grid.SignedGrid;
import io.synap.server.config.GridConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.PemKeyCertOptions;
import java.io.IOException;
import java.math.BigInteger;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Year;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Real Hazelcast members on loopback. {@code ClusterGridTest} has multicast and network partitions. */
@Tag("ci")
class HazelcastTransportTest {
    private record Node(GridConfig config, SignedGrid grid, HazelcastTransport transport) {}

    private static final class Foreign implements DataSerializable {
        @Override
        public void writeData(ObjectDataOutput out) {}

        @Override
        public void readData(ObjectDataInput in) {}
    }

    private final String cluster = "test-" + UUID.randomUUID();
    private final List<Node> nodes = new ArrayList<>();

    private GridConfig config(String... settings) {
        List<String> all =
                new ArrayList<>(List.of("grid.cluster=" + cluster, "grid.port=" + TestPorts.free(), "grid.bus_port=0"));
        all.addAll(List.of(settings));
        return SynapConfig.load(null, Map.of(), all).grid();
    }

    private Node launch(String... settings) {
        GridConfig config = config(settings);
        HazelcastTransport transport = (HazelcastTransport) HazelcastTransport.of(config);
        GridNode self = new GridNode("n" + nodes.size(), "main", "raft:" + nodes.size());
        Node node = new Node(
                config, new SignedGrid(config.cluster(), new ReplicationSecret("secret"), self, transport), transport);
        nodes.add(node);
        node.grid().start();
        return node;
    }

    private Node start(String... settings) {
        Node node = launch(settings);
        Eventually.until(() -> node.grid().status().running()
                || !node.grid().status().failure().isEmpty());
        assertThat(node.grid().status().failure()).isEmpty();
        return node;
    }

    private Node startBeside(Node seed, String... settings) {
        List<String> all = new ArrayList<>(List.of(settings));
        all.add("grid.seeds=[localhost:" + seed.config().port() + "]");
        return start(all.toArray(String[]::new));
    }

    @AfterEach
    void close() {
        nodes.forEach(each -> each.grid().close());
    }

    /** Repeats a message until it arrives, because the bus can lose some while the grid changes. */
    private static void awaitDelivery(Node from, Node to) {
        AtomicBoolean arrived = new AtomicBoolean();
        String topic = UUID.randomUUID().toString();
        try (ClusterGrid.Registration _ = to.grid().consume(topic, (_, _) -> arrived.set(true))) {
            Eventually.untilAskingRarely(() -> from.grid().publish(topic, new byte[1]) && arrived.get());
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX) // Only Linux routes 127.0.0.2 by default.
    void nodesJoinViaSeedAndBindOnlyConfiguredAddress() throws IOException {
        Node first = start("grid.bus_port=" + TestPorts.free());
        Node second = startBeside(first);

        awaitDelivery(first, second);
        awaitDelivery(second, first);
        assertThat(first.grid().others()).containsExactly(second.grid().self());
        for (int port : List.of(first.config().port(), first.config().busPort())) {
            new Socket(InetAddress.ofLiteral("127.0.0.1"), port).close();
            assertThatThrownBy(() -> new Socket(InetAddress.ofLiteral("127.0.0.2"), port).close())
                    .isInstanceOf(ConnectException.class);
        }
        second.grid().close();
        Eventually.until(() -> first.grid().others().isEmpty());
    }

    @Test
    void deserializationRejectsJavaSerializedObjectsAndClassesOutsideAllowlist() {
        Node node = start();
        IMap<String, Object> map = node.transport().hazelcast().getMap("test");
        map.set("key", Year.of(2026));

        assertThatThrownBy(() -> map.get("key")).hasStackTraceContaining("java.time.Ser is not allowed");
        map.set("key", new Foreign());
        assertThatThrownBy(() -> map.get("key")).hasStackTraceContaining("the grid does not load");
        assertThatThrownBy(() -> node.transport().bus().eventBus().publish(ClusteredBus.ADDRESS, BigInteger.ONE))
                .hasMessageContaining("No message codec");
    }

    @Test
    void remoteExceptionsReachTheCallerAlthoughJavaSerializationIsDisabled() {
        Node first = start();
        Node second = startBeside(first);
        awaitDelivery(first, second);
        IMap<Integer, Object> map = first.transport().hazelcast().getMap("test");
        PartitionService partitions = first.transport().hazelcast().getPartitionService();
        Eventually.until(
                () -> partitions.isClusterSafe() && remoteKey(partitions).isPresent());
        int remoteKey = remoteKey(partitions).orElseThrow();

        assertThatThrownBy(() -> map.unlock(remoteKey)).hasMessageContaining("not owner of the lock");
    }

    private static OptionalInt remoteKey(PartitionService partitions) {
        return IntStream.range(0, 100)
                .filter(key -> {
                    Member owner = partitions.getPartition(key).getOwner();
                    return owner != null && !owner.localMember();
                })
                .findFirst();
    }

    @Test
    @Tag("nightly")
    void separatelyStartedHazelcastClustersMergeAndExchangeMessages() {
        int port = TestPorts.free();
        Node early = start("grid.seeds=[127.0.0.1:" + port + "]");
        Node seed = start("grid.port=" + port);
        awaitDelivery(early, seed);
        awaitDelivery(seed, early);

        seed.transport().hazelcast().getMultiMap("__vertx.subs").remove(ClusteredBus.ADDRESS);
        seed.transport().hazelcast().getMap("__vertx.nodeInfo").clear();

        Eventually.untilAskingRarely(
                () -> seed.transport().hazelcast().getMultiMap("__vertx.subs").valueCount(ClusteredBus.ADDRESS) == 2);
        awaitDelivery(early, seed);
        awaitDelivery(seed, early);
    }

    @Test
    void diagnosisExplainsWrongClusterNameOrUnreachableSeed() {
        Node seed = start();
        Node stranger = startBeside(seed, "grid.cluster=another");
        String closed = "127.0.0.1:" + TestPorts.free();

        assertThat(stranger.grid().others()).isEmpty();
        assertThat(GridSeeds.diagnose(stranger.config())).contains("is open, but", "grid.cluster (another)");
        assertThat(GridSeeds.diagnose(config("grid.seeds=[" + closed + "]")))
                .contains(closed + " accepts no connection");
    }

    @Test
    void hazelcastStartupIsRetriedUntilItsPortIsFree() throws IOException {
        int port = TestPorts.free();
        Node node;
        try (ServerSocket _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            node = launch("grid.port=" + port);
            Eventually.until(() -> node.grid().status().failure().contains("grid.port"));
            assertThat(node.grid().publish("hint", new byte[1])).isFalse();
        }
        Eventually.until(() -> node.grid().status().running());
    }

    /** No member starts here, so that a failure of this test sends nothing. */
    @Test
    void systemPropertiesCannotTurnOnHazelcastTelemetryOrAutoDiscovery() throws IOException {
        Properties before = (Properties) System.getProperties().clone();
        try {
            System.setProperty("hazelcast.phone.home.enabled", "true");
            System.setProperty("hazelcast.socket.client.bind.any", "true");
            System.setProperty("hz.advanced-network.join.auto-detection.enabled", "true");

            Config config = HazelcastConfigFactory.create(
                    config(),
                    new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 1),
                    "entry",
                    new SeedDiscovery(List.of()));

            HazelcastProperties properties = new HazelcastProperties(config);
            assertThat(properties.getBoolean(ClusterProperty.PHONE_HOME_ENABLED))
                    .isFalse();
            assertThat(properties.getBoolean(ClusterProperty.SOCKET_CLIENT_BIND_ANY))
                    .isFalse();
            assertThat(config.getAdvancedNetworkConfig()
                            .getJoin()
                            .getAutoDetectionConfig()
                            .isEnabled())
                    .isFalse();
            assertThat(config.getAdvancedNetworkConfig()
                            .getJoin()
                            .getMulticastConfig()
                            .isEnabled())
                    .isFalse();
        } finally {
            System.setProperties(before);
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX) // Only Linux routes 127.0.0.2 by default.
    void podsDiscoverEachOtherViaKubernetesApi(@TempDir Path account) throws Exception {
        Files.writeString(account.resolve("token"), "the-token\n");
        new TestCertificateAuthority(account).issue("api", Duration.ofDays(1), "127.0.0.1");
        Set<String> granted = ConcurrentHashMap.newKeySet();
        Vertx vertx = Vertx.vertx();
        try {
            int api = vertx.createHttpServer(new HttpServerOptions()
                            .setSsl(true)
                            .setKeyCertOptions(new PemKeyCertOptions()
                                    .setCertPath(account.resolve("api.crt").toString())
                                    .setKeyPath(account.resolve("api.key").toString())))
                    .requestHandler(request -> answer(request, granted))
                    .listen(0, "127.0.0.1")
                    .await()
                    .actualPort();
            int port = TestPorts.free();
            List<Node> pods = Stream.of("127.0.0.1", "127.0.0.2")
                    .map(host -> start(
                            "grid.host=" + host,
                            "grid.port=" + port,
                            "grid.kubernetes_service=shop/synap-members",
                            "grid.kubernetes_api=https://127.0.0.1:" + api,
                            "grid.kubernetes_account_dir=" + account))
                    .toList();

            awaitDelivery(pods.getFirst(), pods.getLast());
            assertThat(granted).contains("labelSelector=kubernetes.io/service-name=synap-members");
        } finally {
            close();
            vertx.close().await();
        }
    }

    /** The service account may only list the EndpointSlices of its namespace. The second pod is not ready. */
    private static void answer(HttpServerRequest request, Set<String> granted) {
        if ("Bearer the-token".equals(request.getHeader("Authorization"))
                && "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices".equals(request.path())) {
            granted.add(String.valueOf(request.query()));
            var _ = request.response().end("""
                {"kind":"EndpointSliceList","items":[{"addressType":"IPv4",
                 "ports":[{"name":"raft","port":1,"protocol":"TCP"}],
                 "endpoints":[{"addresses":["127.0.0.1"],"conditions":{"ready":true}},
                              {"addresses":["127.0.0.2"],"conditions":{"ready":false}}]}]}\
                """);
        } else {
            var _ = request.response().setStatusCode(403).end("""
                {"kind":"Status","status":"Failure","reason":"Forbidden","code":403}\
                """);
        }
    }
}
