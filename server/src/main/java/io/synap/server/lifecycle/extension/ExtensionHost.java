package io.synap.server.lifecycle.extension;

import io.synap.client.SynapClient;
import io.synap.engine.Shard;
import io.synap.extension.Extension;
import io.synap.extension.ExtensionContext;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.http.AccessRecordSink;
import io.synap.extension.metrics.ServerMetricSource;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.extension.storage.ReservedNames;
import io.synap.jobs.JobService;
import io.synap.jobs.descriptor.JobTypeDescriptors;
import io.synap.logs.LogAnalysisService;
import io.synap.logs.analysis.report.AnalysisId;
import io.synap.logs.analysis.report.AnalysisStatusEvent;
import io.synap.logs.descriptor.LogAnalysisDescriptors;
import io.synap.logs.descriptor.ShareLinkDescriptors;
import io.synap.logs.export.share.ShareLinkCommands;
import io.synap.logs.query.index.LogSearchIndex;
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
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.config.LogsConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ExtensionMemoryBudget;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.topology.CutoverGate;
import io.synap.server.core.value.NativeByteString;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hosts the extensions of a server: log analysis, API monitoring, alerting and jobs. Extensions keep their state in
 * rooms of one shard, which they access through an in-process client. A <em>project</em> is a tenant's
 * namespace for logs; the thread pools are shared fairly between projects.
 *
 * <p>The {@link ExtensionRuntime} is created lazily: by the first command, or when the node has extension data. Its
 * background work runs only while the node is the primary or leader and serves that shard. A follower with extension
 * data is on standby, and keeps its search index current.
 *
 * <p>After each role change, a lifecycle thread starts or stops the runtime, and retries every second after a failure.
 * If the node has lost write access even briefly, the runtime is restarted, because another node may have changed its
 * data.
 *
 * <p>{@link ExtensionDispatcher} validates a command on the event loop and calls {@link #execute}. The handler runs in
 * {@link ExtensionThreadPools}, where it may block.
 *
 * <p>Thread-safe. The runtime is created, started and stopped under this object's lock, which event loops must not
 * take.
 */
public final class ExtensionHost implements AutoCloseable {
    /** The shard of all rooms of extensions. */
    public static final int EXTENSION_SHARD = HashSlots.shardOf(ReservedNames.PREFIX.getBytes(StandardCharsets.UTF_8));

    /** The folder of the search index in the data directory. */
    static final String INDEX_FOLDER = "log-index";

    private static final Duration INDEX_ERASURE_TIMEOUT = Duration.ofMinutes(10);
    private static final Logger LOG = LoggerFactory.getLogger(ExtensionHost.class);
    private static final Duration HANDLER_STOP_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration RUNTIME_STOP_TIMEOUT = Duration.ofSeconds(3);

    private final DataNode node;
    private final List<Extension> enabledExtensions;

    /** The disabled setting for each command of a disabled extension. */
    private final Map<CommandSpec, String> disabledCommands = new HashMap<>();

    private final ExtensionContext dependencies;
    private final long heapBytesMax;
    private final Supplier<ServerMetricSource> serverMetrics;
    private final Supplier<SynapClient> clientFactory;
    private final LogAnalysisCounters counters;
    private final ExtensionThreadPools pools;
    private final @Nullable HttpAccessLogWriter accessLogWriter;
    private final Semaphore pollerPermits = new Semaphore(ExtensionSubscriptionPoller.SUBSCRIPTIONS_MAX);

    /** Null if log analysis is disabled. */
    private final @Nullable LiveTailService tails;
    /** Starts and stops the runtime. It has a thread only while it has work. */
    private final ScheduledThreadPoolExecutor lifecycleExecutor = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().name("synap-logs-role").daemon().factory(), new ThreadPoolExecutor.DiscardPolicy());
    /** Whether the node has lost write access at any time since the runtime was started. */
    private final AtomicBoolean lostWriteAccess = new AtomicBoolean();

    // The runtime's in-process client; null until the runtime is created. Written under this object's lock.
    private volatile @Nullable SynapClient client;
    private volatile @Nullable ExtensionRuntime runtime;

    /** Whether the runtime's background work is running. Written by {@link #reconcileRuntime}. */
    private volatile boolean started;

    private volatile boolean closed;

    /**
     * Set once this node has been a follower with extension data. It stays set after a promotion, so that every later
     * role change keeps the search index running.
     */
    private volatile boolean hasEnteredStandby;

    private volatile AuditLog audit = AuditLog.NONE;

    /**
     * @param dependencies has only the counters if the extensions are disabled
     * @param clientFactory creates the runtime's client; called at most once
     */
    public ExtensionHost(
            DataNode node,
            SynapConfig serverConfig,
            ExtensionContext dependencies,
            Supplier<ServerMetricSource> serverMetrics,
            Supplier<SynapClient> clientFactory) {
        this.node = node;
        LogsConfig config = serverConfig.logs();
        Map<String, Boolean> switches = Map.of(
                "logs.enabled",
                config.enabled(),
                "jobs.enabled",
                serverConfig.jobs().enabled());
        enabledExtensions = ExtensionRegistry.ALL.stream()
                .filter(extension -> Objects.requireNonNull(switches.get(extension.enablingSetting())))
                .toList();
        for (Extension extension : ExtensionRegistry.ALL) {
            if (!enabledExtensions.contains(extension)) {
                extension.commands().forEach(command -> disabledCommands.put(command, extension.enablingSetting()));
            }
        }
        this.dependencies = dependencies;
        this.heapBytesMax = config.heapBytes();
        this.counters = dependencies.get(LogAnalysisCounters.class);
        this.serverMetrics = serverMetrics;
        this.clientFactory = clientFactory;
        this.pools = new ExtensionThreadPools(config.uploadsMax(), heapBytesMax);
        ExtensionMemoryBudget budget = node.budget().extensions();
        counters.storedBytes = () -> budget.usedBytes(node);
        counters.storedBytesMax = budget::bytesMax;
        counters.evictions = budget::evictions;
        this.tails = config.enabled() ? new LiveTailService(() -> analysis().store()) : null;
        ApiMonitorSettings monitor = config.enabled() ? dependencies.get(ApiMonitorSettings.class) : null;
        this.accessLogWriter = monitor != null && !monitor.paths().isEmpty()
                ? new HttpAccessLogWriter(this, monitor, dependencies.get(RequestIngestCounters.class), node)
                : null;
        lifecycleExecutor.setKeepAliveTime(100, TimeUnit.MILLISECONDS);
        lifecycleExecutor.allowCoreThreadTimeOut(true);
        lifecycleExecutor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** Starts tracking the node's role. Called before clients are served. */
    public void open(AuditLog auditLog) {
        audit = auditLog;
        if (!enabledExtensions.isEmpty()) {
            node.onRoleOrPlacementChange(EXTENSION_SHARD, this::onRoleChange);
            if (isWritable() && hasExtensionData()) {
                onRoleChange();
            }
        }
    }

    /**
     * Starts the search index on a follower that has extension data, so that the index is current when the member
     * becomes the leader. An event loop calls this periodically.
     */
    public void enterStandbyIfFollower() {
        if (tails != null
                && !closed
                && !hasEnteredStandby
                && node.role() == ReplicationRole.REPLICA
                && hasExtensionData()) {
            hasEnteredStandby = true;
            onRoleChange();
        }
    }

    public void registerRpcHandlers(ShardGroupRpcClient rpcClient) {
        rpcClient.registerHandler(AccessLogRpcs.APPEND, batches -> {
            if (accessLogWriter == null) {
                throw new SynapException(ErrorCode.NOT_SUPPORTED, "set monitor.paths in all groups of the cluster");
            }
            accessLogWriter.receive(batches);
            return NoBody.INSTANCE;
        });
    }

    /** Called by the thread that changes the node's role, which must not block. */
    private void onRoleChange() {
        if (!isWritable()) {
            lostWriteAccess.set(true);
        }
        lifecycleExecutor.execute(this::reconcileWithRetry);
    }

    private synchronized void reconcileWithRetry() {
        try {
            if (!closed && (runtime != null || hasEnteredStandby || (isWritable() && hasExtensionData()))) {
                ExtensionRuntime current = reconcileRuntime();
                if (hasEnteredStandby) {
                    current.standBy();
                }
            }
        } catch (RuntimeException e) {
            if (!closed) {
                LOG.warn("log analysis could not start or stop; the next attempt is in a second", e);
                var _ = lifecycleExecutor.schedule(this::reconcileWithRetry, 1, TimeUnit.SECONDS);
            }
        }
    }

    /** Whether this node is the primary or leader, and serves the extensions' shard. */
    boolean isWritable() {
        return node.role() == ReplicationRole.PRIMARY
                && node.engine().shard(EXTENSION_SHARD).isServed();
    }

    boolean isOnMember() {
        return node.leaderTracker() != null;
    }

    /** Whether any room exists that shows that an extension is in use. */
    private boolean hasExtensionData() {
        return ExtensionRegistry.namesWith(ExtensionStorageFlag.ACTIVATES).stream()
                .anyMatch(this::hasRoom);
    }

    private boolean hasRoom(String room) {
        NativeByteString name = new NativeByteString().set(room);
        Shard shard = node.engine().shard(EXTENSION_SHARD);
        shard.lockForInspection();
        try {
            return shard.streams().find(name.address(), name.length()) != null;
        } finally {
            shard.unlock();
            Reference.reachabilityFence(name);
        }
    }

    /**
     * Returns the runtime, which is started if the node may write. Must not be called on an event loop.
     *
     * @throws SynapException SHUTTING_DOWN
     */
    public ExtensionRuntime getOrStartRuntime() {
        ExtensionRuntime current = runtime;
        // Skip the lock if the runtime's state already matches the node's role.
        return current != null && started == isWritable() ? current : reconcileRuntime();
    }

    /** Creates the runtime if needed, and starts or stops it to match the node's role. */
    private synchronized ExtensionRuntime reconcileRuntime() {
        if (closed) {
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        ExtensionRuntime current = runtime;
        if (current == null) {
            SynapClient runtimeClient = clientFactory.get();
            client = runtimeClient;
            ExtensionContext context = dependencies.copy();
            context.add(runtimeClient);
            context.add(serverMetrics.get());
            current = new ExtensionRuntime(enabledExtensions, context);
            runtime = current;
        }
        // Another node may have written in the meantime, so the loaded state is stale. Stopping also cleans up after a
        // failed start.
        if (lostWriteAccess.getAndSet(false) || !isWritable()) {
            started = false;
            current.stop();
        }
        if (!started && isWritable()) {
            current.start();
            started = true;
        }
        return current;
    }

    /** Like {@link #getOrStartRuntime}, but returns the log analysis service. */
    public LogAnalysisService analysis() {
        return getOrStartRuntime().get(LogAnalysisService.class);
    }

    /**
     * Removes the tokens of deleted logs from the search index in a data directory. It blocks.
     *
     * @throws IOException with the obstacle
     */
    public void eraseSearchIndex(Path dataDirectory) throws IOException {
        if (!Files.exists(dataDirectory.resolve(INDEX_FOLDER))) {
            return;
        }
        if (tails == null) {
            throw new IOException("it has a search index although logs.enabled is false; delete " + INDEX_FOLDER);
        }
        LogSearchIndex index = analysis().index();
        boolean hasRecords = node.engine().shard(EXTENSION_SHARD).placement().isOwned();
        if (!(hasRecords ? index.eraseAllDeleted(INDEX_ERASURE_TIMEOUT) : index.deleteFiles(INDEX_ERASURE_TIMEOUT))) {
            throw new IOException("its search index is paused, or is still being rewritten");
        }
    }

    public AuditLog audit() {
        return audit;
    }

    /** Null if the server does not record its own requests. */
    public @Nullable AccessRecordSink newAccessRecordSink() {
        return accessLogWriter == null ? null : accessLogWriter.newSink();
    }

    /** Returns the live tail service. Call {@link #ensureEnabled} first. */
    LiveTailService liveTailService() {
        return Objects.requireNonNull(tails);
    }

    public LogAnalysisCounters counters() {
        return counters;
    }

    /** Whether the runtime was created. */
    public boolean isRuntimeCreated() {
        return runtime != null;
    }

    /** @throws SynapException NOT_SUPPORTED if the command's extension is disabled */
    void ensureEnabled(CommandSpec command) {
        String setting = disabledCommands.get(command);
        if (setting != null) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, setting + " is false");
        }
    }

    /** @throws SynapException NOT_SUPPORTED if log analysis is disabled */
    void ensureEnabled() {
        if (tails == null) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, "logs.enabled is false");
        }
    }

    /** Executes a request on a thread of the pools, which also encodes the reply. Does not block. */
    <T> CompletableFuture<?> execute(CommandSpec command, ExtensionCall<T> call) {
        CompletableFuture<T> reply;
        try {
            reply = pools.run(command, call.request().projectOrTenantHeader(), () -> handle(command, call));
        } catch (RuntimeException e) {
            reply = CompletableFuture.failedFuture(e);
        }
        return reply.whenComplete((encoded, failure) -> {
            call.heap().close();
            var _ = failure == null
                    ? call.result().complete(encoded)
                    : call.result().completeExceptionally(failure);
        });
    }

    /**
     * Creates the queue of a job type if it is missing. The result says whether the type exists. Does not block.
     * Requires that jobs are enabled, and that this node may write the extensions' shard.
     */
    public CompletableFuture<Boolean> repairJobQueue(String type) {
        // UPDATE_TYPE is not executed; it only selects the pool.
        return pools.run(
                JobTypeDescriptors.UPDATE_TYPE,
                "",
                () -> getOrStartRuntime().get(JobService.class).repairQueue(type));
    }

    /** Aborts the webhook call of a job that was cancelled. Does not block, so the caller may hold a shard's lock. */
    public void onJobCancelled(String queue, long messageId) {
        ExtensionRuntime current = runtime;
        if (current != null) {
            current.find(JobService.class).ifPresent(jobs -> jobs.onCancelled(queue, messageId));
        }
    }

    ExtensionHeapReservation newHeapReservation() {
        return new ExtensionHeapReservation(counters, heapBytesMax);
    }

    /** Returns whether a project is waiting for this command's thread pool without having any of its threads. */
    boolean hasStarvedProject(CommandSpec command) {
        return pools.isStarving(command);
    }

    /** One permit for each {@link ExtensionSubscriptionPoller}. */
    Semaphore pollerPermits() {
        return pollerPermits;
    }

    /** Runs a query in the read pool. */
    <T> CompletableFuture<T> submitQuery(Function<LogProjectStore, T> query) {
        // LIST_METRICS is not executed; it only selects the read pool.
        // All such queries share the pseudo project "*" in its fair queue.
        return pools.run(
                RequestMetricDescriptors.LIST_METRICS,
                "*",
                () -> query.apply(analysis().store()));
    }

    /** Loads the final status of an analysis; empty if it has not finished. */
    CompletableFuture<Optional<AnalysisStatusEvent>> loadFinalStatus(AnalysisId id) {
        return pools.run(
                LogAnalysisDescriptors.GET_ANALYSIS,
                id.project(),
                () -> analysis().analyses().readFinalStatus(id));
    }

    /** Returns the encoded reply. */
    private <T> T handle(CommandSpec command, ExtensionCall<T> call) throws IOException {
        if (call.request().caller().isDisconnected()) {
            throw new SynapException(ErrorCode.REQUEST_TIMEOUT, "the client disconnected while the request was queued");
        }
        if (command.equals(ShareLinkDescriptors.OPEN_SHARE) && !isRuntimeCreated() && !hasExtensionData()) {
            // An unauthenticated client must not start the runtime.
            throw ShareLinkCommands.unknownLink();
        }

        ExtensionReply reply;
        try (CutoverGate.Permit _ = node.groups().cutoverGate().enter(EXTENSION_SHARD)) {
            // Starting the runtime can take seconds, so the revocation is checked afterwards.
            ExtensionHandler handler = getOrStartRuntime().handler(command);
            if (call.isRevoked().getAsBoolean()) {
                throw new SynapException(ErrorCode.REQUEST_TIMEOUT, "the forwarding member has abandoned the request");
            }

            if (!node.engine().shard(EXTENSION_SHARD).isServed()) {
                throw new SynapException(ErrorCode.SHARD_MOVING);
            }

            // The handler's in-process calls record their writes in the thread's effects.
            try (var _ = call.effects().bindToThread()) {
                reply = handler.handle(call.request());
            }
        }
        return call.encode().apply(reply);
    }

    /**
     * Stops the extensions. All acknowledged data is already in the rooms; background work gets a grace period to
     * store its results.
     */
    @Override
    public void close() {
        if (accessLogWriter != null) {
            accessLogWriter.close(HANDLER_STOP_TIMEOUT);
        }
        closed = true;
        if (tails != null) {
            tails.close();
        }
        pools.close(HANDLER_STOP_TIMEOUT);
        lifecycleExecutor.execute(this::closeRuntime);
        lifecycleExecutor.shutdown();
        // Without a quorum or a working disk, background calls would block until their deadline. Closing the client
        // aborts them.
        boolean terminated = ExtensionThreadPools.awaitTermination(lifecycleExecutor, RUNTIME_STOP_TIMEOUT);
        SynapClient runtimeClient = client;
        if (runtimeClient != null) {
            runtimeClient.close();
        }
        if (!terminated && !ExtensionThreadPools.awaitTermination(lifecycleExecutor, RUNTIME_STOP_TIMEOUT)) {
            LOG.warn("log analysis has not stopped in time");
        }
    }

    private synchronized void closeRuntime() {
        ExtensionRuntime current = runtime;
        try {
            if (current != null) {
                current.close();
            }
        } catch (RuntimeException e) {
            LOG.warn("log analysis has not stopped cleanly", e);
        }
    }
}
