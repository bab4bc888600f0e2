package io.synap.server.core.node;

import io.synap.engine.Shard;
import io.synap.engine.queue.Queue;
import io.synap.engine.stream.ShardHistory;
import io.synap.engine.stream.StreamRoom;
import io.synap.extension.storage.ExtensionStorageFlag;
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

/** The bytes of the rooms and queues of logs, jobs and monitoring: a scan, plus what was admitted since. Confined to their shard's lock. */
final class ExtensionMemoryUsage {
    /** Rooms and queues with this prefix do not count. */
    static final String BENCHMARK = ReservedNames.PREFIX + "benchmark:";

    /** Charged for each room and queue, so that the budget also bounds the heap of their descriptions. */
    private static final int DESCRIPTION_BYTES = 2048;

    /** For a room with a decoded copy on the heap. */
    private static final int HEAP_COPY_FACTOR = 4;

    /** A scan is valid for this time per room, which limits scans to a few percent of the lock's time. */
    private static final long VALID_NANOS_PER_ENTRY = 20_000;

    /** Up to this number of rooms, every decision has its own scan. */
    private static final int EXACT_ENTRIES_MAX = 32;

    enum Kind {
        BACKLOG,
        JOB_QUEUE,
        JOB_LEDGER,
        PATTERNS,
        /** Data with a retention by size, or with history on disk. */
        EVICTABLE,
        /** Data that stays until a user or its age removes it. */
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

        long jobs() {
            return of(Kind.JOB_QUEUE) + of(Kind.JOB_LEDGER);
        }
    }

    /** A room or a queue. Its name is the prefix, its role, and in most cases a colon and its project. */
    final class Entry {
        final String name;
        private final Set<ExtensionStorageFlag> traits;
        /** Empty if it belongs to none. */
        final String project;

        final Kind kind;
        final Totals ofProject;
        long bytes;

        private Entry(String name, boolean isEvictable) {
            String[] parts = name.split(":", -1);
            this.name = name;
            traits = ExtensionRegistry.traitsOf(parts[1]);
            if (has(ExtensionStorageFlag.BACKLOG_SHARE)) {
                kind = Kind.BACKLOG;
            } else if (has(ExtensionStorageFlag.JOB_SHARE)) {
                kind = parts.length == 2 ? Kind.JOB_LEDGER : Kind.JOB_QUEUE;
            } else if (has(ExtensionStorageFlag.STATE_SHARE)) {
                kind = Kind.PATTERNS;
            } else {
                kind = isEvictable ? Kind.EVICTABLE : Kind.PINNED;
            }
            project = parts.length == 3 && kind != Kind.JOB_QUEUE ? parts[2] : "";
            ofProject = projects.computeIfAbsent(project, _ -> new Totals());
            if (kind == Kind.EVICTABLE) {
                all.evictable.add(this);
                ofProject.evictable.add(this);
            }
            all.bytes.merge(Kind.PINNED, (long) DESCRIPTION_BYTES, Long::sum);
        }

        boolean has(ExtensionStorageFlag trait) {
            return traits.contains(trait);
        }

        void add(long growth) {
            long charged = has(ExtensionStorageFlag.COPIED_TO_HEAP) ? HEAP_COPY_FACTOR * growth : growth;
            bytes += charged;
            all.bytes.merge(kind, charged, Long::sum);
            ofProject.bytes.merge(kind, charged, Long::sum);
        }
    }

    final Totals all = new Totals();
    private final Map<String, Totals> projects = new HashMap<>();
    private final Map<String, Entry> entries = new HashMap<>();
    private final long scannedNanos = System.nanoTime();

    /** The shard must show database 0. */
    ExtensionMemoryUsage(Shard shard) {
        byte[] prefix = ReservedNames.PREFIX.getBytes(StandardCharsets.ISO_8859_1);
        for (StreamRoom room : shard.streams().after(prefix)) {
            if (!count(room.name(), room.unsealedBytes() + room.outlineBytes(), room)) {
                break;
            }
        }
        for (Queue queue : shard.queues().after(prefix)) {
            if (!count(queue.name(), queue.usedBytes(), null)) {
                break;
            }
        }
    }

    static boolean isEvictable(StreamRoom room) {
        return room.config().memoryBytes() > 0 || (room.config().bytesMax() > 0 && !room.hasProtectedEvents());
    }

    private boolean count(byte[] encoded, long bytes, @Nullable StreamRoom room) {
        String name = new String(encoded, StandardCharsets.ISO_8859_1);
        boolean counts = name.startsWith(ReservedNames.PREFIX);
        if (counts && !name.startsWith(BENCHMARK)) {
            Entry entry = entry(name, room);
            // Sealing frees neither outlines nor less than a run, so many small projects must be refused in the end.
            long pinned = room == null || room.config().memoryBytes() == 0
                    ? 0
                    : Math.min(bytes, room.outlineBytes() + ShardHistory.RUN_BYTES_MIN);
            entry.add(bytes - pinned);
            all.bytes.merge(Kind.PINNED, pinned, Long::sum);
            entry.ofProject.bytes.merge(Kind.PINNED, pinned, Long::sum);
        }
        return counts;
    }

    /** @param room null for a queue, or if it is not known */
    Entry entry(String name, @Nullable StreamRoom room) {
        return entries.computeIfAbsent(name, _ -> new Entry(name, room != null && isEvictable(room)));
    }

    boolean isStale() {
        return entries.size() <= EXACT_ENTRIES_MAX
                || System.nanoTime() - scannedNanos > entries.size() * VALID_NANOS_PER_ENTRY;
    }
}
