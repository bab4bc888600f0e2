package io.synap.server.transport.resp;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.resp.RespLimits;
import io.synap.replication.log.WriteAheadLog;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.DelayedQuorum;
import io.synap.server.TestEventLoops;
import io.synap.server.cluster.replica.ReplicationAdmin;
import io.synap.server.cluster.replica.StubReplicationAdmin;
import io.synap.server.config.LiveSettings;
import io.synap.server.config.RedisConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.AccountAuthenticator;
import io.synap.server.control.account.TestAccounts;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.commandstats.CommandMetrics;
import io.synap.server.core.dispatch.RedisCommandBridge;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.time.NodeClock;
import io.synap.server.core.tls.ListenerTls;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.data.pubsub.PubSubLimits;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.data.queue.QueueLimits;
import io.synap.server.data.script.SharedScriptState;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.lifecycle.family.RespCommandServices;
import io.synap.server.transport.resp.codec.MallocBuffer;
import io.synap.server.transport.resp.command.RespAdminOperations;
import io.synap.server.transport.resp.limit.RespDynamicSettings;
import io.synap.server.transport.resp.limit.RespSettings;
import io.synap.server.transport.resp.stats.RespCommandMetrics;
import io.synap.server.transport.resp.stats.RespCounterType;
import io.synap.server.transport.resp.stats.RespMetrics;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A server of the Redis protocol on a free port, with its own node. */
public final class RespTestServer implements AutoCloseable {
    /** When all snapshots are complete: in the year 2096, after every start. */
    static final long SNAPSHOT_MILLIS = 4_000_000_000_000L;

    private static final int VALUE_BYTES_MAX = 16 * 1024 * 1024;
    private static final int MEBIBYTE = 1024 * 1024;

    private final Vertx vertx = TestEventLoops.start();
    private final StorageEngine engine;
    private final DelayedQuorum.@Nullable OfNode majority;
    private final DataNode node;
    private final PubSubService pubSub;
    private final RespCommandServices families;
    private final RespServer server;
    private final int port;
    private final RespMetrics metrics = new RespMetrics();

    private RespTestServer(
            long memoryMax,
            Function<StorageEngine, @Nullable WriteAheadLog> openLog,
            UnaryOperator<RespSettings> change) {
        this(memoryMax, openLog, change, NodeClock.of(Clock.systemUTC()), DelayedQuorum.EVERYWHERE, AccessControl.OPEN);
    }

    private RespTestServer(
            long memoryMax,
            Function<StorageEngine, @Nullable WriteAheadLog> openLog,
            UnaryOperator<RespSettings> change,
            NodeClock clock,
            boolean late,
            AccessControl accessControl) {
        engine = new StorageEngine(new EngineOptions(7, LruLfuMode.LRU, VALUE_BYTES_MAX));
        WriteAheadLog own = openLog.apply(engine);
        majority = own == null && late ? new DelayedQuorum.OfNode(engine) : null;
        WriteAheadLog log = majority == null ? own : majority.log();
        node = new DataNode(
                engine,
                log,
                new DataMemoryBudget(engine::usedBytes, memoryMax, EvictionPolicy.NOEVICTION),
                clock,
                new SplittableRandom(1),
                ClusterScheduler.system());
        RespSettings settings = change.apply(defaultSettings("127.0.0.1", 0, TestEventLoops.count(), VALUE_BYTES_MAX));
        pubSub = new PubSubService(PubSubLimits.DEFAULTS, Clock.systemUTC(), 0);
        LiveSettings liveSettings = new LiveSettings(SynapConfig.defaults());
        families = families(node, pubSub, liveSettings);
        server = new RespServer(
                vertx,
                settings,
                ListenerTls.NONE,
                PeerTls.NONE,
                node,
                accessControl,
                families,
                () -> loopMetrics(metrics));
        liveSettings.onChange(changed -> server.updateSettings(new RespDynamicSettings(
                changed.resp().connectionsMax(),
                TimeUnit.SECONDS.toMillis(changed.resp().idleTimeoutSeconds()),
                changed.resp().slowlogSlowerThanMicros(),
                changed.resp().slowlogEntriesMax())));
        liveSettings.onChange(
                changed -> node.notifications().enable(changed.pubsub().keyspaceEventFlags()));
        port = join(server.start());
    }

    /** The handlers of the Redis protocol, for a server of another transport. */
    public static RedisCommandBridge.Source commands(DataNode node, AccessControl accessControl, PubSubService pubSub) {
        RespSharedState shared = new RespSharedState(
                defaultSettings("127.0.0.1", 0, 1, VALUE_BYTES_MAX),
                node,
                accessControl,
                families(node, pubSub, new LiveSettings(SynapConfig.defaults())));
        return (access, loop, bytesMax) ->
                new InProcessRespExecutor(shared, loopMetrics(new RespMetrics()), access, loop, bytesMax);
    }

    private static RespCommandServices families(DataNode node, PubSubService pubSub, LiveSettings liveSettings) {
        return new RespCommandServices(
                StreamLimits.DEFAULTS,
                new QueueLimits(1024 * 1024, 10_000),
                pubSub,
                new SharedScriptState(node),
                new FakeAdmin(liveSettings, TestAccounts.of(node)));
    }

    public static RespTestServer start() {
        return start(settings -> settings);
    }

    public static RespTestServer start(UnaryOperator<RespSettings> change) {
        return new RespTestServer(0, engine -> null, change);
    }

    static RespTestServer by(NodeClock clock) {
        return new RespTestServer(
                0, engine -> null, settings -> settings, clock, DelayedQuorum.EVERYWHERE, AccessControl.OPEN);
    }

    public static RespTestServer with(AccessControl accessControl) {
        return new RespTestServer(
                0,
                engine -> null,
                settings -> settings,
                NodeClock.of(Clock.systemUTC()),
                DelayedQuorum.EVERYWHERE,
                accessControl);
    }

    /** As a member of a cluster with a late majority. */
    static RespTestServer ofMajority() {
        return new RespTestServer(
                0, engine -> null, settings -> settings, NodeClock.of(Clock.systemUTC()), true, AccessControl.OPEN);
    }

    /** With one event loop, so that a published message has arrived when the publisher has its reply. */
    public static RespTestServer onOneLoop() {
        return onLoops(1);
    }

    public static RespTestServer onLoops(int count) {
        return start(settings -> defaultSettings(settings.host(), 0, count, VALUE_BYTES_MAX));
    }

    /** With one event loop, where requests wait above this size of unread replies. */
    static RespTestServer waitingAt(long unreadBytes) {
        RespSettings usual = defaultSettings("127.0.0.1", 0, 1, VALUE_BYTES_MAX);
        return start(settings -> new RespSettings(
                usual.host(),
                usual.port(),
                usual.externalPort(),
                usual.eventLoops(),
                usual.limits(),
                usual.dynamicSettings(),
                usual.heldBytesMax(),
                unreadBytes,
                usual.outputBytesMax(),
                usual.outputStallMillis(),
                usual.pushBytesMax(),
                usual.buffersBytesMax(),
                usual.heldBatchesMax(),
                usual.eventBytesMax()));
    }

    static RespTestServer withMemory(long memoryMax) {
        return new RespTestServer(memoryMax, engine -> null, settings -> settings);
    }

    /** With a log; every reply waits until it is synced. */
    public static RespTestServer gated(Function<StorageEngine, @Nullable WriteAheadLog> openLog) {
        return new RespTestServer(0, openLog, settings -> settings);
    }

    public static RespSettings withLimits(
            RespSettings settings, RespLimits limits, int connectionsMax, long idleMillis, long outputMax) {
        RespDynamicSettings dynamicSettings = settings.dynamicSettings();
        return with(
                settings,
                limits,
                new RespDynamicSettings(
                        connectionsMax, idleMillis, dynamicSettings.slowMicros(), dynamicSettings.slowEntriesMax()),
                outputMax,
                settings.outputStallMillis(),
                settings.pushBytesMax(),
                settings.buffersBytesMax());
    }

    static RespSettings withBuffers(RespSettings settings, long stallMillis, long buffersMax) {
        return with(
                settings,
                settings.limits(),
                settings.dynamicSettings(),
                settings.outputBytesMax(),
                stallMillis,
                settings.pushBytesMax(),
                buffersMax);
    }

    public static RespSettings withPushes(RespSettings settings, long pushBytesMax) {
        return with(
                settings,
                settings.limits(),
                settings.dynamicSettings(),
                settings.outputBytesMax(),
                settings.outputStallMillis(),
                pushBytesMax,
                settings.buffersBytesMax());
    }

    private static RespSettings with(
            RespSettings settings,
            RespLimits limits,
            RespDynamicSettings dynamicSettings,
            long outputMax,
            long stallMillis,
            long pushBytesMax,
            long buffersMax) {
        return new RespSettings(
                settings.host(),
                settings.port(),
                settings.externalPort(),
                settings.eventLoops(),
                limits,
                dynamicSettings,
                settings.heldBytesMax(),
                settings.outputWaitBytes(),
                outputMax,
                stallMillis,
                pushBytesMax,
                buffersMax,
                settings.heldBatchesMax(),
                settings.eventBytesMax());
    }

    private static <T> T join(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(20, TimeUnit.SECONDS)
                .join();
    }

    public int port() {
        return port;
    }

    public DataNode node() {
        return node;
    }

    DelayedQuorum.OfNode majority() {
        return Objects.requireNonNull(majority);
    }

    public PubSubService pubSub() {
        return pubSub;
    }

    /** The number of connections that were closed because their buffers exceeded a limit. */
    public int bufferLimitsExceeded() {
        return Math.toIntExact(metrics.sum(RespCounterType.BUFFER_LIMITS_EXCEEDED));
    }

    public SharedScriptState scripts() {
        return families.scripts();
    }

    public RespServer server() {
        return server;
    }

    /** Stops the server and its event loops; the stored data can still be read. */
    void stop() {
        join(server.stop());
        join(vertx.close());
    }

    @Override
    public void close() {
        stop();
        if (majority != null) {
            majority.close();
        }
        engine.close();
    }

    /** The operations of the whole server, with the real settings; snapshots complete at once. */
    private static final class FakeAdmin implements RespAdminOperations {
        private final AccountAuthenticator accounts;
        private final RedisConfig names;
        private volatile long lastSnapshotMillis;

        FakeAdmin(LiveSettings liveSettings, AccountAuthenticator accounts) {
            this.accounts = accounts;
            this.names = new RedisConfig(liveSettings);
        }

        @Override
        public AccountAuthenticator accounts() {
            return accounts;
        }

        @Override
        public ReplicationAdmin replication() {
            return new StubReplicationAdmin();
        }

        @Override
        public Map<String, String> configGet(String glob) {
            return names.get(glob);
        }

        @Override
        public CompletableFuture<Optional<String>> configSet(List<String> pairs) {
            return names.commit(pairs);
        }

        @Override
        public String sentinelName() {
            return "mymaster";
        }

        @Override
        public void info(String section, BiConsumer<String, Object> line) {
            if (section.equals("server")) {
                line.accept("synap_version", "test");
            }
        }

        @Override
        public Future<Void> snapshotNow() {
            lastSnapshotMillis = SNAPSHOT_MILLIS;
            return Future.succeededFuture();
        }

        @Override
        public long lastSnapshotMillis() {
            return lastSnapshotMillis;
        }

        @Override
        public void shutdown(boolean snapshot) {}
    }

    /** Counts what the tests check. */
    private static RespCommandMetrics loopMetrics(RespMetrics transport) {
        return new RespCommandMetrics(transport, new CommandMetrics(0, ""), RequestTracer.OFF);
    }

    /** Generous limits for values up to this size. */
    public static RespLimits limits(int valueBytesMax) {
        return new RespLimits(1024 * 1024, valueBytesMax, 64 * 1024, valueBytesMax + (256 << 20));
    }

    /** Settings with the default of every limit. */
    public static RespSettings defaultSettings(String host, int port, int eventLoops, int valueBytesMax) {
        return new RespSettings(
                host,
                port,
                /* externalPort= */ 0,
                eventLoops,
                limits(valueBytesMax),
                RespDynamicSettings.DEFAULTS,
                4 * MEBIBYTE,
                16L * MEBIBYTE,
                64L * MEBIBYTE,
                60_000,
                32L * MEBIBYTE,
                128L * MEBIBYTE,
                64,
                MEBIBYTE);
    }

    /** The memory of all socket buffers in this JVM. */
    public static long allocatedBufferBytes() {
        var netty = (ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT;
        return netty.metric().usedDirectMemory() + MallocBuffer.allocatedBytes();
    }
}
