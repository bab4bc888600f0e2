package io.synap.monitoring.window;

import io.synap.client.live.Listening;
import io.synap.client.live.Live;
import io.synap.client.pubsub.PubSubItem;
import io.synap.client.room.RoomInfo;
import io.synap.extension.command.ResourceIds;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.monitoring.request.RequestRecordStore;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Aggregates the HTTP request records of all projects into minute, hour and day windows while this server accepts
 * writes. The worker thread starts with the first record. Thread-safe.
 *
 * <p>A step is one {@link RollupTransaction} for one project: it aggregates pending records and seals (finalizes) the
 * windows that the watermark has passed. A round runs the steps that are due. Only one step runs at a time, so heap
 * usage is independent of the number of projects.
 */
public final class RequestRollupWorker {
    private static final Logger LOG = LoggerFactory.getLogger(RequestRollupWorker.class);

    /** The delay between rounds. It batches records, because each commit rewrites whole windows. */
    private static final long PAUSE_MILLIS = 500;

    /** Wake-up messages can be lost, so all projects are scanned after this many rounds. */
    private static final int ROUNDS_PER_SCAN = 120;

    private static final long RETRY_MILLIS = 2000;

    /**
     * The result of {@link #process}.
     *
     * @param records the number of aggregated records
     * @param sealedWindows the number of minute, hour and day windows sealed
     * @param removedWindows the number of windows removed by retention
     */
    public record Processed(long projects, long records, long sealedWindows, long removedWindows) {}

    private final RollupCounters counters;
    private final RollupSettings settings;
    private final LogProjectStore store;

    /** The time that decides when windows close. It follows the wall clock, but not its sudden forward jumps. */
    private final RollupWatermark watermark;

    private final ReentrantLock stepLock = new ReentrantLock(true);

    /** The time at which each project needs its next step. 0 means immediately. */
    private final Map<String, Long> dueMillisByProject = new ConcurrentHashMap<>();

    /** The projects whose last step failed and has been logged. */
    private final Set<String> failingProjects = ConcurrentHashMap.newKeySet();

    private final AtomicInteger roundsUntilScan = new AtomicInteger();

    private volatile boolean started;

    // Guarded by this.
    private @Nullable Listening subscription;
    private @Nullable ScheduledExecutorService executor;

    /** Creates the worker without starting it. */
    public RequestRollupWorker(LogProjectStore store, RollupSettings settings, RollupCounters counters) {
        this.settings = settings;
        this.counters = counters;
        this.store = store;
        this.watermark = new RollupWatermark(store.clock());
    }

    /** Sets the watermark to the wall clock, even if the clock has just jumped forward. */
    public void syncWatermarkToClock() {
        var _ = watermark.syncToClock();
    }

    public void start() {
        syncWatermarkToClock();
        started = true;
        subscribe();
        RequestRecordStore.projects(store.client()).forEach(this::wake);
    }

    /** Stops the worker. A running transaction may still commit, which {@link RollupStore#commit} makes safe. */
    public synchronized void stop() {
        started = false;
        if (subscription != null) {
            subscription.close();
            subscription = null;
        }
        if (executor != null) {
            executor.shutdown();
            executor = null;
        }
        dueMillisByProject.clear();
    }

    private synchronized void subscribe() {
        if (started
                && (subscription == null
                        || subscription.ended().toCompletableFuture().isDone())) {
            // Subscribing is asynchronous, so schedule a scan to cover missed messages.
            roundsUntilScan.set(2);
            subscription = Live.forEach(store.client().pubsub().subscribe(RequestRecordStore.CHANNEL), item -> {
                if (item instanceof PubSubItem.Message<String> message) {
                    wake(message.payload());
                } else {
                    // Messages may have been lost, so scan all projects in the next round.
                    roundsUntilScan.set(0);
                }
            });
        }
    }

    /** Signals that a project may have unaggregated records. Does not block. */
    synchronized void wake(String project) {
        if (!started || !ResourceIds.isId(project) || dueMillisByProject.size() >= ProjectMetadataStore.ITEMS_MAX) {
            return;
        }
        dueMillisByProject.put(project, 0L);
        if (executor == null) {
            ScheduledExecutorService roundExecutor = new ScheduledThreadPoolExecutor(
                    1, Thread.ofPlatform().name("synap-logs-windows").daemon().factory());
            var _ = roundExecutor.scheduleWithFixedDelay(
                    () -> runRound(roundExecutor), 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            executor = roundExecutor;
        }
    }

    private void runRound(ScheduledExecutorService roundExecutor) {
        tryRun("", () -> {
            // Reading the watermark advances it, even if no project is due.
            var _ = watermark.millis();
            subscribe();
            if (roundsUntilScan.decrementAndGet() < 0) {
                RequestRecordStore.projects(store.client()).forEach(this::wake);
                roundsUntilScan.set(ROUNDS_PER_SCAN);
            }
        });
        // Process projects round-robin, without pausing while any has a backlog.
        Set<String> laggingProjects = new HashSet<>();
        do {
            for (String project : List.copyOf(dueMillisByProject.keySet())) {
                long now = store.nowMillis();
                laggingProjects.remove(project);
                if (!roundExecutor.isShutdown() && dueMillisByProject.getOrDefault(project, Long.MAX_VALUE) <= now) {
                    // Remove it first, so that a wake-up during the step schedules the project again.
                    dueMillisByProject.remove(project);
                    if (!tryRun(project, () -> stepAndReschedule(project, laggingProjects))) {
                        dueMillisByProject.put(project, now + RETRY_MILLIS);
                    }
                }
            }
            laggingProjects.retainAll(dueMillisByProject.keySet());
        } while (!laggingProjects.isEmpty());
    }

    private void stepAndReschedule(String project, Set<String> laggingProjects) {
        RollupTransaction.Outcome outcome = step(project);
        if (outcome.dueMillis() != Long.MAX_VALUE) {
            dueMillisByProject.merge(project, outcome.dueMillis(), Math::min);
        }
        if (outcome.hasBacklog()) {
            laggingProjects.add(project);
        }
    }

    /**
     * Runs the task and returns whether it succeeded. Logs only the first of consecutive failures.
     *
     * @param project empty for a task that concerns all projects
     */
    private boolean tryRun(String project, Runnable work) {
        try {
            work.run();
            failingProjects.remove(project);
            return true;
        } catch (RuntimeException | OutOfMemoryError e) {
            counters.errors.increment();
            if (started && failingProjects.add(project)) {
                LOG.warn(
                        "the requests of {} cannot be aggregated; retrying",
                        project.isEmpty() ? "all projects" : project,
                        e);
            }
            return false;
        }
    }

    private RollupTransaction.Outcome step(String project) {
        stepLock.lock();
        try {
            return started && store.metadata().isPresent(project)
                    ? new RollupTransaction(store, settings, counters, project, watermark.millis()).run()
                    : RollupTransaction.Outcome.NONE;
        } finally {
            stepLock.unlock();
        }
    }

    /**
     * Aggregates the pending records of all projects, seals the due windows and applies retention, on the caller's
     * thread. Does nothing while this server does not accept writes.
     */
    public Processed process() {
        Processed total =
                new Processed(/* projects= */ 0, /* records= */ 0, /* sealedWindows= */ 0, /* removedWindows= */ 0);
        for (String project : RequestRecordStore.projects(store.client())) {
            if (started && store.metadata().isPresent(project)) {
                Processed result = process(project);
                total = new Processed(
                        total.projects() + 1,
                        total.records() + result.records(),
                        total.sealedWindows() + result.sealedWindows(),
                        total.removedWindows() + result.removedWindows());
            }
        }
        return total;
    }

    /** Aggregates, seals and applies retention for one project. */
    public Processed process(String project) {
        RollupStore rollupStore = new RollupStore(store, project);
        // Steps repeat while another is due immediately, but stop at this offset so that continuous ingestion cannot
        // prolong the call.
        long endOffset = rollupStore.requestRoomInfo().map(RoomInfo::nextOffset).orElse(0L);
        long records = 0;
        long sealed = 0;
        RollupTransaction.Outcome outcome;
        do {
            outcome = step(project);
            records += outcome.aggregatedRecords();
            sealed += outcome.sealedWindows();
        } while (outcome.dueMillis() == 0
                && (!outcome.hasBacklog() || rollupStore.readCheckpoint().offset() < endOffset));
        wake(project);
        long removed = Stream.of(RollupResolution.values())
                .mapToLong(resolution -> rollupStore.applyRetention(resolution, settings))
                .sum();
        return new Processed(
                1, records, sealed, removed + rollupStore.backfills().applyRetention(settings));
    }
}
