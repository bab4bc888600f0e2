package io.synap.analysis.pattern;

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
 * The patterns of a {@link PatternBook}: which are open, which are dirty, and their heap usage. Confined to its thread.
 */
final class Pages {
    private static final int SET_ENTRY_BYTES = 56;

    private final long openBytesMax;
    private final Map<Long, Page> byId = new HashMap<>();
    private final Map<String, List<Page>> bySplitFrom = new HashMap<>();
    /** The one that was opened first is closed first. */
    private final SequencedSet<Page> open = new LinkedHashSet<>();

    private Set<Page> changed = new LinkedHashSet<>();
    private Set<Long> removed = new HashSet<>();
    private long bytes;
    private long openBytes;

    Pages(long openBytesMax) {
        this.openBytesMax = openBytesMax;
    }

    @Nullable
    Page get(long id) {
        return byId.get(id);
    }

    Collection<Page> all() {
        return byId.values();
    }

    /** Those that the split of this one has made. */
    List<Page> splitFrom(Page page) {
        return bySplitFrom.getOrDefault(Longs.toId(page.id), List.of());
    }

    Page add(Page page) {
        byId.put(page.id, page);
        page.isStored |= removed.remove(page.id);
        if (!page.splitFrom.isEmpty()) {
            bySplitFrom.computeIfAbsent(page.splitFrom, id -> new ArrayList<>()).add(page);
        }
        measure(page);
        return page;
    }

    void remove(Page page) {
        byId.remove(page.id);
        bytes -= page.bytes;
        openBytes -= open.remove(page) ? page.bytes : 0;
        changed.remove(page);
        if (page.isStored) {
            removed.add(page.id);
        }
        bySplitFrom.computeIfPresent(page.splitFrom, (id, others) -> {
            others.remove(page);
            return others.isEmpty() ? null : others;
        });
    }

    /** Opens a tracked pattern in order to change it. It stays open until the next call. */
    Page.Open change(Page page) {
        if (!page.isChanged) {
            page.isChanged = true;
            changed.add(page);
        }
        Page.Open ready = page.ifOpen();
        if (ready == null) {
            for (boolean isFull = true; isFull; ) {
                isFull = closeOneAbove(openBytesMax);
            }
            ready = page.open();
            open.add(page);
            openBytes += page.bytes;
            measure(page);
        }
        return ready;
    }

    /** Closes a tracked pattern if the open ones take more than this, and returns whether it has. */
    boolean closeOneAbove(long bytesMax) {
        if (openBytes <= bytesMax) {
            return false;
        }
        Page oldest = open.removeFirst();
        openBytes -= oldest.bytes;
        oldest.close();
        measure(oldest);
        return true;
    }

    /** Counts the heap of a tracked pattern that has changed. */
    void measure(Page page) {
        int grown = page.measure() - page.bytes;
        page.bytes += grown;
        bytes += grown;
        openBytes += page.ifOpen() == null ? 0 : grown;
    }

    int changedCount() {
        return changed.size();
    }

    PatternBook.Changes takeChanges(long evicted) {
        Map<String, byte[]> stored = new LinkedHashMap<>();
        for (Page each : changed) {
            stored.put(Longs.toId(each.id), each.toStored());
            each.isChanged = false;
            each.isStored = true;
        }
        Set<String> ids = removed.stream().map(Longs::toId).collect(Collectors.toSet());
        // Cleared sets would keep their largest tables.
        changed = new LinkedHashSet<>();
        removed = new HashSet<>();
        return new PatternBook.Changes(stored, ids, evicted);
    }

    long bytes() {
        return bytes + (long) (open.size() + changed.size() + removed.size()) * SET_ENTRY_BYTES;
    }
}
