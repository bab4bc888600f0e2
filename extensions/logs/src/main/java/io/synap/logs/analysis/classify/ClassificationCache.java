package io.synap.logs.analysis.classify;

import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Supplier;

/**
 * A lock-free, 2 MB open-addressing cache of classifications without evidence. Each entry is a long that packs the
 * key's upper bits and the classification. Keys hash all classifier inputs, so entries need no invalidation and are
 * simply overwritten. Thread-safe.
 */
final class ClassificationCache {
    private static final int SLOTS = 1 << 18;
    /** The linear probing limit. */
    private static final int PROBES_MAX = 8;

    private static final int ENUM_BITS = 3;
    private static final int ENUM_MASK = (1 << ENUM_BITS) - 1;
    /** The category, the severity, the confidence in percent, and a bit that marks the slot as used. */
    private static final int VALUE_BITS = 14;

    private static final long USED = 1L << (VALUE_BITS - 1);
    private static final List<LogErrorCategory> CATEGORIES = List.of(LogErrorCategory.values());
    private static final List<LogErrorSeverity> SEVERITIES = List.of(LogErrorSeverity.values());

    private final AtomicLongArray slots = new AtomicLongArray(SLOTS);

    /** Mixes a string into a 64-bit hash. */
    static long hash(long seed, String text) {
        long hash = seed ^ text.length();
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * 0x9e3779b97f4a7c15L;
            hash ^= hash >>> 32;
        }
        return hash;
    }

    PatternClassification get(long key, Supplier<PatternClassification> classifier) {
        int first = (int) key & (SLOTS - 1);
        // If all probed slots are occupied, other bits of the key select the one to evict.
        int insertSlot = (first + (int) (key >>> 32 & (PROBES_MAX - 1))) % SLOTS;
        for (int i = 0; i < PROBES_MAX; i++) {
            int slot = (first + i) % SLOTS;
            long entry = slots.get(slot);
            if (entry == 0) {
                insertSlot = slot;
                break;
            }
            if (entry >>> VALUE_BITS == key >>> VALUE_BITS) {
                return unpack(entry);
            }
        }
        long entry = key >>> VALUE_BITS << VALUE_BITS | USED | pack(classifier.get());
        slots.set(insertSlot, entry);
        return unpack(entry);
    }

    private static long pack(PatternClassification classification) {
        return Math.round(classification.confidence() * 100) << (2 * ENUM_BITS)
                | (long) SEVERITIES.indexOf(classification.severity()) << ENUM_BITS
                | CATEGORIES.indexOf(classification.category());
    }

    private static PatternClassification unpack(long entry) {
        int value = (int) (entry & (USED - 1));
        return new PatternClassification(
                CATEGORIES.get(value & ENUM_MASK),
                SEVERITIES.get(value >> ENUM_BITS & ENUM_MASK),
                (value >> (2 * ENUM_BITS)) / 100.0,
                List.of());
    }
}
