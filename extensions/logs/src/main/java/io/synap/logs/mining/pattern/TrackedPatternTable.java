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
 * The patterns of a {@link PatternRegistry}: which are open, which are dirty, and their heap usage. Confined to its thread.
 */
final class TrackedPatternTable {
    private static final int SET_ENTRY_BYTES = 56;

    private final long openBytesMax;
    private final Map<Long, TrackedPattern> byId = new HashMap<>();
    private final Map<String, List<TrackedPattern>> bySplitFrom = new HashMap<>();
    /** The one that was opened first is closed first. */
    private final SequencedSet<TrackedPattern> open = new LinkedHashSet<>();

    private Set<TrackedPattern> changed = new LinkedHashSet<>();
    private Set<Long> removed = new HashSet<>();
    private long bytes;
    private long openBytes;

    TrackedPatternTable(long openBytesMax) {
        this.openBytesMax = openBytesMax;
    }

    @Nullable
    TrackedPattern get(long id) {
        return byId.get(id);
    }

    Collection<TrackedPattern> all() {
        return byId.values();
    }

    /** Those that the split of this one has made. */
    List<TrackedPattern> splitFrom(TrackedPattern trackedPattern) {
        return bySplitFrom.getOrDefault(HashArrays.toId(trackedPattern.id), List.of());
    }

    TrackedPattern add(TrackedPattern trackedPattern) {
        byId.put(trackedPattern.id, trackedPattern);
        trackedPattern.isStored |= removed.remove(trackedPattern.id);
        if (!trackedPattern.splitFrom.isEmpty()) {
            bySplitFrom
                    .computeIfAbsent(trackedPattern.splitFrom, id -> new ArrayList<>())
                    .add(trackedPattern);
        }
        measure(trackedPattern);
        return trackedPattern;
    }

    void remove(TrackedPattern trackedPattern) {
        byId.remove(trackedPattern.id);
        bytes -= trackedPattern.bytes;
        openBytes -= open.remove(trackedPattern) ? trackedPattern.bytes : 0;
        changed.remove(trackedPattern);
        if (trackedPattern.isStored) {
            removed.add(trackedPattern.id);
        }
        bySplitFrom.computeIfPresent(trackedPattern.splitFrom, (id, others) -> {
            others.remove(trackedPattern);
            return others.isEmpty() ? null : others;
        });
    }

    /** Opens a tracked pattern in order to change it. It stays open until the next call. */
    TrackedPattern.Open change(TrackedPattern trackedPattern) {
        if (!trackedPattern.isChanged) {
            trackedPattern.isChanged = true;
            changed.add(trackedPattern);
        }
        TrackedPattern.Open ready = trackedPattern.ifOpen();
        if (ready == null) {
            for (boolean isFull = true; isFull; ) {
                isFull = closeOneAbove(openBytesMax);
            }
            ready = trackedPattern.open();
            open.add(trackedPattern);
            openBytes += trackedPattern.bytes;
            measure(trackedPattern);
        }
        return ready;
    }

    /** Closes a tracked pattern if the open ones take more than this, and returns whether it has. */
    boolean closeOneAbove(long bytesMax) {
        if (openBytes <= bytesMax) {
            return false;
        }
        TrackedPattern oldest = open.removeFirst();
        openBytes -= oldest.bytes;
        oldest.close();
        measure(oldest);
        return true;
    }

    /** Counts the heap of a tracked pattern that has changed. */
    void measure(TrackedPattern trackedPattern) {
        int grown = trackedPattern.measure() - trackedPattern.bytes;
        trackedPattern.bytes += grown;
        bytes += grown;
        openBytes += trackedPattern.ifOpen() == null ? 0 : grown;
    }

    int changedCount() {
        return changed.size();
    }

    PatternRegistry.Changes takeChanges(long evicted) {
        Map<String, byte[]> stored = new LinkedHashMap<>();
        for (TrackedPattern each : changed) {
            stored.put(HashArrays.toId(each.id), each.toStored());
            each.isChanged = false;
            each.isStored = true;
        }
        Set<String> ids = removed.stream().map(HashArrays::toId).collect(Collectors.toSet());
        // Cleared sets would keep their largest tables.
        changed = new LinkedHashSet<>();
        removed = new HashSet<>();
        return new PatternRegistry.Changes(stored, ids, evicted);
    }

    long bytes() {
        return bytes + (long) (open.size() + changed.size() + removed.size()) * SET_ENTRY_BYTES;
    }
}
