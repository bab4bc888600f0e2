package io.synap.logs.query.semantic;

import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A bounded cache of pattern embeddings, by project and text. Thread-safe.
 *
 * <p>Whole projects are evicted in LRU order, but a project never evicts its own vectors: each search scans all its
 * patterns, so that would thrash the cache.
 */
final class EmbeddingCache {
    private static final class Entry {
        final byte[] vector;
        long lastRound;

        Entry(byte[] vector, long lastRound) {
            this.vector = vector;
            this.lastRound = lastRound;
        }

        long bytes() {
            return (long) ENTRY_BYTES + vector.length;
        }
    }

    /** The estimated heap size of an entry, its key, its table slot and its array header. */
    private static final int ENTRY_BYTES = 88;

    private final long bytesMax;
    private final Map<String, Map<Long, Entry>> projects = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;
    private long round;

    EmbeddingCache(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** FNV-1a with a final mix that improves the high bits. */
    static long hash(String text) {
        long hash = 0xcbf29ce484222325L;
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * 0x100000001b3L;
        }
        return (hash ^ hash >>> 32) * 0x9e3779b97f4a7c15L;
    }

    /** Starts a scan of a project's patterns, and returns its round number for {@link #keepUsedSince}. */
    synchronized long nextRound() {
        return ++round;
    }

    synchronized byte @Nullable [] get(String project, String text) {
        Entry entry = projects.getOrDefault(project, Map.of()).get(hash(text));
        if (entry == null) {
            return null;
        }
        entry.lastRound = round;
        return entry.vector;
    }

    /** Caches a vector. Returns false if the project's own vectors already fill the cache. */
    synchronized boolean put(String project, String text, byte[] vector) {
        Entry entry = new Entry(vector, round);
        for (Iterator<Map.Entry<String, Map<Long, Entry>>> oldest =
                        projects.entrySet().iterator();
                bytes + entry.bytes() > bytesMax && oldest.hasNext(); ) {
            Map.Entry<String, Map<Long, Entry>> other = oldest.next();
            if (!other.getKey().equals(project)) {
                bytes -= bytesOf(other.getValue());
                oldest.remove();
            }
        }
        if (bytes + entry.bytes() > bytesMax) {
            return false;
        }
        if (projects.computeIfAbsent(project, key -> new HashMap<>()).putIfAbsent(hash(text), entry) == null) {
            bytes += entry.bytes();
        }
        return true;
    }

    /** Drops the vectors of patterns that have changed or no longer exist. */
    synchronized void keepUsedSince(String project, long firstRound) {
        projects.computeIfPresent(project, (key, entries) -> {
            bytes -= bytesOf(entries);
            entries.values().removeIf(entry -> entry.lastRound < firstRound);
            bytes += bytesOf(entries);
            return entries.isEmpty() ? null : entries;
        });
    }

    private static long bytesOf(Map<Long, Entry> entries) {
        return entries.values().stream().mapToLong(Entry::bytes).sum();
    }
}
