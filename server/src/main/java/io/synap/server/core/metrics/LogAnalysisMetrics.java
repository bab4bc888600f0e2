package io.synap.server.core.metrics;

import io.synap.alerting.notification.AlertCounters;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.monitoring.replay.ReplayCounters;
import io.synap.monitoring.request.RequestCounters;
import io.synap.monitoring.window.RollupCounters;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** The metrics of log analysis. No label names a project or a source, because there can be thousands. Thread-safe. */
public final class LogAnalysisMetrics implements MetricSource {
    private final LogAnalysisCounters counters;
    private final AiMetrics ai;
    private final JobMetrics jobs;

    public LogAnalysisMetrics(LogAnalysisCounters counters) {
        this.counters = counters;
        this.ai = new AiMetrics(counters.ai);
        this.jobs = new JobMetrics(counters.jobs);
    }

    /** Only these metrics, for a process that is no server. */
    public String text() {
        MetricFamilies families =
                new MetricFamilies(ExpositionFormat.PROMETHEUS, "synap_", Map.of(), (family, cause) -> {
                    throw new IllegalStateException(family, cause);
                });
        collect(families);
        StringBuilder page = new StringBuilder();
        families.writeTo(page);
        return page.toString();
    }

    @Override
    public void collect(MetricFamilies to) {
        to.counter("logs_received_lines_total", "Lines that were accepted, by protocol.", points -> {
            // So that the metric exists before the first line.
            points.add(0, "protocol", "http");
            counters.received.forEach((protocol, lines) -> points.add(lines, "protocol", protocol));
        });
        to.counter(
                "logs_problem_lines_total",
                "Lines that were cut, rejected, dropped or not fully analysed, by problem.",
                points -> counters.problems.forEach((problem, lines) -> points.add(lines, "problem", problem.text())));
        to.counter("logs_analyses_total", "Analyses that have ended, and stored ones that were reused.", points -> {
            for (String outcome : List.of("completed", "failed", "cancelled", "cached")) {
                points.add(counters.analyses.getOrDefault(outcome, new LongAdder()), "outcome", outcome);
            }
        });
        gauge(to, "pending_analyses", "Analyses that wait or run.", counters.pendingAnalyses);
        count(to, "throttled", "How often a sender was refused or waited for a full backlog.", counters.throttled);
        count(to, "processed_lines", "Lines that the worker has parsed and mined.", counters.processed);
        count(to, "evicted_patterns", "Patterns that were evicted for lack of memory.", counters.evictedPatterns);
        count(to, "checkpoints", "How often the worker has stored its results.", counters.checkpoints);
        count(
                to,
                "worker_errors",
                "How often the worker loaded a project again after an error.",
                counters.workerErrors);
        count(to, "indexed_records", "Records that were added to the search index.", counters.indexed);
        count(to, "index_rebuilds", "How often the search index was lost or damaged.", counters.indexRebuilds);
        gauge(to, "index_bytes", "Size of the search index.", counters.indexBytes);
        gauge(to, "index_behind_batches", "Batches of records that are not indexed.", counters.indexBehindBatches);
        gauge(to, "index_behind_seconds", "For how long the search index is behind.", counters.indexBehindSeconds);
        gauge(to, "index_paused", "1 while the search index cannot write.", counters.indexPaused);
        gauge(to, "worker_memory_bytes", "Heap of the projects that the worker has loaded.", counters.memoryBytes);
        gauge(to, "worker_projects", "Projects that the worker has loaded.", counters.loadedProjects);
        gauge(to, "backlog_bytes", "Compressed input that is not processed.", counters.backlogBytes);
        to.gauge(
                "logs_backlog_age_seconds",
                "Age of the oldest input that is not processed.",
                points -> points.add(counters.backlogAgeMillis.get() / 1e3));
        collectBudget(to);
        collectAlerts(to);
        collectRequests(to);
        collectWindows(to);
        collectReplays(to);
        ai.collect(to);
        jobs.collect(to);
        to.gauge("logs_sources", "Sources that listen or read, and those that cannot, by state.", points -> {
            points.add(counters.runningSources, "state", "running");
            points.add(counters.failingSources, "state", "failing");
        });
    }

    private void collectBudget(MetricFamilies to) {
        to.gauge("logs_budget_bytes", "Memory of logs, jobs and API monitoring, by type.", points -> {
            points.add(counters.storedBytes.getAsLong(), "type", "stored");
            points.add(counters.storedBytesMax.getAsLong(), "type", "stored_max");
            points.add(counters.heapBytes(), "type", "heap");
        });
        to.counter(
                "logs_budget_evictions_total",
                "How often the budget removed records before their retention.",
                points -> points.add(counters.evictions.getAsLong()));
    }

    private void collectReplays(MetricFamilies to) {
        ReplayCounters replay = counters.replay;
        to.counter("replay_captures_total", "Captures that services have offered, by result.", points -> {
            points.add(replay.captures.stored, "result", "stored");
            points.add(replay.captures.skipped, "result", "skipped");
            points.add(replay.captures.dropped, "result", "dropped");
            points.add(replay.captures.failed, "result", "failed");
        });
        to.counter("replay_requests_total", "Replays of snapshots, by result.", points -> {
            points.add(replay.same, "result", "same");
            points.add(replay.different, "result", "different");
            points.add(replay.refused, "result", "refused");
            points.add(replay.failed, "result", "failed");
        });
    }

    private void collectWindows(MetricFamilies to) {
        RollupCounters windows = counters.windows;
        to.counter(
                "monitor_window_records_total",
                "Records of requests that were read for windows, by result.",
                points -> {
                    points.add(windows.folded, "result", "folded");
                    points.add(windows.late, "result", "late");
                    points.add(windows.future, "result", "future");
                });
        to.counter(
                "monitor_window_lost_batches_total",
                "Batches of records that were removed before they were folded.",
                points -> points.add(windows.lostBatches.sum()));
        to.counter(
                "monitor_window_errors_total",
                "Attempts to fold records that have failed.",
                points -> points.add(windows.errors.sum()));
    }

    private void collectRequests(MetricFamilies to) {
        RequestCounters requests = counters.requests;
        to.counter(
                "monitor_received_records_total",
                "Records of requests that were stored, by protocol.",
                points -> requests.received.forEach((protocol, records) -> points.add(records, "protocol", protocol)));
        to.counter(
                "monitor_rejected_records_total",
                "Records of requests that were invalid.",
                points -> points.add(requests.rejected.sum()));
        to.counter(
                "monitor_dropped_records_total",
                "Requests to monitor.paths that have no record, by reason.",
                points -> {
                    points.add(requests.overflowed, "reason", "overflow");
                    points.add(requests.notWritable, "reason", "not_writable");
                    points.add(requests.failed, "reason", "failed");
                });
    }

    private void collectAlerts(MetricFamilies to) {
        AlertCounters alerts = counters.alerts;
        to.counter("logs_alert_evaluations_total", "Evaluations of alert rules, by result.", points -> {
            points.add(alerts.evaluations, "result", "ok");
            points.add(alerts.failedEvaluations, "result", "failed");
        });
        to.counter("logs_notifications_total", "Attempts to deliver a notification, by result.", points -> {
            points.add(alerts.delivered, "result", "delivered");
            points.add(alerts.failedDeliveries, "result", "failed");
        });
        gauge(to, "notifications_waiting", "Notifications in the queues of channels.", alerts.waiting);
        gauge(to, "notification_dead_letters", "Notifications that channels have given up.", alerts.deadLetters);
    }

    private static void count(MetricFamilies to, String name, String help, LongAdder value) {
        to.counter("logs_" + name + "_total", help, points -> points.add(value.sum()));
    }

    private static void gauge(MetricFamilies to, String name, String help, AtomicLong value) {
        to.gauge("logs_" + name, help, points -> points.add(value.get()));
    }
}
