package io.synap.server.lifecycle;

import io.synap.protocol.resp.RespLimits;
import io.synap.server.cluster.replica.ReplicationAdmin;
import io.synap.server.config.DirectMemory;
import io.synap.server.config.LiveSettings;
import io.synap.server.config.RedisConfig;
import io.synap.server.config.RespConfig;
import io.synap.server.config.ScriptsConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.AccountAuthenticator;
import io.synap.server.core.commandstats.CommandMetrics;
import io.synap.server.core.commandstats.KvOperationLabel;
import io.synap.server.core.commandstats.KvStatusLabel;
import io.synap.server.core.node.ConnectionLimit;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.RedisClusterAddress;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.data.pubsub.SentinelEventPublisher;
import io.synap.server.data.queue.QueueLimits;
import io.synap.server.data.script.ScriptLimits;
import io.synap.server.data.script.SharedScriptState;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.lifecycle.family.RespCommandServices;
import io.synap.server.transport.resp.command.RespAdminOperations;
import io.synap.server.transport.resp.limit.RespDynamicSettings;
import io.synap.server.transport.resp.limit.RespSettings;
import io.vertx.core.Future;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/** Creates the settings of the Redis protocol, and provides what its administrative commands need. Thread-safe. */
final class RespWiring implements RespAdminOperations {
    /** The limit for a connection's replies that are held back until their writes are durable. */
    private static final int HELD_BYTES_MAX = 1 << 20;

    private static final int HELD_BATCHES_MAX = 64;
    private static final int RUN_ID_BYTES = 20;

    private final RedisConfig redisConfig;
    private final String sentinelName;
    private final String runId = newRunId();
    private final AdminOperations operations;
    private final CommandMetrics commandMetrics;
    private final AccountAuthenticator accounts;
    private final ReplicationAdmin replication;

    RespWiring(
            LiveSettings liveSettings,
            AdminOperations operations,
            CommandMetrics commandMetrics,
            AccountAuthenticator accounts,
            ReplicationAdmin replication) {
        this.replication = replication;
        this.accounts = accounts;
        this.commandMetrics = commandMetrics;
        this.redisConfig = new RedisConfig(liveSettings);
        this.sentinelName = liveSettings.config().resp().sentinelName();
        this.operations = operations;
    }

    /** Returns a random {@code run_id}, which differs after each start. */
    private static String newRunId() {
        byte[] bytes = new byte[RUN_ID_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /**
     * Creates the settings of the RESP server. If its port is enabled, this also sets the process-wide connection
     * limit.
     */
    static RespSettings settings(SynapConfig config) throws IOException {
        if (config.resp().enabled()) {
            EventLoopFactory.limitClients(config);
        }
        RespLimits limits = new RespLimits(
                config.limits().argumentsMax(),
                config.valueLimitBytes(),
                Math.toIntExact(config.limits().inlineBytesMax()),
                Math.toIntExact(config.resp().queryBufferBytesMax()));
        return new RespSettings(
                config.resp().host(),
                config.resp().port(),
                config.cluster().activeExternalRespPort(),
                config.server().eventLoopCount(),
                limits,
                dynamicSettings(config.resp()),
                HELD_BYTES_MAX,
                config.resp().outputWaitBytes(),
                config.resp().outputBufferBytesMax(),
                TimeUnit.SECONDS.toMillis(config.resp().outputStallSeconds()),
                config.resp().pubsubBufferBytesMax(),
                DirectMemory.of(config).respBytes(),
                HELD_BATCHES_MAX,
                streamLimits(config).eventBytesMax());
    }

    /**
     * Creates the dependencies of the RESP command handlers. In a cluster, this also starts publishing Sentinel's
     * events.
     */
    RespCommandServices commandServices(SynapConfig config, DataNode node, PubSubService pubSub) {
        ScriptsConfig limits = config.scripts();
        SharedScriptState scripts = new SharedScriptState(node);
        scripts.setLimits(
                new ScriptLimits(limits.timeMillisMax(), limits.loopTimeMillisMax(), limits.memoryBytesMax()));
        scripts.allowUndeclaredKeys(limits.undeclaredKeys());
        LeaderTracker leadership = node.leaderTracker();
        if (leadership != null) {
            SentinelEventPublisher.start(
                    leadership,
                    pubSub,
                    sentinelName,
                    RedisClusterAddress.ofMainPort(config.cluster().activeExternalRespPort()));
        }
        return new RespCommandServices(streamLimits(config), queueLimits(config), pubSub, scripts, this);
    }

    /** Returns the limits of stream rooms, which apply to every transport. */
    static StreamLimits streamLimits(SynapConfig config) {
        return new StreamLimits(
                Math.toIntExact(config.limits().messageBytesMax()),
                config.limits().roomsMax(),
                config.limits().groupsMax());
    }

    /** The settings that can change while the server runs. */
    static RespDynamicSettings dynamicSettings(RespConfig config) {
        return new RespDynamicSettings(
                Math.min(config.connectionsMax(), ConnectionLimit.max()),
                TimeUnit.SECONDS.toMillis(config.idleTimeoutSeconds()),
                config.slowlogSlowerThanMicros(),
                config.slowlogEntriesMax());
    }

    @Override
    public Map<String, String> configGet(String glob) {
        return redisConfig.get(glob);
    }

    @Override
    public CompletableFuture<Optional<String>> configSet(List<String> pairs) {
        return redisConfig.commit(pairs);
    }

    @Override
    public boolean isNodeSetting(String parameter) {
        return redisConfig.isNodeSetting(parameter);
    }

    @Override
    public boolean isReplicatedSetting(String parameter) {
        return redisConfig.isReplicatedSetting(parameter);
    }

    @Override
    public void info(String section, BiConsumer<String, Object> line) {
        operations.info(section).forEach(line);
        if (section.equals("server")) {
            line.accept("run_id", runId);
        }
        if (section.equals("stats")) {
            line.accept("keyspace_hits", commandMetrics.kvOperations(KvOperationLabel.GET, KvStatusLabel.SUCCESS));
            line.accept("keyspace_misses", commandMetrics.kvOperations(KvOperationLabel.GET, KvStatusLabel.MISS));
        }
    }

    @Override
    public String sentinelName() {
        return sentinelName;
    }

    @Override
    public Future<Void> snapshotNow() {
        return Future.fromCompletionStage(operations.snapshotNow()).mapEmpty();
    }

    @Override
    public long lastSnapshotMillis() {
        return operations.lastSnapshotMillis();
    }

    @Override
    public AccountAuthenticator accounts() {
        return accounts;
    }

    @Override
    public ReplicationAdmin replication() {
        return replication;
    }

    @Override
    public void shutdown(boolean snapshot) {
        operations.shutdown(snapshot);
    }

    static QueueLimits queueLimits(SynapConfig config) {
        return new QueueLimits(
                Math.toIntExact(config.limits().messageBytesMax()),
                config.limits().queuesMax());
    }
}
