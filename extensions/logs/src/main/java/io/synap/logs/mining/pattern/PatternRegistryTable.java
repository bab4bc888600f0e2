package io.synap.logs.mining.pattern;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The patterns of a {@link LogPatternRegistry}: which are open, which are dirty, and their heap usage. Confined to its thread.
 */
final class PatternRegistryTable {
    private static final int SET_ENTRY_BYTES = 56;

    private final long openBytesMax;
    private final Map<Long, PatternRegistryEntry> byId = new HashMap<>();
    private final Map<String, List<PatternRegistryEntry>> bySplitFrom = new HashMap<>();
    /** The entries with decoded statistics. They are closed in FIFO order. */
    private final SequencedSet<PatternRegistryEntry> open = new LinkedHashSet<>();

    private Set<PatternRegistryEntry> changed = new LinkedHashSet<>();
    private Set<Long> removed = new HashSet<>();
    private long bytes;
    private long openBytes;

    PatternRegistryTable(long openBytesMax) {
        this.openBytesMax = openBytesMax;
    }

    @Nullable
    PatternRegistryEntry get(long id) {
        return byId.get(id);
    }

    Collection<PatternRegistryEntry> all() {
        return byId.values();
    }

    /** Returns the patterns created by splitting this one. */
    List<PatternRegistryEntry> splitChildren(PatternRegistryEntry trackedPattern) {
        return bySplitFrom.getOrDefault(SmallHashSets.toId(trackedPattern.id), List.of());
    }

    PatternRegistryEntry add(PatternRegistryEntry trackedPattern) {
        byId.put(trackedPattern.id, trackedPattern);
        trackedPattern.isStored |= removed.remove(trackedPattern.id);
        if (!trackedPattern.splitFrom.isEmpty()) {
            bySplitFrom
                    .computeIfAbsent(trackedPattern.splitFrom, id -> new ArrayList<>())
                    .add(trackedPattern);
        }
        updateHeapUsage(trackedPattern);
        return trackedPattern;
    }

    void remove(PatternRegistryEntry trackedPattern) {
        byId.remove(trackedPattern.id);
        bytes -= trackedPattern.bytes;
        openBytes -= open.remove(trackedPattern) ? trackedPattern.bytes : 0;
        changed.remove(trackedPattern);
        if (trackedPattern.isStored) {
            removed.add(trackedPattern.id);
        }
        bySplitFrom.computeIfPresent(trackedPattern.splitFrom, (id, siblings) -> {
            siblings.remove(trackedPattern);
            return siblings.isEmpty() ? null : siblings;
        });
    }

    /** Opens a tracked pattern in order to change it. It stays open until the next call. */
    PatternRegistryEntry.OpenState openForUpdate(PatternRegistryEntry trackedPattern) {
        if (!trackedPattern.isDirty) {
            trackedPattern.isDirty = true;
            changed.add(trackedPattern);
        }
        PatternRegistryEntry.OpenState state = trackedPattern.openStateOrNull();
        if (state == null) {
            for (boolean isFull = true; isFull; ) {
                isFull = closeOldestIfAbove(openBytesMax);
            }
            state = trackedPattern.open();
            open.add(trackedPattern);
            openBytes += trackedPattern.bytes;
            updateHeapUsage(trackedPattern);
        }
        return state;
    }

    /** Closes the oldest open pattern if open patterns exceed the byte limit, and returns whether one was closed. */
    boolean closeOldestIfAbove(long bytesMax) {
        if (openBytes <= bytesMax) {
            return false;
        }
        PatternRegistryEntry oldest = open.removeFirst();
        openBytes -= oldest.bytes;
        oldest.close();
        updateHeapUsage(oldest);
        return true;
    }

    /** Counts the heap of a tracked pattern that has changed. */
    void updateHeapUsage(PatternRegistryEntry trackedPattern) {
        int deltaBytes = trackedPattern.estimateBytes() - trackedPattern.bytes;
        trackedPattern.bytes += deltaBytes;
        bytes += deltaBytes;
        openBytes += trackedPattern.openStateOrNull() == null ? 0 : deltaBytes;
    }

    int changedCount() {
        return changed.size();
    }

    LogPatternRegistry.Changes takeChanges(long evicted) {
        Map<String, byte[]> stored = new LinkedHashMap<>();
        for (PatternRegistryEntry trackedPattern : changed) {
            stored.put(SmallHashSets.toId(trackedPattern.id), trackedPattern.toStored());
            trackedPattern.isDirty = false;
            trackedPattern.isStored = true;
        }
        Set<String> ids = removed.stream().map(SmallHashSets::toId).collect(Collectors.toSet());
        // Allocate fresh sets, because clear() would keep their peak capacity.
        changed = new LinkedHashSet<>();
        removed = new HashSet<>();
        return new LogPatternRegistry.Changes(stored, ids, evicted);
    }

    long bytes() {
        return bytes + (long) (open.size() + changed.size() + removed.size()) * SET_ENTRY_BYTES;
    }
}
