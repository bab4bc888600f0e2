package io.synap.server.data.collection.json;

import io.synap.protocol.table.RespCommandMapping;
import io.synap.protocol.table.RespCommandMappings;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Execution counts of the named collection commands since the start. Thread-safe. */
public final class CollectionCommandCounters {
    private final Map<String, LongAdder> counts = new ConcurrentHashMap<>();

    void count(RespCommandMapping mapping) {
        counts.computeIfAbsent(mapping.name(), _ -> new LongAdder()).increment();
    }

    /** The counts of the commands whose names have a prefix, under names such as {@code hset_count}. */
    Map<String, Long> withPrefix(String prefix) {
        Map<String, Long> result = new TreeMap<>();
        for (RespCommandMapping mapping : RespCommandMappings.ALL) {
            if (mapping.name().startsWith(prefix)) {
                LongAdder count = counts.get(mapping.name());
                String name = mapping.redisName().toLowerCase(Locale.ROOT).replace("_ro", "") + "_count";
                result.merge(name, count == null ? 0 : count.sum(), Long::sum);
            }
        }
        return result;
    }
}
