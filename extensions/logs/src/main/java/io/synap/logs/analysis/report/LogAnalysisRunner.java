package io.synap.logs.analysis.report;

import io.synap.client.error.SynapClientException;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.ReservedNames;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.analysis.anomaly.LogScanExecutor;
import io.synap.logs.query.records.FilteredLogScan;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the analyses while this server may write. The projects take turns, and each uses at most one thread. An analysis
 * that waits for its lines uses none. Large ones share one thread, because the heap has no capacity for two, and so
 * that they do not hold up small ones. Threads exist only while there is work. Thread-safe.
 */
final class LogAnalysisRunner implements AutoCloseable {
    /** Has an event for each analysis that has not ended; its key is the id, and its data says whom to report to. */
    static final String QUEUE = ReservedNames.PREFIX + "analysis-queue";

    private static final Logger LOG = LoggerFactory.getLogger(LogAnalysisRunner.class);
    private static final int PROJECT_JOBS_MAX = 100;
    private static final int JOBS_MAX = 1000;
    private static final int ATTEMPTS_MAX = 3;
    private static final Duration HEAP_WAIT = Duration.ofMinutes(10);
    private static final long LINES_PAUSE_MILLIS = 25;
    private static final long FAILURE_PAUSE_MILLIS = 1000;
    private static final long NOTICE_PAUSE_NANOS = Duration.ofMillis(100).toNanos();

    private final LogProjectStore store;
    private final CompletionNotifier reports;
    private final LogScanExecutor calculations;
    private final CompactedTable queue;
    private final ScheduledThreadPoolExecutor small = thread("synap-logs-analysis");
    private final ScheduledThreadPoolExecutor large = thread("synap-logs-large-analysis");

    private final Map<String, RunningLogAnalysis> jobs = new ConcurrentHashMap<>();
    /** The jobs that wait for their turn. A project is here while it has a task of the small. Guarded by this. */
    private final Map<String, ArrayDeque<RunningLogAnalysis>> lanes = new HashMap<>();

    /** Continues the analyses that an earlier leader has left. */
    LogAnalysisRunner(LogProjectStore store, CompletionNotifier reports, LogScanExecutor calculations) {
        this.calculations = calculations;
        this.reports = reports;
        this.store = store;
        queue = new CompactedTable(store.client(), QUEUE);
        small.execute(this::recover);
    }

    private static ScheduledThreadPoolExecutor thread(String name) {
        ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().name(name).daemon().factory(), new ThreadPoolExecutor.DiscardPolicy());
        thread.setKeepAliveTime(1, TimeUnit.SECONDS);
        thread.allowCoreThreadTimeOut(true);
        return thread;
    }

    private void recover() {
        try {
            queue.scan().forEach(mark -> {
                CompletionNotifier.Recipient to = mark.data()
                        .filter(data -> data.length > 0)
                        .map(data -> SnakeCaseJson.read(data, CompletionNotifier.Recipient.class))
                        .orElse(CompletionNotifier.Recipient.NOBODY);
                RunningLogAnalysis job = new RunningLogAnalysis(
                        AnalysisId.parse(mark.key().orElse("")), to, store.client(), mark.offset());
                if (jobs.putIfAbsent(job.id().text(), job) == null) {
                    enqueue(job);
                }
            });
        } catch (RuntimeException failed) {
            if (!small.isShutdown()) {
                LOG.warn("the analysis queue cannot be read; the next attempt is in a second: {}", failed.toString());
                var _ = small.schedule(this::recover, FAILURE_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            }
        }
    }

    /**
     * Returns when the analysis is on disk.
     *
     * @throws SynapException TOO_MANY_REQUESTS
     */
    RunningLogAnalysis accept(AnalysisMetadata analysis, CompletionNotifier.Recipient recipient) {
        RunningLogAnalysis job = new RunningLogAnalysis(AnalysisId.parse(analysis.id()), recipient, store.client(), -1);
        queue.create();
        new RoomHandle(store.client(), AnalysisStatusEvent.ROOM).getOrCreate(AnalysisStatusEvent.KEPT);
        reserve(job);
        try {
            job.mark();
            job.announce(AnalysisMetadata.QUEUED, 0);
            new LogAnalysisStore(store, job.id().project()).put(analysis);
        } finally {
            // Also after a failure, because the write may have happened. Its turn finds that out.
            enqueue(job);
        }
        return job;
    }

    private synchronized void reserve(RunningLogAnalysis job) {
        String project = job.id().project();
        long own = jobs.values().stream()
                .filter(each -> each.id().project().equals(project))
                .count();
        if (own >= PROJECT_JOBS_MAX || jobs.size() >= JOBS_MAX) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_REQUESTS,
                    "at most " + PROJECT_JOBS_MAX + " analyses of a project and " + JOBS_MAX
                            + " of a server wait or run; retry later");
        }
        jobs.put(job.id().text(), job);
    }

    int percent(String id) {
        RunningLogAnalysis job = jobs.get(id);
        return job == null ? 0 : job.percent();
    }

    private synchronized void count() {
        store.counters().pendingAnalyses.set(small.isShutdown() ? 0 : jobs.size());
    }

    /** Tells everyone about an end that is stored, and stops the calculation. */
    void ended(AnalysisId id, Optional<AnalysisMetadata> analysis) {
        RunningLogAnalysis job = jobs.get(id.text());
        if (job != null) {
            job.end(analysis, reports);
            if (jobs.remove(id.text(), job)) {
                count();
                store.counters()
                        .analysisEnded(analysis.map(AnalysisMetadata::status).orElse(AnalysisMetadata.CANCELLED));
            }
        }
    }

    private synchronized void enqueue(RunningLogAnalysis job) {
        String project = job.id().project();
        if (!lanes.containsKey(project)) {
            small.execute(() -> turn(project));
        }
        ArrayDeque<RunningLogAnalysis> lane = lanes.computeIfAbsent(project, _ -> new ArrayDeque<>());
        lane.removeIf(RunningLogAnalysis::isOver);
        lane.add(job);
        count();
    }

    /** Null ends the lane. */
    private synchronized @Nullable RunningLogAnalysis next(String project) {
        RunningLogAnalysis job = Objects.requireNonNull(lanes.get(project)).poll();
        if (job == null) {
            lanes.remove(project);
        }
        return job;
    }

    private void turn(String project) {
        RunningLogAnalysis job = next(project);
        if (job != null) {
            if (job.isLarge()) {
                large.execute(() -> turn(job));
            } else {
                turn(job);
            }
        }
    }

    private void turn(RunningLogAnalysis job) {
        String project = job.id().project();
        long pauseMillis = FAILURE_PAUSE_MILLIS;
        try {
            attempt(job);
            pauseMillis = job.isOver() ? 0 : LINES_PAUSE_MILLIS;
        } catch (RuntimeException unwritable) {
            if (!small.isShutdown()) {
                LOG.warn(
                        "the end of the analysis {} cannot be stored yet: {}",
                        job.id().text(),
                        unwritable.toString());
            }
        } finally {
            if (!job.isOver()) {
                enqueue(job);
            }
            var _ = small.schedule(() -> turn(project), pauseMillis, TimeUnit.MILLISECONDS);
        }
    }

    private void attempt(RunningLogAnalysis job) {
        LogAnalysisStore analysisStore = new LogAnalysisStore(store, job.id().project());
        Optional<AnalysisMetadata> analysis = analysisStore.find(job.id());
        try {
            if (analysis.isPresent() && !analysis.get().hasEnded()) {
                analysis = run(job, analysisStore, analysis.get());
            }
        } catch (RuntimeException | OutOfMemoryError failed) {
            if (small.isShutdown()) {
                return;
            }
            String reason = reason(job, failed);
            analysis = analysisStore.change(job.id(), each -> each.ended(AnalysisMetadata.FAILED, reason, null, now()));
        }
        if (analysis.map(AnalysisMetadata::hasEnded).orElse(true)) {
            ended(job.id(), analysis);
        }
    }

    /** Returns the analysis as it is stored afterwards. */
    private Optional<AnalysisMetadata> run(
            RunningLogAnalysis job, LogAnalysisStore analysisStore, AnalysisMetadata analysis) {
        if (analysis.state().attempts() >= ATTEMPTS_MAX) {
            throw new SynapException(ErrorCode.INTERNAL, "it was interrupted " + ATTEMPTS_MAX + " times");
        }
        LogAnalysisAttempt calculation = new LogAnalysisAttempt(store, analysis);
        OptionalLong awaited = calculation.awaitedLines();
        if (awaited.isPresent() && job.keepsWaiting(awaited.getAsLong())) {
            return Optional.of(analysis);
        }
        if (!job.isLarge() && calculation.isLarge()) {
            // Its next turn is on the other thread.
            job.markLarge();
            return Optional.of(analysis);
        }
        var _ = analysisStore.change(job.id(), each -> each.hasEnded() ? each : each.started(now()));
        job.announce(AnalysisMetadata.RUNNING, 0);
        String fingerprint = calculation.fingerprint();
        Optional<LogAnalysisAttempt.Result> result = job.isLarge()
                ? calculations.withinHeap(job.id().project(), HEAP_WAIT, () -> calculation.run(progress(job)))
                : calculation.run(progress(job));
        return analysisStore.change(
                job.id(),
                each -> each.hasEnded() || result.isEmpty()
                        ? each
                        : each.ended(
                                AnalysisMetadata.COMPLETED,
                                "",
                                analysisStore.putResult(each.id(), fingerprint, result.get()),
                                now()));
    }

    private FilteredLogScan.Progress progress(RunningLogAnalysis job) {
        long[] noticeNanos = {System.nanoTime()};
        return share -> {
            int percent = Math.min(99, (int) (share * 100));
            if (percent > job.percent() && System.nanoTime() - noticeNanos[0] > NOTICE_PAUSE_NANOS) {
                noticeNanos[0] = System.nanoTime();
                job.announce(AnalysisMetadata.RUNNING, percent);
            }
            return !job.isOver() && !small.isShutdown();
        };
    }

    private static String reason(RunningLogAnalysis job, Throwable failed) {
        if (failed instanceof SynapException || failed instanceof SynapClientException) {
            return String.valueOf(failed.getMessage());
        }
        LOG.warn("the analysis {} has failed", job.id().text(), failed);
        return "internal error; the reason is in the log of the server";
    }

    private long now() {
        return store.nowMillis();
    }

    /** The analyses stay as they are stored, for the next leader. */
    @Override
    public void close() {
        small.shutdownNow();
        large.shutdownNow();
        count();
    }
}
