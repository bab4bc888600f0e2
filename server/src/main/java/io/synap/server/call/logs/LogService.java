package io.synap.server.call.logs;

import io.synap.analysis.LogAnalysis;
import io.synap.analysis.alert.ServerFigures;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.command.Reply;
import io.synap.analysis.command.Request;
import io.synap.analysis.job.Jobs;
import io.synap.analysis.notification.Outside;
import io.synap.analysis.report.AnalysisCommands;
import io.synap.analysis.report.AnalysisId;
import io.synap.analysis.report.Notice;
import io.synap.analysis.share.Passwords;
import io.synap.analysis.share.ShareCommands;
import io.synap.analysis.source.Network;
import io.synap.analysis.store.Catalogue;
import io.synap.analysis.store.LogCounters;
import io.synap.analysis.store.LogSettings;
import io.synap.analysis.store.LogStore;
import io.synap.analysis.tail.Tails;
import io.synap.analysis.window.MetricCommands;
import io.synap.client.SynapClient;
import io.synap.engine.Shard;
import io.synap.protocol.Slots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.completion.Completions;
import io.synap.server.node.LogsBudget;
import io.synap.server.node.Node;
import io.synap.server.node.Role;
import io.synap.server.security.AuditLog;
import io.synap.server.value.NativeText;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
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
 * The log analysis of a server. It is created by its first command, or when the node writes and has projects. Its worker and
 * its sources run while the node may write to the shard of its rooms. Thread-safe.
 */
public final class LogService implements AutoCloseable {
    /** The shard of all rooms of log analysis. */
    static final int SHARD = Slots.shardOf(Catalogue.ROOM.getBytes(StandardCharsets.UTF_8));

    private static final Logger LOG = LoggerFactory.getLogger(LogService.class);
    private static final Duration HANDLERS_END = Duration.ofSeconds(1);
    private static final Duration WORKER_END = Duration.ofSeconds(3);

    private final Node node;
    private final boolean enabled;
    private final LogSettings settings;
    private final Network network;
    private final Outside outside;
    private final Completions.Reports reports;
    private final Passwords passwords;
    private final Supplier<ServerFigures> figures;
    private final Supplier<SynapClient> clients;
    private final LogCounters counters = new LogCounters();
    private final HandlerPools pools;
    private final @Nullable EdgeRecords edge;
    private final Semaphore pollings = new Semaphore(Polling.SUBSCRIPTIONS_MAX);
    private final Tails tails = new Tails(() -> analysis().store());
    /** Starts and stops the analysis. It has a thread only while it has work. */
    private final ScheduledThreadPoolExecutor changes = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().name("synap-logs-role").daemon().factory(), new ThreadPoolExecutor.DiscardPolicy());
    /** Whether the node has stopped writing at some time since the analysis was started. */
    private final AtomicBoolean interrupted = new AtomicBoolean();

    // Written under the lock of this object.
    private volatile @Nullable SynapClient client;
    private volatile @Nullable LogAnalysis analysis;
    private volatile boolean started;

    private volatile boolean closed;

    private volatile boolean standsBy;
    private volatile AuditLog audit = AuditLog.NONE;

    /** @param clients creates the client of the analysis, at most once */
    public LogService(
            Node node,
            boolean enabled,
            LogSettings settings,
            Network network,
            Outside outside,
            Completions.Reports reports,
            Passwords passwords,
            Supplier<ServerFigures> figures,
            int uploadsMax,
            Supplier<SynapClient> clients) {
        this.node = node;
        this.enabled = enabled;
        this.settings = settings;
        this.network = network;
        this.outside = outside;
        this.reports = reports;
        this.passwords = passwords;
        this.figures = figures;
        this.clients = clients;
        this.pools = new HandlerPools(uploadsMax, settings.heapBytesMax());
        LogsBudget budget = node.budget().logs();
        counters.storedBytes = () -> budget.usedBytes(node);
        counters.storedBytesMax = budget::bytesMax;
        counters.evictions = budget::evictions;
        this.edge = enabled && !settings.monitor().paths().isEmpty()
                ? new EdgeRecords(this, settings.monitor(), node.clock())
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
            if (mayRun() && hasProjects()) {
                changed();
            }
        }
    }

    /**
     * Starts the search index of a follower if there are projects, so that it is current when the member comes to lead. An event
     * loop calls it from time to time.
     */
    public void standBy() {
        if (enabled && !closed && !standsBy && node.role() == Role.REPLICA && hasProjects()) {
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
            if (!closed && (analysis != null || standsBy || (mayRun() && hasProjects()))) {
                LogAnalysis present = adjusted();
                if (standsBy) {
                    present.index().start();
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
        return node.role() == Role.PRIMARY && node.engine().shard(SHARD).isServed();
    }

    /** Jobs count as well: their schedules need the analysis. */
    private boolean hasProjects() {
        return hasRoom(Catalogue.ROOM) || hasRoom(Jobs.ROOM);
    }

    private boolean hasRoom(String room) {
        NativeText name = new NativeText().set(room);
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
     * The analysis, which runs if the node may write. Not for event loops.
     *
     * @throws SynapException SHUTTING_DOWN
     */
    public LogAnalysis analysis() {
        LogAnalysis present = analysis;
        return present != null && started == mayRun() ? present : adjusted();
    }

    private synchronized LogAnalysis adjusted() {
        if (closed) {
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        LogAnalysis present = analysis;
        if (present == null) {
            SynapClient own = clients.get();
            client = own;
            present = new LogAnalysis(
                    own,
                    settings,
                    name -> node.budget().logs().freeBytes(node, name),
                    network,
                    outside,
                    LogCaller.over(reports),
                    passwords,
                    figures.get(),
                    counters,
                    node.clock());
            analysis = present;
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

    AuditLog audit() {
        return audit;
    }

    /** Null if the server does not record its own requests. */
    public @Nullable EdgeRecords edge() {
        return edge;
    }

    Tails tails() {
        return tails;
    }

    public LogCounters counters() {
        return counters;
    }

    /** Whether the analysis was created. */
    public boolean isUsed() {
        return analysis != null;
    }

    /** @throws SynapException NOT_SUPPORTED */
    void ensureEnabled() {
        if (!enabled) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, "logs.enabled is false");
        }
    }

    /** Executes a command on a thread of the pools. That thread also encodes the reply. */
    <T> CompletableFuture<T> execute(LogCommand command, Request request, Function<Reply, T> encode) {
        return pools.run(command, request.namedProject(), () -> encode.apply(handle(command, request)));
    }

    RequestHeap newHeap() {
        return new RequestHeap(counters, settings.heapBytesMax());
    }

    boolean isStarving(LogCommand command) {
        return pools.isStarving(command);
    }

    /** One permit for each {@link Polling}. */
    Semaphore pollings() {
        return pollings;
    }

    /** Answers on a thread of the reads. */
    <T> CompletableFuture<T> read(Function<LogStore, T> question) {
        return pools.run(
                MetricCommands.LIST, "*", () -> question.apply(analysis().store()));
    }

    /** How an analysis has ended; empty if it has not. */
    CompletableFuture<Optional<Notice>> endOf(AnalysisId id) {
        return pools.run(
                AnalysisCommands.GET, id.project(), () -> analysis().analyses().endOf(id));
    }

    private Reply handle(LogCommand command, Request request) throws IOException {
        if (request.caller().isGone()) {
            throw new SynapException(ErrorCode.REQUEST_TIMEOUT, "the client has left while the request waited");
        }
        if (command.equals(ShareCommands.OPEN) && !isUsed() && !hasProjects()) {
            // A client without a login must not start the analysis.
            throw ShareCommands.unknownLink();
        }
        return analysis().handler(command).handle(request);
    }

    /** Everything that was acknowledged is in the rooms already. The worker gets a moment to store its results. */
    @Override
    public void close() {
        if (edge != null) {
            edge.close(HANDLERS_END);
        }
        closed = true;
        tails.close();
        pools.close(HANDLERS_END);
        changes.execute(this::closeAnalysis);
        changes.shutdown();
        // Without a majority or a disk its calls would wait until their deadline; closing the client ends them.
        boolean hasEnded = HandlerPools.awaitEnd(changes, WORKER_END);
        SynapClient own = client;
        if (own != null) {
            own.close();
        }
        if (!hasEnded && !HandlerPools.awaitEnd(changes, WORKER_END)) {
            LOG.warn("log analysis has not stopped in time");
        }
    }

    private synchronized void closeAnalysis() {
        LogAnalysis present = analysis;
        try {
            if (present != null) {
                present.close();
            }
        } catch (RuntimeException failed) {
            LOG.warn("log analysis has not stopped cleanly", failed);
        }
    }
}
