package io.synap.server.core.quota;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A bounded table of token buckets. Guarded by its owner's lock.
 *
 * <p>A full bucket is equivalent to a fresh one, so it can be evicted. Each lookup checks a few of the oldest entries,
 * so no background task is needed.
 */
final class LimiterTable<K, V> {
    private static final int EVICTION_CHECKS_PER_LOOKUP = 4;

    private final int sizeMax;
    private final Function<K, V> create;
    private final Predicate<V> isFull;
    private final Consumer<V> onEvict;
    /** Ordered by last lookup or eviction check. */
    private final LinkedHashMap<K, V> entries = new LinkedHashMap<>();

    LimiterTable(int sizeMax, Function<K, V> create, Predicate<V> isFull, Consumer<V> onEvict) {
        this.sizeMax = sizeMax;
        this.create = create;
        this.isFull = isFull;
        this.onEvict = onEvict;
    }

    V getOrCreate(K key) {
        V existing = entries.remove(key);
        for (int i = 0; i < EVICTION_CHECKS_PER_LOOKUP && !entries.isEmpty(); i++) {
            Map.Entry<K, V> eldest = entries.pollFirstEntry();
            if (isFull.test(eldest.getValue()) || entries.size() >= sizeMax - 1) {
                onEvict.accept(eldest.getValue());
            } else {
                entries.putLast(eldest.getKey(), eldest.getValue());
            }
        }
        V value = existing == null ? create.apply(key) : existing;
        entries.putLast(key, value);
        return value;
    }

    int size() {
        return entries.size();
    }
}
