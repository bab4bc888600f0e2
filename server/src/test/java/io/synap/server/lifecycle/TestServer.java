package io.synap.server.lifecycle;

import io.synap.replication.NodePersistence;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.ReplicatedLog;
import io.synap.server.DelayedQuorum;
import io.synap.server.TempDirectories;
import io.synap.server.config.LiveSettings;
import io.synap.server.config.LoadedConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.lifecycle.extension.ExtensionHost;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/** Starts whole servers for tests; each has a {@link DelayedQuorum} if all shall have one. No state. */
public final class TestServer {
    private TestServer() {}

    /** Starts a server on free ports, with settings such as {@code persistence.enabled=false}. */
    public static SynapServer start(String... settings) throws IOException {
        List<String> all = new ArrayList<>(List.of("http.port=0", "resp.port=0", "replication.port=0"));
        all.addAll(List.of(settings));
        return start(SynapConfig.load(null, Map.of(), all));
    }

    public static SynapServer start(SynapConfig config) throws IOException {
        return start(config, Clock.systemUTC());
    }

    /** As HOST:PORT. */
    public static String httpAddress(SynapServer server) {
        return server.describe().replaceFirst(".*http=(\\S+).*", "$1");
    }

    public static int httpPort(SynapServer server) {
        return Integer.parseInt(httpAddress(server).replaceFirst(".*:", ""));
    }

    public static DataNode node(SynapServer server) {
        return server.storage().node();
    }

    public static ExtensionHost logs(SynapServer server) {
        return server.logs().service();
    }

    public static OperationLog log(SynapServer server) {
        return persistence(server).log();
    }

    public static NodePersistence persistence(SynapServer server) {
        return Objects.requireNonNull(server.storage().persistence());
    }

    public static SynapServer start(SynapConfig config, Clock clock) throws IOException {
        return start(LoadedConfig.of(config), clock, List.of(), TracingWiring.start(System.getenv()));
    }

    static SynapServer start(LoadedConfig loaded, Clock clock, List<AccessControl.Rule> rules, TracingWiring tracing)
            throws IOException {
        SynapConfig config = loaded.config();
        // The time of a cluster does not follow a clock that a test sets.
        if (!DelayedQuorum.EVERYWHERE
                || !clock.equals(Clock.systemUTC())
                || config.cluster().enabled()
                || config.replication().follow().isPresent()) {
            return SynapServer.start(loaded, clock, rules, tracing);
        }
        return start(loaded, clock, rules, tracing, () -> Integer.MAX_VALUE, entry -> {});
    }

    /**
     * Starts a server that has a late majority.
     *
     * @param entriesMax how many entries the majority commits before the server steps down and must restart
     * @param agreed is given the content of each entry, before the server learns that it was committed
     */
    static SynapServer start(
            LoadedConfig loaded,
            Clock clock,
            List<AccessControl.Rule> rules,
            TracingWiring tracing,
            IntSupplier entriesMax,
            Consumer<String> agreed)
            throws IOException {
        Map<String, Object> member =
                new HashMap<>(Map.of("cluster.enabled", true, "cluster.nodes", List.of("n1@127.0.0.1:1")));
        Path own = loaded.config().persistence().enabled() ? null : TempDirectories.temporary("late-majority");
        if (own != null) {
            // As without persistence, log projects stay in memory.
            member.putAll(Map.of("persistence.enabled", true, "persistence.dir", own, "logs.history_memory_bytes", 0L));
        }
        return SynapServer.start(
                new LiveSettings(loaded).with(member),
                clock,
                rules,
                tracing,
                ClusterStrategy.joining((config, group, storage, copies, telemetry, ports, restart, features) -> {
                    ReplicatedLog log = Objects.requireNonNull(storage.replicatedLog());
                    DataNode node = storage.node();
                    // As a member does, see Membership.
                    log.onStepDown(reason -> Thread.ofVirtual().start(() -> {
                        node.become(ReplicationRole.LOADING);
                        restart.run();
                    }));
                    DelayedQuorum majority = DelayedQuorum.lead(log, entriesMax.getAsInt(), agreed);
                    node.featureLevel().confirm(FeatureLevel.MAX);
                    node.become(ReplicationRole.PRIMARY);
                    return majority;
                }));
    }
}
