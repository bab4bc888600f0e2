package io.synap.server.data.feed;

import io.netty.util.collection.LongObjectHashMap;
import io.synap.protocol.memory.RawMemory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;

/**
 * Indexes the live readers by the literal prefixes of their patterns, so that a change costs nothing for the watchers
 * of other keys. Confined to one thread.
 */
final class ChangeFeedReaderIndex<R extends ChangeFeedReaderIndex.Entry> {
    /** A reader that can be in one index. */
    abstract static class Entry {
        private final ChangeFeedFilter filter;
        private long lastSearchId;

        Entry(ChangeFeedFilter filter) {
            this.filter = filter;
        }

        final ChangeFeedFilter filter() {
            return filter;
        }

        /**
         * Marks the reader as found by an index search. Returns false if that search has already found it through another
         * pattern.
         */
        final boolean markVisited(long searchId) {
            boolean first = lastSearchId != searchId;
            lastSearchId = searchId;
            return first;
        }
    }

    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final List<R> all = new ArrayList<>();

    /** The readers by the hash of a prefix. A collision only adds candidates. */
    private final LongObjectHashMap<List<R>> byPrefix = new LongObjectHashMap<>();

    private final List<R> candidateBuffer = new ArrayList<>();
    private long searchId;

    /** An upper bound for the length of the indexed prefixes. */
    private int prefixBytesMax;

    List<R> all() {
        return Collections.unmodifiableList(all);
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    void add(R reader) {
        all.add(reader);
        for (byte[] prefix : reader.filter().prefixes()) {
            byPrefix.computeIfAbsent(hash(prefix), _ -> new ArrayList<>(1)).add(reader);
            prefixBytesMax = Math.max(prefixBytesMax, prefix.length);
        }
    }

    /** Calls the predicate once for each reader. */
    void removeIf(Predicate<R> predicate) {
        all.removeIf(reader -> {
            boolean isRemoved = predicate.test(reader);
            if (isRemoved) {
                reader.filter().prefixes().forEach(prefix -> removeFromBucket(hash(prefix), reader));
            }
            return isRemoved;
        });
    }

    private void removeFromBucket(long hash, R reader) {
        List<R> bucket = byPrefix.get(hash);
        bucket.remove(reader);
        if (bucket.isEmpty()) {
            byPrefix.remove(hash);
        }
    }

    /** The readers whose patterns can match a name, each once. Valid until the next call. */
    List<R> candidates(long nameAddress, int length) {
        candidateBuffer.clear();
        searchId++;
        // Look up every prefix of the name, starting with the empty one.
        long hash = 0;
        collectBucket(hash);
        for (int i = 0; i < Math.min(length, prefixBytesMax); i++) {
            hash = extendHash(hash, RawMemory.getByte(nameAddress + i));
            collectBucket(hash);
        }
        return candidateBuffer;
    }

    private void collectBucket(long hash) {
        List<R> bucket = byPrefix.get(hash);
        for (int i = 0; bucket != null && i < bucket.size(); i++) {
            if (bucket.get(i).markVisited(searchId)) {
                candidateBuffer.add(bucket.get(i));
            }
        }
    }

    private static long hash(byte[] prefix) {
        long hash = 0;
        for (byte octet : prefix) {
            hash = extendHash(hash, octet);
        }
        return hash;
    }

    private static long extendHash(long hash, byte octet) {
        return Long.rotateLeft((hash + Byte.toUnsignedInt(octet) + 1) * MULTIPLIER, Integer.SIZE);
    }
}
