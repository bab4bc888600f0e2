package io.synap.server.simulation.workload;

import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Checks that all clients observe one sequence of events with unique payloads. Confined to simulated threads.
 *
 * <p>A position is an offset in a room or a version of a key. Positions need not be consecutive, so a gap is an event
 * between two positions that a subscriber has received in succession.
 */
final class EventLedger {
    static final long NONE = -1;

    private record Write(Request request, long latestBefore) {}

    private record Succession(long next, String observer) {}

    private final String name;
    private final Map<String, Write> writes = new HashMap<>();
    private final Map<String, Long> positions = new HashMap<>();
    private final NavigableMap<Long, String> payloads = new TreeMap<>();
    private final NavigableMap<Long, Succession> successions = new TreeMap<>();

    EventLedger(String name) {
        this.name = name;
    }

    /** Returns the highest position that any client has observed. */
    long latest() {
        return payloads.isEmpty() ? NONE : payloads.lastKey();
    }

    void addWrite(String payload, Request request) {
        writes.put(payload, new Write(request, latest()));
    }

    void checkFailedWrite(String payload) {
        Long position = positions.get(payload);
        if (position != null) {
            throw violation(position, payload + " was delivered, although its write has failed");
        }
    }

    void observe(String observer, long position, String payload) {
        String observation = observer + " sees " + payload + " at " + position;
        Write write = writes.get(payload);
        if (write == null || write.request.failed()) {
            throw violation(position, observation + ", which was not written: " + write);
        }
        if (!payloads.computeIfAbsent(position, _ -> payload).equals(payload)) {
            throw violation(position, observation + ", where another event was");
        }
        if (positions.computeIfAbsent(payload, _ -> position) != position) {
            throw violation(position, observation + ", which is also at " + positions.get(payload));
        }
        if (position <= write.latestBefore) {
            throw violation(position, observation + ", although it was written after " + write.latestBefore);
        }
        Map.Entry<Long, Succession> before = successions.lowerEntry(position);
        if (before != null && position < before.getValue().next) {
            throw violation(position, before.getValue().observer + " has missed " + position);
        }
    }

    /** Records that a reader has received nothing between two positions. */
    void observeSuccession(String observer, long previous, long next) {
        if (next <= previous) {
            throw violation(next, observer + " receives " + next + " after " + previous);
        }
        Long following = payloads.higherKey(previous);
        if (following != null && following < next) {
            throw violation(following, observer + " has missed " + following);
        }
        successions.put(previous, new Succession(next, observer));
    }

    /** Checks that a read or subscription reflects the latest position that was observed before it began. */
    void requireFresh(String observer, long reflected, long latestBefore) {
        if (reflected < latestBefore) {
            throw violation(
                    latestBefore, "the event at " + latestBefore + " is not reflected by the later " + observer);
        }
    }

    AssertionError violation(long position, String description) {
        StringBuilder text = new StringBuilder("in " + name + ", " + description);
        long from = payloads.headMap(position, true).descendingKeySet().stream()
                .limit(4)
                .reduce(position, Math::min);
        payloads.tailMap(from).entrySet().stream()
                .limit(8)
                .forEach(event -> text.append("\n  ")
                        .append(event.getKey())
                        .append(": ")
                        .append(requireNonNull(writes.get(event.getValue())).request));
        return new AssertionError(text.toString());
    }
}
