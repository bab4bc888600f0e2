package io.synap.server.lifecycle.extension;

import io.synap.client.SynapClient;
import io.synap.engine.Shard;
import io.synap.extension.ExtensionContext;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.http.AccessRecordSink;
import io.synap.extension.metrics.ServerMetricSource;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.extension.storage.ReservedNames;
import io.synap.logs.LogAnalysisService;
import io.synap.logs.analysis.report.AnalysisId;
import io.synap.logs.analysis.report.AnalysisStatusEvent;
import io.synap.logs.descriptor.LogAnalysisDescriptors;
import io.synap.logs.descriptor.ShareLinkDescriptors;
import io.synap.logs.export.share.ShareLinkCommands;
import io.synap.logs.query.tail.LiveTailService;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.ApiMonitorSettings;
import io.synap.monitoring.descriptor.RequestMetricDescriptors;
import io.synap.monitoring.request.RequestIngestCounters;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.config.LogsConfig;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ExtensionMemoryBudget;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.value.NativeByteString;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hosts the extensions of a server. Their services are created by the first command, or when the node writes and has their data.
 * Their background work runs while the node may write to the shard of their rooms. Thread-safe.
 */
public final class ExtensionHost implements AutoCloseable {
    /** The shard of all rooms of extensions. */
    static final int SHARD = HashSlots.shardOf(ReservedNames.PREFIX.getBytes(StandardCharsets.UTF_8));

    private static final Logger LOG = LoggerFactory.getLogger(ExtensionHost.class);
    private static final Duration HANDLERS_END = Duration.ofSeconds(1);
    private static final Duration WORKER_END = Duration.ofSeconds(3);

    private final DataNode node;
    private final boolean enabled;
    private final ExtensionContext dependencies;
    private final long heapBytesMax;
    private final Supplier<ServerMetricSource> serverMetrics;
    private final Supplier<SynapClient> clients;
    private final LogAnalysisCounters counters;
    private final ExtensionThreadPools pools;
    private final @Nullable HttpAccessLogWriter accessRecords;
    private final Semaphore pollerPermits = new Semaphore(ExtensionSubscriptionPoller.SUBSCRIPTIONS_MAX);

    /** Null if the extensions are switched off. */
    private final @Nullable LiveTailService tails;
    /** Starts and stops the runtime. It has a thread only while it has work. */
    private final ScheduledThreadPoolExecutor changes = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().name("synap-logs-role").daemon().factory(), new ThreadPoolExecutor.DiscardPolicy());
    /** Whether the node has stopped writing at some time since the runtime was started. */
    private final AtomicBoolean interrupted = new AtomicBoolean();

    // Written under the lock of this object.
    private volatile @Nullable SynapClient client;
    private volatile @Nullable ExtensionRuntime runtime;
    private volatile boolean started;

    private volatile boolean closed;

    private volatile boolean standsBy;
    private volatile AuditLog audit = AuditLog.NONE;

    /**
     * @param dependencies has only the counters if the extensions are switched off
     * @param clients creates the client of the runtime, at most once
     */
    public ExtensionHost(
            DataNode node,
            LogsConfig config,
            ExtensionContext dependencies,
            Supplier<ServerMetricSource> serverMetrics,
            Supplier<SynapClient> clients) {
        this.node = node;
        this.enabled = config.enabled();
        this.dependencies = dependencies;
        this.heapBytesMax = config.heapBytes();
        this.counters = dependencies.get(LogAnalysisCounters.class);
        this.serverMetrics = serverMetrics;
        this.clients = clients;
        this.pools = new ExtensionThreadPools(config.uploadsMax(), heapBytesMax);
        ExtensionMemoryBudget budget = node.budget().logs();
        counters.storedBytes = () -> budget.usedBytes(node);
        counters.storedBytesMax = budget::bytesMax;
        counters.evictions = budget::evictions;
        this.tails = enabled ? new LiveTailService(() -> analysis().store()) : null;
        ApiMonitorSettings monitor = enabled ? dependencies.get(ApiMonitorSettings.class) : null;
        this.accessRecords = monitor != null && !monitor.paths().isEmpty()
                ? new HttpAccessLogWriter(this, monitor, dependencies.get(RequestIngestCounters.class), node.clock())
                : null;
        changes.setKeepAliveTime(100, TimeUnit.MILLISECONDS);
        changes.allowCoreThreadTimeOut(true);
        changes.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** Follows the role of the node from here on. Called before clients are served. */
    public void open(AuditLog events) {
        audit = events;
        if (enabled) {
            node.onServingChange(SHARD, this::changed);
            if (mayRun() && hasData()) {
                changed();
            }
        }
    }

    /**
     * Starts the search index of a follower if there are projects, so that it is current when the member comes to lead. An event
     * loop calls it from time to time.
     */
    public void standBy() {
        if (enabled && !closed && !standsBy && node.role() == ReplicationRole.REPLICA && hasData()) {
            standsBy = true;
            changed();
        }
    }

    /** Called by the thread that changes the node, which must not wait. */
    private void changed() {
        if (!mayRun()) {
            interrupted.set(true);
        }
        changes.execute(this::follow);
    }

    private synchronized void follow() {
        try {
            if (!closed && (runtime != null || standsBy || (mayRun() && hasData()))) {
                ExtensionRuntime present = adjusted();
                if (standsBy) {
                    present.standBy();
                }
            }
        } catch (RuntimeException failed) {
            if (!closed) {
                LOG.warn("log analysis could not start or stop; the next attempt is in a second", failed);
                var _ = changes.schedule(this::follow, 1, TimeUnit.SECONDS);
            }
        }
    }

    boolean mayRun() {
        return node.role() == ReplicationRole.PRIMARY
                && node.engine().shard(SHARD).isServed();
    }

    private boolean hasData() {
        return ExtensionRegistry.namesWith(ExtensionStorageFlag.ACTIVATES).stream()
                .anyMatch(this::hasRoom);
    }

    private boolean hasRoom(String room) {
        NativeByteString name = new NativeByteString().set(room);
        Shard shard = node.engine().shard(SHARD);
        shard.visit();
        try {
            return shard.streams().find(name.address(), name.length()) != null;
        } finally {
            shard.unlock();
            Reference.reachabilityFence(name);
        }
    }

    /**
     * The services, which run if the node may write. Not for event loops.
     *
     * @throws SynapException SHUTTING_DOWN
     */
    public ExtensionRuntime runtime() {
        ExtensionRuntime present = runtime;
        return present != null && started == mayRun() ? present : adjusted();
    }

    private synchronized ExtensionRuntime adjusted() {
        if (closed) {
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        ExtensionRuntime present = runtime;
        if (present == null) {
            SynapClient own = clients.get();
            client = own;
            ExtensionContext context = dependencies.copy();
            context.add(own);
            context.add(serverMetrics.get());
            present = new ExtensionRuntime(context);
            runtime = present;
        }
        // Another node may have written in the meantime, so what the worker has loaded is void.
        // A start that has failed has left some parts running.
        if (interrupted.getAndSet(false) || !mayRun()) {
            started = false;
            present.stop();
        }
        if (!started && mayRun()) {
            present.start();
            started = true;
        }
        return present;
    }

    /** As {@link #runtime}, for the service of log analysis. */
    public LogAnalysisService analysis() {
        return runtime().get(LogAnalysisService.class);
    }

    AuditLog audit() {
        return audit;
    }

    /** Null if the server does not record its own requests. */
    public @Nullable AccessRecordSink newAccessRecordSink() {
        return accessRecords == null ? null : accessRecords.newSink();
    }

    /** Only after {@link #ensureEnabled}. */
    LiveTailService tails() {
        return Objects.requireNonNull(tails);
    }

    public LogAnalysisCounters counters() {
        return counters;
    }

    /** Whether the runtime was created. */
    public boolean isUsed() {
        return runtime != null;
    }

    /** @throws SynapException NOT_SUPPORTED */
    void ensureEnabled() {
        if (!enabled) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, "logs.enabled is false");
        }
    }

    /** Executes a command on a thread of the pools. That thread also encodes the reply. */
    <T> CompletableFuture<T> execute(
            CommandSpec command,
            ExtensionRequest request,
            BooleanSupplier isRevoked,
            Function<ExtensionReply, T> encode) {
        return pools.run(command, request.namedProject(), () -> encode.apply(handle(command, request, isRevoked)));
    }

    ExtensionHeapReservation newHeap() {
        return new ExtensionHeapReservation(counters, heapBytesMax);
    }

    boolean isStarving(CommandSpec command) {
        return pools.isStarving(command);
    }

    /** One permit for each {@link ExtensionSubscriptionPoller}. */
    Semaphore pollerPermits() {
        return pollerPermits;
    }

    /** Answers on a thread of the reads. */
    <T> CompletableFuture<T> read(Function<LogProjectStore, T> question) {
        return pools.run(
                RequestMetricDescriptors.LIST_METRICS,
                "*",
                () -> question.apply(analysis().store()));
    }

    /** The final status; empty if it has not ended. */
    CompletableFuture<Optional<AnalysisStatusEvent>> endOf(AnalysisId id) {
        return pools.run(
                LogAnalysisDescriptors.GET_ANALYSIS,
                id.project(),
                () -> analysis().analyses().endOf(id));
    }

    private ExtensionReply handle(CommandSpec command, ExtensionRequest request, BooleanSupplier isRevoked)
            throws IOException {
        if (request.caller().isGone()) {
            throw new SynapException(ErrorCode.REQUEST_TIMEOUT, "the client has left while the request waited");
        }
        if (command.equals(ShareLinkDescriptors.OPEN_SHARE) && !isUsed() && !hasData()) {
            // A client without a login must not start the runtime.
            throw ShareLinkCommands.unknownLink();
        }
        // The start of the runtime can take seconds, so the check follows it.
        ExtensionRuntime running = runtime();
        if (isRevoked.getAsBoolean()) {
            throw new SynapException(ErrorCode.REQUEST_TIMEOUT, "the forwarding member has given the request up");
        }
        return running.handler(command).handle(request);
    }

    /** Everything that was acknowledged is in the rooms already. The worker gets a moment to store its results. */
    @Override
    public void close() {
        if (accessRecords != null) {
            accessRecords.close(HANDLERS_END);
        }
        closed = true;
        if (tails != null) {
            tails.close();
        }
        pools.close(HANDLERS_END);
        changes.execute(this::closeRuntime);
        changes.shutdown();
        // Without a majority or a disk its calls would wait until their deadline; closing the client ends them.
        boolean hasEnded = ExtensionThreadPools.awaitEnd(changes, WORKER_END);
        SynapClient own = client;
        if (own != null) {
            own.close();
        }
        if (!hasEnded && !ExtensionThreadPools.awaitEnd(changes, WORKER_END)) {
            LOG.warn("log analysis has not stopped in time");
        }
    }

    private synchronized void closeRuntime() {
        ExtensionRuntime present = runtime;
        try {
            if (present != null) {
                present.close();
            }
        } catch (RuntimeException failed) {
            LOG.warn("log analysis has not stopped cleanly", failed);
        }
    }
}
