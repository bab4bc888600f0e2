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
 * Runs analyses while this server accepts writes. Projects are scheduled round-robin and use at most one thread each;
 * an analysis that waits for input uses none. Large analyses run one at a time on a separate thread, which bounds the
 * heap and keeps them from delaying small ones. Idle threads exit. Thread-safe.
 */
final class LogAnalysisRunner implements AutoCloseable {
    /**
     * The compacted room with a recovery marker for each unfinished analysis. The key is its id, and the value is the
     * completion recipient.
     */
    static final String RECOVERY_MARKER_ROOM = ReservedNames.PREFIX + "analysis-queue";

    private static final Logger LOG = LoggerFactory.getLogger(LogAnalysisRunner.class);
    private static final int PROJECT_JOBS_MAX = 100;
    private static final int JOBS_MAX = 1000;
    private static final int ATTEMPTS_MAX = 3;
    private static final Duration HEAP_WAIT = Duration.ofMinutes(10);
    private static final long INPUT_POLL_MILLIS = 25;
    private static final long RETRY_DELAY_MILLIS = 1000;
    private static final long PROGRESS_INTERVAL_NANOS = Duration.ofMillis(100).toNanos();

    private final LogProjectStore store;
    private final CompletionNotifier notifier;
    private final LogScanExecutor scanExecutor;
    private final CompactedTable recoveryMarkers;
    private final ScheduledThreadPoolExecutor mainExecutor = newExecutor("synap-logs-analysis");
    private final ScheduledThreadPoolExecutor largeExecutor = newExecutor("synap-logs-large-analysis");

    private final Map<String, RunningLogAnalysis> jobs = new ConcurrentHashMap<>();
    /**
     * The queued jobs by project. A project has an entry while a task for it is scheduled or running. Guarded by this.
     */
    private final Map<String, ArrayDeque<RunningLogAnalysis>> projectQueues = new HashMap<>();

    /** Resumes the analyses that a previous leader left unfinished. */
    LogAnalysisRunner(LogProjectStore store, CompletionNotifier notifier, LogScanExecutor scanExecutor) {
        this.scanExecutor = scanExecutor;
        this.notifier = notifier;
        this.store = store;
        recoveryMarkers = new CompactedTable(store.client(), RECOVERY_MARKER_ROOM);
        mainExecutor.execute(this::requeueUnfinishedJobs);
    }

    private static ScheduledThreadPoolExecutor newExecutor(String name) {
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().name(name).daemon().factory(), new ThreadPoolExecutor.DiscardPolicy());
        executor.setKeepAliveTime(1, TimeUnit.SECONDS);
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }

    private void requeueUnfinishedJobs() {
        try {
            recoveryMarkers.scan().forEach(marker -> {
                CompletionNotifier.Recipient recipient = marker.data()
                        .filter(data -> data.length > 0)
                        .map(data -> SnakeCaseJson.read(data, CompletionNotifier.Recipient.class))
                        .orElse(CompletionNotifier.Recipient.NOBODY);
                RunningLogAnalysis job = new RunningLogAnalysis(
                        AnalysisId.parse(marker.key().orElse("")), recipient, store.client(), marker.offset());
                if (jobs.putIfAbsent(job.id().text(), job) == null) {
                    enqueue(job);
                }
            });
        } catch (RuntimeException e) {
            if (!mainExecutor.isShutdown()) {
                LOG.warn("the analysis queue cannot be read; the next attempt is in a second: {}", e.toString());
                var _ = mainExecutor.schedule(this::requeueUnfinishedJobs, RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS);
            }
        }
    }

    /**
     * Stores and enqueues an analysis, blocking until it is durable.
     *
     * @throws SynapException TOO_MANY_REQUESTS
     */
    RunningLogAnalysis persistAndEnqueue(AnalysisMetadata analysis, CompletionNotifier.Recipient recipient) {
        // The marker offset is -1 until the recovery marker is written.
        RunningLogAnalysis job = new RunningLogAnalysis(AnalysisId.parse(analysis.id()), recipient, store.client(), -1);
        recoveryMarkers.create();
        new RoomHandle(store.client(), AnalysisStatusEvent.ROOM).getOrCreate(AnalysisStatusEvent.ROOM_SETTINGS);
        registerWithinJobLimits(job);
        try {
            job.writeMarker();
            job.publishProgress(AnalysisMetadata.QUEUED, 0);
            new LogAnalysisStore(store, job.id().project()).putDurably(analysis);
        } finally {
            // Enqueue even after a failure, because the write may have succeeded. The job checks that when it runs.
            enqueue(job);
        }
        return job;
    }

    private synchronized void registerWithinJobLimits(RunningLogAnalysis job) {
        String project = job.id().project();
        long projectJobs = jobs.values().stream()
                .filter(other -> other.id().project().equals(project))
                .count();
        if (projectJobs >= PROJECT_JOBS_MAX || jobs.size() >= JOBS_MAX) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_REQUESTS,
                    "at most " + PROJECT_JOBS_MAX + " analyses of a project and " + JOBS_MAX
                            + " of a server wait or run; retry later");
        }
        jobs.put(job.id().text(), job);
    }

    int progressPercent(String id) {
        RunningLogAnalysis job = jobs.get(id);
        return job == null ? 0 : job.percent();
    }

    private synchronized void updatePendingGauge() {
        store.counters().pendingAnalyses.set(mainExecutor.isShutdown() ? 0 : jobs.size());
    }

    /** Publishes an already stored terminal status and stops the calculation. */
    void finishJob(AnalysisId id, Optional<AnalysisMetadata> analysis) {
        RunningLogAnalysis job = jobs.get(id.text());
        if (job != null) {
            job.end(analysis, notifier);
            if (jobs.remove(id.text(), job)) {
                updatePendingGauge();
                store.counters()
                        .analysisEnded(analysis.map(AnalysisMetadata::status).orElse(AnalysisMetadata.CANCELLED));
            }
        }
    }

    private synchronized void enqueue(RunningLogAnalysis job) {
        String project = job.id().project();
        if (!projectQueues.containsKey(project)) {
            mainExecutor.execute(() -> runNext(project));
        }
        ArrayDeque<RunningLogAnalysis> projectQueue = projectQueues.computeIfAbsent(project, _ -> new ArrayDeque<>());
        projectQueue.removeIf(RunningLogAnalysis::hasEnded);
        projectQueue.add(job);
        updatePendingGauge();
    }

    /** Returns the project's next job. If there is none, removes its queue and returns null. */
    private synchronized @Nullable RunningLogAnalysis pollJobOrRemoveQueue(String project) {
        RunningLogAnalysis job =
                Objects.requireNonNull(projectQueues.get(project)).poll();
        if (job == null) {
            projectQueues.remove(project);
        }
        return job;
    }

    private void runNext(String project) {
        RunningLogAnalysis job = pollJobOrRemoveQueue(project);
        if (job != null) {
            if (job.isLarge()) {
                largeExecutor.execute(() -> runJobAndScheduleNext(job));
            } else {
                runJobAndScheduleNext(job);
            }
        }
    }

    /** Tries the job once, requeues it if it has not ended, and schedules the project's next job. */
    private void runJobAndScheduleNext(RunningLogAnalysis job) {
        String project = job.id().project();
        long pauseMillis = RETRY_DELAY_MILLIS;
        try {
            runAndRecordOutcome(job);
            pauseMillis = job.hasEnded() ? 0 : INPUT_POLL_MILLIS;
        } catch (RuntimeException e) {
            if (!mainExecutor.isShutdown()) {
                LOG.warn(
                        "the end of the analysis {} cannot be stored yet: {}",
                        job.id().text(),
                        e.toString());
            }
        } finally {
            if (!job.hasEnded()) {
                enqueue(job);
            }
            var _ = mainExecutor.schedule(() -> runNext(project), pauseMillis, TimeUnit.MILLISECONDS);
        }
    }

    private void runAndRecordOutcome(RunningLogAnalysis job) {
        LogAnalysisStore analysisStore = new LogAnalysisStore(store, job.id().project());
        Optional<AnalysisMetadata> analysis = analysisStore.find(job.id());
        try {
            if (analysis.isPresent() && !analysis.get().hasEnded()) {
                analysis = runIfReady(job, analysisStore, analysis.get());
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            if (mainExecutor.isShutdown()) {
                return;
            }
            String reason = describeAndLogIfUnexpected(job, e);
            analysis = analysisStore.updateAtomically(
                    job.id(), current -> current.ended(AnalysisMetadata.FAILED, reason, null, now()));
        }
        if (analysis.map(AnalysisMetadata::hasEnded).orElse(true)) {
            finishJob(job.id(), analysis);
        }
    }

    /** Runs the analysis if it is ready, and returns its stored metadata afterwards. */
    private Optional<AnalysisMetadata> runIfReady(
            RunningLogAnalysis job, LogAnalysisStore analysisStore, AnalysisMetadata analysis) {
        if (analysis.state().attempts() >= ATTEMPTS_MAX) {
            throw new SynapException(ErrorCode.INTERNAL, "it was interrupted " + ATTEMPTS_MAX + " times");
        }
        LogAnalysisAttempt analysisAttempt = new LogAnalysisAttempt(store, analysis);
        OptionalLong inputProgress = analysisAttempt.pendingInputProgress();
        // Some of the input is not ingested yet. The job is polled again later.
        if (inputProgress.isPresent() && job.shouldKeepWaiting(inputProgress.getAsLong())) {
            return Optional.of(analysis);
        }
        if (!job.isLarge() && analysisAttempt.isLarge()) {
            // The job is rescheduled on the executor for large analyses.
            job.markLarge();
            return Optional.of(analysis);
        }
        var _ = analysisStore.updateAtomically(
                job.id(), current -> current.hasEnded() ? current : current.started(now()));
        job.publishProgress(AnalysisMetadata.RUNNING, 0);
        String fingerprint = analysisAttempt.fingerprint();
        Optional<LogAnalysisAttempt.Result> result = job.isLarge()
                ? scanExecutor.runWithinHeapLimit(
                        job.id().project(), HEAP_WAIT, () -> analysisAttempt.run(newProgressReporter(job)))
                : analysisAttempt.run(newProgressReporter(job));
        return analysisStore.updateAtomically(
                job.id(),
                current -> current.hasEnded() || result.isEmpty()
                        ? current
                        : current.ended(
                                AnalysisMetadata.COMPLETED,
                                "",
                                analysisStore.putResult(
                                        current.id(), fingerprint, result.get(), analysisAttempt.filesRead()),
                                now()));
    }

    private FilteredLogScan.Progress newProgressReporter(RunningLogAnalysis job) {
        long[] lastProgressNanos = {System.nanoTime()};
        return share -> {
            int percent = Math.min(99, (int) (share * 100));
            if (percent > job.percent() && System.nanoTime() - lastProgressNanos[0] > PROGRESS_INTERVAL_NANOS) {
                lastProgressNanos[0] = System.nanoTime();
                job.publishProgress(AnalysisMetadata.RUNNING, percent);
            }
            return !job.hasEnded() && !mainExecutor.isShutdown();
        };
    }

    private static String describeAndLogIfUnexpected(RunningLogAnalysis job, Throwable failure) {
        if (failure instanceof SynapException || failure instanceof SynapClientException) {
            return String.valueOf(failure.getMessage());
        }
        LOG.warn("the analysis {} has failed", job.id().text(), failure);
        return "internal error; the reason is in the log of the server";
    }

    private long now() {
        return store.nowMillis();
    }

    /** Stops the executors. Unfinished analyses stay stored for the next leader to resume. */
    @Override
    public void close() {
        mainExecutor.shutdownNow();
        largeExecutor.shutdownNow();
        updatePendingGauge();
    }
}
