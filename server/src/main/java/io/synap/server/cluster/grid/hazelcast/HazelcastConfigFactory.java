package io.synap.server.cluster.grid.hazelcast;

import com.hazelcast.config.AdvancedNetworkConfig;
import com.hazelcast.config.ClassFilter;
import com.hazelcast.config.Config;
import com.hazelcast.config.DiscoveryStrategyConfig;
import com.hazelcast.config.JavaSerializationFilterConfig;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.KubernetesConfig;
import com.hazelcast.config.SerializationConfig;
import com.hazelcast.config.SerializerConfig;
import com.hazelcast.config.ServerSocketEndpointConfig;
import com.hazelcast.instance.EndpointQualifier;
import com.hazelcast.spi.MemberAddressProvider;
import io.synap.server.config.GridConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;

/**
 * Builds Hazelcast's configuration. Stateless.
 *
 * <p>The environment cannot override it: Hazelcast reads {@code hazelcast.xml} and {@code HZ_*} variables only for a
 * configuration that it loads itself, and the properties set here take precedence over system properties.
 */
final class HazelcastConfigFactory {
    /** The member attribute with the signed directory entry. */
    static final String ENTRY_ATTRIBUTE = "synap.entry";

    /** The member attribute that vertx-hazelcast requires. */
    private static final String VERTX_NODE_ID = "__vertx.nodeId";

    private static final int CONNECT_TIMEOUT_SECONDS = 3;

    private static final Map<String, String> ISOLATION = Map.of(
            "phone.home.enabled", "false",
            "socket.bind.any", "false",
            "socket.server.bind.any", "false",
            "socket.client.bind.any", "false",
            "socket.client.bind", "true",
            "shutdownhook.enabled", "false",
            "jmx", "false",
            "diagnostics.enabled", "false",
            "logging.type", "slf4j");

    /** Minimal threads and partitions, because the grid stores only the event bus's subscriptions. */
    private static final Map<String, String> FOOTPRINT = Map.of(
            "partition.count", "7",
            "io.thread.count", "1",
            "operation.thread.count", "1",
            "operation.generic.thread.count", "2",
            "operation.response.thread.count", "1",
            "event.thread.count", "1",
            "io.balancer.interval.seconds", "0",
            "metrics.enabled", "false",
            "health.monitoring.level", "OFF",
            "slow.operation.detector.enabled", "false");

    /** Short timeouts. Hazelcast's defaults are meant to protect stored data, and take minutes. */
    private static final Map<String, String> TIMEOUTS = Map.of(
            "wait.seconds.before.join", "0",
            "max.join.seconds", "30",
            "max.no.heartbeat.seconds", "15",
            "mastership.claim.timeout.seconds", "15",
            "merge.first.run.delay.seconds", "2",
            "merge.next.run.delay.seconds", "5",
            "operation.call.timeout.millis", "10000",
            "graceful.shutdown.max.wait", "2");

    private record FixedAddress(InetSocketAddress address) implements MemberAddressProvider {
        @Override
        public InetSocketAddress getBindAddress() {
            return address;
        }

        @Override
        public InetSocketAddress getBindAddress(EndpointQualifier qualifier) {
            return address;
        }

        @Override
        public InetSocketAddress getPublicAddress() {
            return address;
        }

        @Override
        public InetSocketAddress getPublicAddress(EndpointQualifier qualifier) {
            return address;
        }
    }

    private HazelcastConfigFactory() {}

    /**
     * Builds the configuration of one node.
     *
     * @param entry the node's signed directory entry
     * @throws IOException if the files of the Kubernetes service account cannot be read
     */
    static Config create(GridConfig grid, InetSocketAddress address, String entry, SeedDiscovery seeds)
            throws IOException {
        Config config = new Config().setClusterName(grid.cluster()).setInstanceName("synap-grid-" + UUID.randomUUID());
        ISOLATION.forEach((name, value) -> config.setProperty("hazelcast." + name, value));
        FOOTPRINT.forEach((name, value) -> config.setProperty("hazelcast." + name, value));
        TIMEOUTS.forEach((name, value) -> config.setProperty("hazelcast." + name, value));
        config.getMetricsConfig().setEnabled(false);
        config.getMemberAttributeConfig()
                .setAttribute(ENTRY_ATTRIBUTE, entry)
                .setAttribute(VERTX_NODE_ID, UUID.randomUUID().toString());
        config.setClassLoader(new GridClassLoader());
        refuseJavaSerialization(config.getSerializationConfig());

        // With only a member endpoint, Hazelcast accepts neither clients nor REST requests.
        ServerSocketEndpointConfig members = new ServerSocketEndpointConfig()
                .setPort(address.getPort())
                .setPortAutoIncrement(false)
                .setSocketConnectTimeoutSeconds(CONNECT_TIMEOUT_SECONDS);
        AdvancedNetworkConfig network =
                config.getAdvancedNetworkConfig().setEnabled(true).setMemberEndpointConfig(members);
        network.getMemberAddressProviderConfig().setEnabled(true).setImplementation(new FixedAddress(address));
        configureDiscovery(config, grid, seeds);
        return config;
    }

    private static void refuseJavaSerialization(SerializationConfig serialization) {
        // Allow only "-", which matches no class, because an empty allow list would allow every class.
        JavaSerializationFilterConfig denyAll = new JavaSerializationFilterConfig()
                .setDefaultsDisabled(true)
                .setWhitelist(new ClassFilter().addClasses("-"));
        serialization.setJavaSerializationFilterConfig(denyAll);
        serialization.addSerializerConfig(
                new SerializerConfig().setTypeClass(Throwable.class).setImplementation(new ExceptionSerializer()));
    }

    private static void configureDiscovery(Config config, GridConfig grid, SeedDiscovery seeds) throws IOException {
        JoinConfig join = config.getAdvancedNetworkConfig().getJoin();
        join.getAutoDetectionConfig().setEnabled(false);
        join.getMulticastConfig().setEnabled(grid.multicast().isPresent());
        if (grid.multicast().isPresent()) {
            String[] group = grid.multicast().get().split(":", -1);
            config.setProperty("hazelcast.multicast.group", group[0]);
            config.setProperty("hazelcast.multicast.socket.set.interface", "true");
            join.getMulticastConfig()
                    .setMulticastGroup(group[0])
                    .setMulticastPort(Integer.parseInt(group[1]))
                    .setMulticastTimeToLive(1)
                    .setLoopbackModeEnabled(true);
        } else if (grid.kubernetesService().isPresent()) {
            configureKubernetes(join.getKubernetesConfig(), grid);
        } else {
            config.setProperty("hazelcast.discovery.enabled", "true");
            join.getDiscoveryConfig().addDiscoveryStrategyConfig(new DiscoveryStrategyConfig(seeds));
        }
    }

    private static void configureKubernetes(KubernetesConfig kubernetes, GridConfig grid) throws IOException {
        String[] service = grid.kubernetesService().orElseThrow().split("/", -1);
        kubernetes
                .setEnabled(true)
                .setProperty("kubernetes-master", grid.kubernetesApi())
                .setProperty("namespace", service[0])
                .setProperty("service-name", service[1])
                .setProperty("service-port", Integer.toString(grid.port()))
                .setProperty("expose-externally", "false");
        Path account = Path.of(grid.kubernetesAccountDir());
        try {
            kubernetes.setProperty("ca-certificate", Files.readString(account.resolve("ca.crt")));
            String token = Files.readString(account.resolve("token")).strip();
            // Set a fixed token only for a custom directory. From the default directory Hazelcast rereads the token for
            // each request, because Kubernetes rotates it.
            if (!grid.kubernetesAccountDir().equals(GridConfig.KUBERNETES_ACCOUNT_DIR)) {
                kubernetes.setProperty("api-token", token);
            }
        } catch (IOException e) {
            throw new IOException("grid.kubernetes_account_dir: cannot read " + e.getMessage(), e);
        }
    }
}
