package io.synap.logs.store;

import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.metrics.MetricScrapeSink;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/** This process's metrics of log analysis. No label names a project or a source. Thread-safe. */
public final class LogAnalysisCounters implements ExtensionMetrics {
    /** Accepted lines, by protocol. */
    public final Map<String, LongAdder> received = new ConcurrentHashMap<>();

    public final Map<IngestProblem, LongAdder> problems = new EnumMap<>(IngestProblem.class);

    /** Counts the times that a full backlog rejected or delayed a sender. */
    public final LongAdder throttled = new LongAdder();

    /** Lines that the worker has parsed and mined. */
    public final LongAdder processed = new LongAdder();

    public final LongAdder evictedPatterns = new LongAdder();
    /** Analysis requests, by outcome. */
    public final Map<String, LongAdder> analyses = new ConcurrentHashMap<>();
    /** Analyses that are queued or running. */
    public final AtomicLong pendingAnalyses = new AtomicLong();

    public final LongAdder checkpoints = new LongAdder();

    /** Counts the worker's project reloads after an error. */
    public final LongAdder workerErrors = new LongAdder();

    /** The heap of the projects that the worker has loaded. */
    public final AtomicLong memoryBytes = new AtomicLong();

    /** The heap used by running jobs. */
    public final AtomicLong jobHeapBytes = new AtomicLong();

    public final AtomicLong requestHeapBytes = new AtomicLong();

    /**
     * The usage of the server's storage budget, followed by its limit and eviction count. All are 0 in a standalone
     * worker.
     */
    public volatile LongSupplier storedBytes = () -> 0;

    public volatile LongSupplier storedBytesMax = () -> 0;
    public volatile LongSupplier evictions = () -> 0;

    /** The usage of the {@link LogHistoryQuota}, sampled every few seconds. */
    public final AtomicLong historyBytes = new AtomicLong();

    public final AtomicLong historyBytesMax = new AtomicLong();
    public final LongAdder historyEvictions = new LongAdder();

    public final AtomicLong loadedProjects = new AtomicLong();

    /** The compressed input of all projects that is not committed; it is measured every few seconds. */
    public final AtomicLong backlogBytes = new AtomicLong();

    /** The age of the oldest input that is not committed. */
    public final AtomicLong backlogAgeMillis = new AtomicLong();

    /** The number of sources that are listening or reading. */
    public final AtomicLong runningSources = new AtomicLong();

    public final AtomicLong failingSources = new AtomicLong();

    /** Records that were added to the search index. */
    public final LongAdder indexed = new LongAdder();

    /** Counts index losses and corruptions. */
    public final LongAdder indexRebuilds = new LongAdder();

    public final AtomicLong indexBytes = new AtomicLong();

    /** Events of all projects that are not indexed; they are counted every few seconds. */
    public final AtomicLong indexBehindBatches = new AtomicLong();

    /** The longest time that any project has continuously had unindexed records. */
    public final AtomicLong indexBehindSeconds = new AtomicLong();
    /** 1 while the index cannot write. */
    public final AtomicLong indexPaused = new AtomicLong();

    public final AiCounters ai = new AiCounters();

    public LogAnalysisCounters() {
        for (IngestProblem kind : IngestProblem.values()) {
            problems.put(kind, new LongAdder());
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
        problems.computeIfAbsent(problem, kind -> new LongAdder()).add(lines);
    }

    @Override
    public void declare(Timers timers) {
        ai.declare(timers);
    }

    @Override
    public void collect(MetricScrapeSink sink) {
        sink.counter("logs_received_lines_total", "Lines that were accepted, by protocol.", points -> {
            // Emit a zero, so that the metric exists before the first line.
            points.add(0, "protocol", "http");
            received.forEach((protocol, lines) -> points.add(lines, "protocol", protocol));
        });
        sink.counter(
                "logs_problem_lines_total",
                "Lines that were cut, rejected, dropped or not fully analysed, by problem.",
                points -> problems.forEach((problem, lines) -> points.add(lines, "problem", problem.text())));
        sink.counter("logs_analyses_total", "Analyses that have ended, and stored ones that were reused.", points -> {
            for (String outcome : List.of("completed", "failed", "cancelled", "cached")) {
                points.add(analyses.getOrDefault(outcome, new LongAdder()), "outcome", outcome);
            }
        });
        sink.gauge("logs_pending_analyses", "Queued or running analyses.", pendingAnalyses);
        sink.counter("logs_throttled_total", "How often a sender was refused or waited for a full backlog.", throttled);
        sink.counter("logs_processed_lines_total", "Lines that the worker has parsed and mined.", processed);
        sink.counter("logs_evicted_patterns_total", "Patterns that were evicted for lack of memory.", evictedPatterns);
        sink.counter("logs_checkpoints_total", "Checkpoints written by the worker.", checkpoints);
        sink.counter("logs_worker_errors_total", "Project reloads after a worker error.", workerErrors);
        sink.counter("logs_indexed_records_total", "Records that were added to the search index.", indexed);
        sink.counter("logs_index_rebuilds_total", "How often the search index was lost or damaged.", indexRebuilds);
        sink.gauge("logs_index_bytes", "Size of the search index.", indexBytes);
        sink.gauge("logs_index_behind_batches", "Batches of records that are not indexed.", indexBehindBatches);
        sink.gauge("logs_index_behind_seconds", "Search index lag.", indexBehindSeconds);
        sink.gauge("logs_index_paused", "1 while the search index cannot write.", indexPaused);
        sink.gauge("logs_worker_memory_bytes", "Heap of the projects that the worker has loaded.", memoryBytes);
        sink.gauge("logs_worker_projects", "Projects that the worker has loaded.", loadedProjects);
        sink.gauge("logs_backlog_bytes", "Compressed input that is not processed.", backlogBytes);
        sink.gauge(
                "logs_backlog_age_seconds",
                "Age of the oldest input that is not processed.",
                backlogAgeMillis.get() / 1e3);
        sink.gauge("logs_budget_bytes", "Memory of logs, jobs and API monitoring, by type.", points -> {
            points.add(storedBytes.getAsLong(), "type", "stored");
            points.add(storedBytesMax.getAsLong(), "type", "stored_max");
            points.add(heapBytes(), "type", "heap");
        });
        sink.counter(
                "logs_budget_evictions_total",
                "How often the budget removed records before their retention.",
                evictions.getAsLong());
        collectHistory(sink);
        ai.collect(sink);
        sink.gauge("logs_sources", "Log sources, by state (running or failing).", points -> {
            points.add(runningSources, "state", "running");
            points.add(failingSources, "state", "failing");
        });
    }

    private void collectHistory(MetricScrapeSink sink) {
        sink.gauge("logs_history_bytes", "Records and requests of projects with history, and their limit.", points -> {
            points.add(historyBytes, "type", "stored");
            points.add(historyBytesMax, "type", "stored_max");
        });
        sink.counter(
                "logs_history_evictions_total",
                "How often logs.history_bytes_max removed records before their retention.",
                historyEvictions);
    }
}
