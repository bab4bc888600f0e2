package io.synap.server.simulation.workload;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The requests for one key or key pair, and the check that they are linearizable. Confined to simulated threads.
 *
 * <p>The check is the search of Wing and Gong, with Lowe's memoization. A request without a definite outcome is
 * optional: it can take effect between its begin and its end, or never. For a list, linearizability implies that no
 * item is invented, duplicated or reordered, and that each lost item was taken by its own pop with an unknown outcome.
 *
 * <p>The search is exponential in the number of optional requests, so a workload replaces a key that {@link #isFull}.
 */
final class KeyHistory {
    private static final int REQUESTS_MAX = 40;
    private static final int UNRESOLVED_WRITES_MAX = 5;

    private record Entry(KeyOperation operation, Request request) {
        boolean constrainsOrder() {
            return request.succeeded() ? !KeyOperation.NO_EFFECT.equals(request.value) : isUnresolvedWrite();
        }

        boolean isUnresolvedWrite() {
            return !request.succeeded() && !request.failed() && !operation.isRead();
        }
    }

    /** A node of the search: the requests that are ordered or can no longer take effect, and the resulting state. */
    private record Prefix(BitSet done, List<String> state) {}

    final List<String> keys;

    private final List<Entry> entries = new ArrayList<>();

    KeyHistory(List<String> keys) {
        this.keys = keys;
    }

    /** Adds a request, in the order of their begins. */
    void add(KeyOperation operation, Request request) {
        entries.add(new Entry(operation, request));
    }

    boolean isFull() {
        return entries.size() >= REQUESTS_MAX
                || entries.stream().filter(Entry::isUnresolvedWrite).count() >= UNRESOLVED_WRITES_MAX;
    }

    void check() {
        List<Entry> relevant = entries.stream().filter(Entry::constrainsOrder).toList();
        if (!canComplete(relevant, new Prefix(new BitSet(), List.of()), new HashSet<>())) {
            throw new AssertionError("the history of " + String.join(" and ", keys) + " is not linearizable:"
                    + entries.stream()
                            .filter(entry -> entry.request.succeeded() || !entry.operation.isRead())
                            .map(entry -> "\n  " + entry.request)
                            .collect(Collectors.joining()));
        }
    }

    private static boolean canComplete(List<Entry> history, Prefix prefix, Set<Prefix> visited) {
        // A request can come next if it began before every remaining successful request had ended.
        List<Integer> candidates = new ArrayList<>();
        List<Integer> optional = new ArrayList<>();
        long firstEnd = Request.NEVER;
        for (int i = prefix.done.nextClearBit(0);
                i < history.size() && history.get(i).request.begin < firstEnd;
                i = prefix.done.nextClearBit(i + 1)) {
            Request request = history.get(i).request;
            if (request.succeeded()) {
                firstEnd = Math.min(firstEnd, request.end);
                candidates.add(i);
            } else {
                optional.add(i);
            }
        }
        if (candidates.isEmpty()) {
            return true;
        }
        candidates.addAll(optional);
        for (int index : candidates) {
            Prefix next = append(history, prefix, index, candidates);
            if (next != null && visited.add(next) && canComplete(history, next, visited)) {
                return true;
            }
        }
        return false;
    }

    /** Returns null if the request cannot come next, or if it is optional and would change nothing. */
    private static @Nullable Prefix append(List<Entry> history, Prefix prefix, int index, List<Integer> candidates) {
        Request request = history.get(index).request;
        KeyOperation operation = history.get(index).operation;
        List<String> state = operation.effect().apply(prefix.state);
        if (request.succeeded()
                ? !Objects.equals(request.value, operation.reply().decode(prefix.state))
                : state.equals(prefix.state)) {
            return null;
        }
        BitSet done = (BitSet) prefix.done.clone();
        done.set(index);
        for (int other : candidates) {
            Request overtaken = history.get(other).request;
            if (overtaken.equals(request.predecessor)) {
                return null;
            }
            if (overtaken.end < request.begin || request.equals(overtaken.fencedBy)) {
                done.set(other);
            }
        }
        return new Prefix(done, state);
    }
}
