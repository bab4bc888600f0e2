package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.SignalSeries.Bucket;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The records of a sample of whole traces. A hash of the trace id decides which traces are kept, so the sample does not
 * depend on the order of the files. Takes at most 8 MB. Confined to one thread.
 */
final class TraceSample {
    private static final int STEPS_MAX = 50_000;
    private static final int STEPS_PER_TRACE_MAX = 1000;
    private static final long HASH_MULTIPLIER = 0x9E3779B97F4A7C15L;

    /** One record of a trace. */
    record Step(ServiceSignals.Service service, SignalSeries series, long millis, String batch, int index) {
        Bucket toBucket() {
            Bucket bucket = new Bucket();
            bucket.records.add(1, millis, millis, batch, index);
            return bucket;
        }
    }

    private final Map<Long, List<Step>> stepsByHash = new HashMap<>();
    private long hashMax = Long.MAX_VALUE;
    private int steps;

    void add(Found record, ServiceSignals.Service service, SignalSeries series) {
        String id = record.entry().traceId();
        long hash = 0;
        for (int i = 0; i < id.length(); i++) {
            hash = ((hash ^ id.charAt(i)) * HASH_MULTIPLIER) >>> 1;
        }
        if (id.isEmpty() || hash > hashMax) {
            return;
        }
        List<Step> trace = stepsByHash.computeIfAbsent(hash, _ -> new ArrayList<>(2));
        if (trace.size() < STEPS_PER_TRACE_MAX) {
            trace.add(new Step(service, series, record.timeMillis(), record.batch(), record.index()));
            steps++;
        }
        while (steps > STEPS_MAX) {
            hashMax /= 2;
            stepsByHash.keySet().removeIf(kept -> kept > hashMax);
            steps = stepsByHash.values().stream().mapToInt(List::size).sum();
        }
    }

    /** Copies the steps in a time range, with the services and series of a slice of the signals. */
    void copyTo(ServiceSignals slice, long fromMillis, long toMillis) {
        stepsByHash.forEach((hash, trace) -> {
            for (Step step : trace) {
                ServiceSignals.Service service = slice.services.get(step.service.name);
                SignalSeries series = service == null ? null : service.series.get(step.series.key);
                if (service != null && series != null && step.millis >= fromMillis && step.millis < toMillis) {
                    slice.traces
                            .stepsByHash
                            .computeIfAbsent(hash, _ -> new ArrayList<>())
                            .add(new Step(service, series, step.millis, step.batch, step.index));
                }
            }
        });
    }

    /** Returns the steps of each trace in time order. */
    Collection<List<Step>> traces() {
        stepsByHash.values().forEach(trace -> trace.sort(Comparator.comparingLong(Step::millis)));
        return stepsByHash.values();
    }
}
