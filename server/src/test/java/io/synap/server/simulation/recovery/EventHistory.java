package io.synap.server.simulation.recovery;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The events of a room or partition, and those that each consumer must still receive. Confined to the simulation. An
 * event is due if it was acknowledged, and no group was lost since its request began.
 */
final class EventHistory {
    /** An event that is about to be published. Its name is unique. */
    record Event(String name, int lossCount) {}

    private final String room;
    private final NumberSeries offsets;
    private final Map<Long, String> namesByOffset = new HashMap<>();
    private final Map<String, NavigableSet<Long>> dueOffsets = new TreeMap<>();
    private int eventCount;
    private int lossCount;

    EventHistory(String room, List<String> consumers) {
        this.room = room;
        offsets = new NumberSeries("the offset of " + room);
        consumers.forEach(consumer -> dueOffsets.put(consumer, new TreeSet<>()));
    }

    Event nextEvent() {
        return new Event("e" + ++eventCount, lossCount);
    }

    void onAcknowledged(Event event, long offset) {
        offsets.requireHigher(offset);
        requireSameEvent(offset, event.name());
        if (event.lossCount() == lossCount) {
            dueOffsets.values().forEach(due -> due.add(offset));
        }
    }

    void onReceived(String consumer, long offset, String name) {
        requireSameEvent(offset, name);
        due(consumer).remove(offset);
    }

    /** Both offsets belong to the gap. */
    void onGapReported(String consumer, long from, long to) {
        due(consumer).subSet(from, true, to, true).clear();
    }

    private NavigableSet<Long> due(String consumer) {
        return Objects.requireNonNull(dueOffsets.get(consumer));
    }

    private void requireSameEvent(long offset, String name) {
        String earlier = namesByOffset.putIfAbsent(offset, name);
        if (earlier != null && !earlier.equals(name)) {
            throw new AssertionError("the offset of " + room + " repeats " + offset + ": " + earlier + " and " + name);
        }
    }

    boolean hasDueEvents(String consumer) {
        return !due(consumer).isEmpty();
    }

    List<String> missingEvents() {
        List<String> missing = new ArrayList<>();
        dueOffsets.forEach((consumer, due) -> {
            if (!due.isEmpty()) {
                missing.add(consumer + " misses the offsets " + due + " of " + room);
            }
        });
        return missing;
    }

    void onGroupLost() {
        lossCount++;
        dueOffsets.values().forEach(Set::clear);
    }
}
