package io.synap.jobs;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ObjLongConsumer;

/** What jobs have done while this server could write, for the metrics. Thread-safe. */
public final class JobCounters {
    /** By type and status. */
    public final Map<String, Map<String, LongAdder>> processed = new ConcurrentHashMap<>();
    /** By type. */
    public final Map<String, Long> waiting = new ConcurrentHashMap<>();
    /** Gets the type and the milliseconds of the last attempt of each job. */
    public volatile ObjLongConsumer<String> durations = (_, _) -> {};

    /** @param millis negative if the job has never started */
    public void ended(String type, String status, long millis) {
        processed
                .computeIfAbsent(type, _ -> new ConcurrentHashMap<>())
                .computeIfAbsent(status, _ -> new LongAdder())
                .increment();
        if (millis >= 0) {
            durations.accept(type, millis);
        }
    }

    public void forget(String type) {
        processed.remove(type);
        waiting.remove(type);
    }
}
