package io.synap.server.data.feed;

import io.netty.util.collection.LongObjectHashMap;
import io.synap.protocol.memory.RawMemory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;

/**
 * The readers at the end of the log, found by the literal prefixes of their patterns. So a change costs nothing for the
 * watchers of other keys. Confined to the feed's thread.
 */
final class ChangeFeedReaderIndex {
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final List<ChangeFeedReader> all = new ArrayList<>();

    /** By the hash of a prefix. Equal hashes only add candidates. */
    private final LongObjectHashMap<List<ChangeFeedReader>> byPrefix = new LongObjectHashMap<>();

    private final List<ChangeFeedReader> found = new ArrayList<>();
    private long searches;

    /** No prefix is longer. */
    private int longest;

    List<ChangeFeedReader> all() {
        return Collections.unmodifiableList(all);
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    void add(ChangeFeedReader reader) {
        all.add(reader);
        for (byte[] prefix : reader.filter().prefixes()) {
            byPrefix.computeIfAbsent(hash(prefix), _ -> new ArrayList<>(1)).add(reader);
            longest = Math.max(longest, prefix.length);
        }
    }

    /** Calls the predicate once for each reader. */
    void removeIf(Predicate<ChangeFeedReader> leaves) {
        all.removeIf(reader -> {
            boolean left = leaves.test(reader);
            if (left) {
                reader.filter().prefixes().forEach(prefix -> forget(hash(prefix), reader));
            }
            return left;
        });
    }

    private void forget(long hash, ChangeFeedReader reader) {
        List<ChangeFeedReader> same = byPrefix.get(hash);
        same.remove(reader);
        if (same.isEmpty()) {
            byPrefix.remove(hash);
        }
    }

    /** The readers whose patterns can match a name, each once. Valid until the next call. */
    List<ChangeFeedReader> candidates(long name, int length) {
        found.clear();
        searches++;
        long hash = 0;
        addFound(hash);
        for (int i = 0; i < Math.min(length, longest); i++) {
            hash = next(hash, RawMemory.getByte(name + i));
            addFound(hash);
        }
        return found;
    }

    private void addFound(long hash) {
        List<ChangeFeedReader> same = byPrefix.get(hash);
        for (int i = 0; same != null && i < same.size(); i++) {
            if (same.get(i).isFirstFoundBy(searches)) {
                found.add(same.get(i));
            }
        }
    }

    private static long hash(byte[] prefix) {
        long hash = 0;
        for (byte each : prefix) {
            hash = next(hash, each);
        }
        return hash;
    }

    private static long next(long hash, byte letter) {
        return Long.rotateLeft((hash + Byte.toUnsignedInt(letter) + 1) * MULTIPLIER, Integer.SIZE);
    }
}
