package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.queue.Queue;
import io.synap.engine.stream.ShardHistory;
import io.synap.engine.stream.StreamRoom;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.storage.ReservedNames;
import io.synap.server.core.extension.ExtensionRegistry;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The memory usage of the internal rooms and queues of log analysis and monitoring, by kind and by project
 * (tenant). It is the result of a scan of their shard, plus the writes admitted since. {@link ExtensionMemoryBudget}
 * enforces the limits. Guarded by the shard's lock.
 */
final class ExtensionMemoryUsage {
    /** Rooms and queues with this prefix do not count. */
    static final String BENCHMARK_PREFIX = ReservedNames.PREFIX + "benchmark:";

    /** The overhead charged for each room and queue, so that the budget also bounds the heap of their metadata. */
    private static final int METADATA_BYTES = 2048;

    /** The multiplier for the bytes of a room that also has a decoded copy on the heap. */
    private static final int HEAP_COPY_FACTOR = 4;

    /**
     * The TTL of a cached scan result, per scanned room or queue. Scaling with the size of the scan limits scanning
     * to a few percent of the shard lock's time.
     */
    private static final long VALID_NANOS_PER_ENTRY = 20_000;

    /** Up to this number of rooms and queues, scans are not cached. */
    private static final int EXACT_ENTRIES_MAX = 32;

    enum Kind {
        /** Ingested input that workers have not processed yet. */
        BACKLOG,
        /** A room that belongs to no share. */
        UNCHARGED,
        /** Mined log patterns, which are never evicted. */
        PATTERNS,
        /** Data with a retention by size, or with history on disk. */
        EVICTABLE,
        /** Data that is never evicted; only a user or age-based retention removes it. */
        PINNED
    }

    /** Bytes by kind, of one project or of all. */
    static final class Totals {
        final List<Entry> evictable = new ArrayList<>();
        private final Map<Kind, Long> bytes = new EnumMap<>(Kind.class);

        long of(Kind kind) {
            return bytes.getOrDefault(kind, 0L);
        }

        long pinned() {
            return of(Kind.PINNED) + of(Kind.PATTERNS);
        }

        long data() {
            return pinned() + of(Kind.EVICTABLE);
        }
    }

    /**
     * The usage of one room or queue. Its name has the form {@code prefix:role} or {@code prefix:role:project}; the
     * role determines the storage flags.
     */
    final class Entry {
        final String name;
        private final Set<ExtensionStorageFlag> flags;
        /** The entry's project; empty for none. */
        final String project;

        final Kind kind;
        final Totals projectTotals;
        long bytes;

        private Entry(String name, boolean isEvictable) {
            String[] parts = name.split(":", -1);
            this.name = name;
            flags = ExtensionRegistry.flagsOf(parts[1]);
            if (has(ExtensionStorageFlag.BACKLOG_SHARE)) {
                kind = Kind.BACKLOG;
            } else if (has(ExtensionStorageFlag.UNCHARGED)) {
                kind = Kind.UNCHARGED;
            } else if (has(ExtensionStorageFlag.STATE_SHARE)) {
                kind = Kind.PATTERNS;
            } else {
                kind = isEvictable ? Kind.EVICTABLE : Kind.PINNED;
            }
            project = parts.length == 3 ? parts[2] : "";
            projectTotals = projects.computeIfAbsent(project, _ -> new Totals());
            if (kind == Kind.EVICTABLE) {
                totals.evictable.add(this);
                projectTotals.evictable.add(this);
            }
            totals.bytes.merge(Kind.PINNED, (long) METADATA_BYTES, Long::sum);
        }

        boolean has(ExtensionStorageFlag flag) {
            return flags.contains(flag);
        }

        void add(long growth) {
            long charged = has(ExtensionStorageFlag.COPIED_TO_HEAP) ? HEAP_COPY_FACTOR * growth : growth;
            bytes += charged;
            totals.bytes.merge(kind, charged, Long::sum);
            projectTotals.bytes.merge(kind, charged, Long::sum);
        }
    }

    final Totals totals = new Totals();
    private final Map<String, Totals> projects = new HashMap<>();
    private final Map<String, Entry> entries = new HashMap<>();
    private final long scannedNanos = System.nanoTime();

    /** Scans the shard, which must have database 0 selected. */
    ExtensionMemoryUsage(Shard shard) {
        byte[] prefix = ReservedNames.PREFIX.getBytes(StandardCharsets.ISO_8859_1);
        for (StreamRoom room : shard.streams().roomsAfter(prefix)) {
            if (!addIfReserved(room.name(), room.unsealedBytes() + room.outlineBytes(), room)) {
                break;
            }
        }
        for (Queue queue : shard.queues().queuesAfter(prefix)) {
            if (!addIfReserved(queue.name(), queue.usedBytes(), null)) {
                break;
            }
        }
    }

    /**
     * Whether the room can free memory: by moving events to disk ({@code memory_bytes}), or by size-based retention if
     * none of its events is protected.
     */
    static boolean isEvictable(StreamRoom room) {
        return room.config().memoryBytes() > 0 || (room.config().bytesMax() > 0 && !room.hasProtectedEvents());
    }

    /** Counts a room or queue; returns false once the scan has passed the reserved names. */
    private boolean addIfReserved(byte[] encoded, long bytes, @Nullable StreamRoom room) {
        String name = new String(encoded, StandardCharsets.ISO_8859_1);
        boolean hasReservedPrefix = name.startsWith(ReservedNames.PREFIX);
        if (hasReservedPrefix && !name.startsWith(BENCHMARK_PREFIX) && !name.startsWith(JobStorageNames.PREFIX)) {
            Entry entry = entry(name, room);
            // A room with tiered storage cannot move everything to disk: the in-memory index (outline) of its sealed
            // events stays, as does a tail smaller than the minimum file size. Count those bytes as pinned, so that
            // many small projects eventually reach the limit.
            long pinned = room == null || room.config().memoryBytes() == 0
                    ? 0
                    : Math.min(bytes, room.outlineBytes() + ShardHistory.FILE_BYTES_MIN);
            entry.add(bytes - pinned);
            totals.bytes.merge(Kind.PINNED, pinned, Long::sum);
            entry.projectTotals.bytes.merge(Kind.PINNED, pinned, Long::sum);
        }
        return hasReservedPrefix;
    }

    /**
     * Returns the usage entry for a name, creating and counting it if necessary.
     *
     * @param room null for a queue, or if the room is not known
     */
    Entry entry(String name, @Nullable StreamRoom room) {
        return entries.computeIfAbsent(name, _ -> new Entry(name, room != null && isEvictable(room)));
    }

    boolean isStale() {
        return entries.size() <= EXACT_ENTRIES_MAX
                || System.nanoTime() - scannedNanos > entries.size() * VALID_NANOS_PER_ENTRY;
    }
}
