package io.synap.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The server's validated configuration. Immutable. Settings that can change while the server runs are read through
 * {@link LiveSettings}.
 */
public record SynapConfig(
        ServerConfig server,
        HttpConfig http,
        SseConfig sse,
        WebSocketConfig websocket,
        RespConfig resp,
        TlsConfig tls,
        MemoryConfig memory,
        PersistenceConfig persistence,
        UndoConfig undo,
        LimitsConfig limits,
        ScriptsConfig scripts,
        PubSubConfig pubsub,
        MetricsConfig metrics,
        PerformanceConfig performance,
        LoggingConfig logging,
        ExpiryConfig expiry,
        FeedConfig feed,
        ReplicationConfig replication,
        ClusterConfig cluster,
        GridConfig grid,
        PresenceConfig presence,
        RealtimeConfig realtime,
        CompletionConfig completion,
        AuthConfig auth,
        RateLimitConfig rateLimit,
        LogsConfig logs,
        MonitorConfig monitor,
        ReplayConfig replay,
        JobsConfig jobs) {

    /** Every setting at its default. */
    public static SynapConfig defaults() {
        return SettingCatalogue.INSTANCE.build(Map.of(), SynapConfig.class);
    }

    /**
     * Loads the settings. In order of increasing precedence, the sources are the defaults, the file, the environment
     * ({@code SYNAP_HTTP_PORT}) and the overrides ({@code http.port=0}).
     *
     * @param file the configuration file; if null, the file in {@code SYNAP_CONFIG} is used, or else {@code config.yml}
     *     in the working folder if it exists
     * @throws ConfigException with every unknown name, invalid value and conflict
     */
    public static SynapConfig load(@Nullable Path file, Map<String, String> environment, List<String> overrides) {
        return load(file, Path.of(""), environment, overrides);
    }

    /**
     * Returns this configuration after checking that HTTP or RESP is enabled. Only an embedded server can run without a
     * listener.
     *
     * @throws ConfigException if there is no listener
     */
    public SynapConfig withListener() {
        if (!http.enabled() && !resp.enabled()) {
            throw new ConfigException(
                    List.of("http.enabled, resp.enabled: both are false, so nothing would be served"));
        }
        return this;
    }

    /**
     * Whether only local programs can reach the server. A loopback address behind a trusted proxy counts as exposed.
     */
    public boolean isLoopbackOnly() {
        return (!http.enabled()
                        || (SettingConflict.isLoopback(http.host())
                                && http.trustedProxies().isEmpty()))
                && (!resp.enabled() || SettingConflict.isLoopback(resp.host()));
    }

    static SynapConfig load(
            @Nullable Path file, Path workingFolder, Map<String, String> environment, List<String> overrides) {
        return ConfigSource.of(file, workingFolder, environment, overrides)
                .load()
                .config();
    }

    /**
     * Whether this node joins the grid, the layer that discovers nodes and connects shard groups. Only members of a
     * Raft cluster do.
     */
    public boolean hasGrid() {
        return grid.enabled() && cluster.enabled();
    }

    /**
     * Whether this server must have no accounts as a cluster member. Without TLS, the Raft port has no authentication, so
     * the other users of the machine could bypass them.
     */
    public boolean forbidsAccountsInCluster() {
        return auth.enabled() && !tls.replication() && !cluster.trustLocalUsers();
    }

    /** Whether this node finds its group through the grid, because {@code cluster.nodes} does not list it. */
    public boolean isDiscovered() {
        return hasGrid() && cluster.nodes().stream().noneMatch(member -> member.startsWith(cluster.node() + "@"));
    }

    /** The maximum memory for data in bytes. With {@code auto}, a member of a cluster has less than a single server. */
    public long memoryLimitBytes() {
        return cluster.enabled()
                ? memory.max().orElseGet(() -> ContainerMemory.memberBudgetBytes(hasGrid()))
                : memory.limitBytes();
    }

    /** The maximum size of a value in bytes. With {@code auto} it depends on {@link #memoryLimitBytes}. */
    public int valueLimitBytes() {
        return Math.toIntExact(limits.valueBytesMaxFor(memoryLimitBytes()));
    }
}
