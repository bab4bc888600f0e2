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
    /** The one that was opened first is closed first. */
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

    /** Those that the split of this one has made. */
    List<PatternRegistryEntry> splitFrom(PatternRegistryEntry trackedPattern) {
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
        measure(trackedPattern);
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
        bySplitFrom.computeIfPresent(trackedPattern.splitFrom, (id, others) -> {
            others.remove(trackedPattern);
            return others.isEmpty() ? null : others;
        });
    }

    /** Opens a tracked pattern in order to change it. It stays open until the next call. */
    PatternRegistryEntry.Open change(PatternRegistryEntry trackedPattern) {
        if (!trackedPattern.isChanged) {
            trackedPattern.isChanged = true;
            changed.add(trackedPattern);
        }
        PatternRegistryEntry.Open ready = trackedPattern.ifOpen();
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
        PatternRegistryEntry oldest = open.removeFirst();
        openBytes -= oldest.bytes;
        oldest.close();
        measure(oldest);
        return true;
    }

    /** Counts the heap of a tracked pattern that has changed. */
    void measure(PatternRegistryEntry trackedPattern) {
        int grown = trackedPattern.measure() - trackedPattern.bytes;
        trackedPattern.bytes += grown;
        bytes += grown;
        openBytes += trackedPattern.ifOpen() == null ? 0 : grown;
    }

    int changedCount() {
        return changed.size();
    }

    LogPatternRegistry.Changes takeChanges(long evicted) {
        Map<String, byte[]> stored = new LinkedHashMap<>();
        for (PatternRegistryEntry each : changed) {
            stored.put(SmallHashSets.toId(each.id), each.toStored());
            each.isChanged = false;
            each.isStored = true;
        }
        Set<String> ids = removed.stream().map(SmallHashSets::toId).collect(Collectors.toSet());
        // Cleared sets would keep their largest tables.
        changed = new LinkedHashSet<>();
        removed = new HashSet<>();
        return new LogPatternRegistry.Changes(stored, ids, evicted);
    }

    long bytes() {
        return bytes + (long) (open.size() + changed.size() + removed.size()) * SET_ENTRY_BYTES;
    }
}
