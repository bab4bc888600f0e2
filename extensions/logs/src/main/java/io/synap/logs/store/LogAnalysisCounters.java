package io.synap.logs.store;

import io.synap.alerting.notification.AlertCounters;
import io.synap.jobs.JobCounters;
import io.synap.monitoring.replay.ReplayCounters;
import io.synap.monitoring.request.RequestCounters;
import io.synap.monitoring.window.RollupCounters;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/** What log analysis has done in this process, for the metrics. Thread-safe. */
public final class LogAnalysisCounters {
    /** Accepted lines, by protocol. */
    public final Map<String, LongAdder> received = new ConcurrentHashMap<>();

    public final Map<IngestProblem, LongAdder> problems = new EnumMap<>(IngestProblem.class);

    /** How often a sender was refused or had to wait, because the backlog was full. */
    public final LongAdder throttled = new LongAdder();

    /** Lines that the worker has parsed and mined. */
    public final LongAdder processed = new LongAdder();

    public final LongAdder evictedPatterns = new LongAdder();
    /** Requests for analyses, by how they have ended. */
    public final Map<String, LongAdder> analyses = new ConcurrentHashMap<>();
    /** Those that wait or run. */
    public final AtomicLong pendingAnalyses = new AtomicLong();

    public final LongAdder checkpoints = new LongAdder();

    /** How often the worker had to load a project again after an error. */
    public final LongAdder workerErrors = new LongAdder();

    /** The heap of the projects that the worker has loaded. */
    public final AtomicLong memoryBytes = new AtomicLong();

    /** The heap of the jobs that the server executes, and that of requests. */
    public final AtomicLong jobHeapBytes = new AtomicLong();

    public final AtomicLong requestHeapBytes = new AtomicLong();

    /** Of the server's budget for stored data; 0 in a separate worker. */
    public volatile LongSupplier storedBytes = () -> 0;

    public volatile LongSupplier storedBytesMax = () -> 0;
    public volatile LongSupplier evictions = () -> 0;

    public final AtomicLong loadedProjects = new AtomicLong();

    /** The compressed input of all projects that is not committed; it is measured every few seconds. */
    public final AtomicLong backlogBytes = new AtomicLong();

    /** The age of the oldest input that is not committed. */
    public final AtomicLong backlogAgeMillis = new AtomicLong();

    /** Sources that listen or read, and those that cannot. */
    public final AtomicLong runningSources = new AtomicLong();

    public final AtomicLong failingSources = new AtomicLong();

    /** Records that were added to the search index. */
    public final LongAdder indexed = new LongAdder();

    /** How often the index was lost or damaged. */
    public final LongAdder indexRebuilds = new LongAdder();

    public final AtomicLong indexBytes = new AtomicLong();

    /** Events of all projects that are not indexed; they are counted every few seconds. */
    public final AtomicLong indexBehindBatches = new AtomicLong();

    /** For how long the index has not reached the last record of a project. */
    public final AtomicLong indexBehindSeconds = new AtomicLong();
    /** 1 while the index cannot write. */
    public final AtomicLong indexPaused = new AtomicLong();

    public final AlertCounters alerts = new AlertCounters();
    public final RollupCounters windows = new RollupCounters();
    public final JobCounters jobs = new JobCounters();
    public final AiCounters ai = new AiCounters();
    public final RequestCounters requests = new RequestCounters();
    public final ReplayCounters replay = new ReplayCounters();

    public LogAnalysisCounters() {
        for (IngestProblem each : IngestProblem.values()) {
            problems.put(each, new LongAdder());
        }
    }

    /** The usage of the heap budget. */
    public long heapBytes() {
        return memoryBytes.get() + jobHeapBytes.get() + requestHeapBytes.get();
    }

    public void received(String protocol, long lines) {
        received.computeIfAbsent(protocol, name -> new LongAdder()).add(lines);
    }

    public void analysisEnded(String outcome) {
        analyses.computeIfAbsent(outcome, _ -> new LongAdder()).increment();
    }

    public void problem(IngestProblem problem, long lines) {
        problems.computeIfAbsent(problem, each -> new LongAdder()).add(lines);
    }
}
