package io.synap.server.process.linearizability;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What clients did with one key, and when. Thread-safe while it is recorded.
 *
 * <p>The check is that of Wing and Gong with the memory of Lowe: it looks for an order of the operations in which each read returns
 * the last value written, and no operation comes before one that had ended when it began.
 */
final class RegisterHistory {
    private static final long NEVER = Long.MAX_VALUE;

    /**
     * An operation.
     *
     * @param value what was written or read; null if there was none
     * @param end when the reply came; {@link #NEVER} if the outcome is not known, so that it can happen at any time
     */
    private record Operation(boolean writes, @Nullable String value, long begin, long end) {}

    /** @param digest stands for the operations that are done, and the value: long histories have too many states to keep them */
    private record State(BitSet done, @Nullable String value, long digest) {}

    private final List<Operation> operations = new ArrayList<>();

    synchronized void wrote(String value, long begin, long end) {
        operations.add(new Operation(true, value, begin, end));
    }

    /** A write without a reply. */
    synchronized void mayHaveWritten(String value, long begin) {
        operations.add(new Operation(true, value, begin, NEVER));
    }

    synchronized void read(@Nullable String value, long begin, long end) {
        operations.add(new Operation(false, value, begin, end));
    }

    synchronized int size() {
        return operations.size();
    }

    /** Whether one server could have given all these answers, executing one operation after the other. */
    synchronized boolean isLinearizable() {
        Set<@Nullable String> read = new HashSet<>();
        operations.stream().filter(each -> !each.writes()).forEach(each -> read.add(each.value()));
        // A write without a reply that nobody has read may never have happened, so it needs no place in the order.
        List<Operation> ordered = operations.stream()
                .filter(each -> each.end() != NEVER || read.contains(each.value()))
                .sorted(Comparator.comparingLong(Operation::begin))
                .toList();
        long[] digests = new Random(ordered.size()).longs(ordered.size()).toArray();
        Set<Long> seen = new HashSet<>();
        List<State> open = new ArrayList<>(List.of(new State(new BitSet(), null, 0)));
        while (!open.isEmpty()) {
            State state = open.removeLast();
            if (isComplete(ordered, state.done())) {
                return true;
            }
            // The first one is tried first, because it is usually the right one.
            for (int next : candidates(ordered, state.done()).reversed()) {
                Operation each = ordered.get(next);
                if (each.writes() || Objects.equals(each.value(), state.value())) {
                    String value = each.writes() ? each.value() : state.value();
                    long digest = state.digest() ^ digests[next];
                    if (seen.add(digest + 31L * Objects.hashCode(value))) {
                        BitSet done = (BitSet) state.done().clone();
                        done.set(next);
                        open.add(new State(done, value, digest));
                    }
                }
            }
        }
        return false;
    }

    private static boolean isComplete(List<Operation> ordered, BitSet done) {
        for (int i = done.nextClearBit(0); i < ordered.size(); i = done.nextClearBit(i + 1)) {
            if (ordered.get(i).end() != NEVER) {
                return false;
            }
        }
        return true;
    }

    /** The operations that can come next: those that began before any other one had ended. */
    private static List<Integer> candidates(List<Operation> ordered, BitSet done) {
        List<Integer> candidates = new ArrayList<>();
        long firstEnd = NEVER;
        for (int i = done.nextClearBit(0); i < ordered.size(); i = done.nextClearBit(i + 1)) {
            Operation each = ordered.get(i);
            if (each.begin() > firstEnd) {
                break;
            }
            candidates.add(i);
            firstEnd = Math.min(firstEnd, each.end());
        }
        return candidates;
    }

    @Override
    public synchronized String toString() {
        List<Operation> ordered = new ArrayList<>(operations);
        ordered.sort(Comparator.comparingLong(Operation::begin));
        StringBuilder text = new StringBuilder();
        long start = ordered.isEmpty() ? 0 : ordered.getFirst().begin();
        for (Operation each : ordered) {
            text.append("%s %s from %.3f to %s%n"
                    .formatted(
                            each.writes() ? "write" : "read",
                            each.value(),
                            (each.begin() - start) / 1e9,
                            each.end() == NEVER ? "?" : "%.3f".formatted((each.end() - start) / 1e9)));
        }
        return text.toString();
    }
}
