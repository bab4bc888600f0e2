package io.synap.cli.server;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Chooses the moves after which all groups have about the same number of shards. Confined to one thread. */
final class ShardRebalancePlanner {

    record Move(int shard, int from, int to) {}

    private final Map<Integer, Integer> counts = new TreeMap<>();

    /** The shards that were not tried yet. */
    private final Map<Integer, Deque<Integer>> movable = new TreeMap<>();

    private final List<Integer> emptied;

    /**
     * @param shards by the number of their group
     * @param emptied the groups that shall have none
     */
    ShardRebalancePlanner(Map<Integer, List<Integer>> shards, List<Integer> emptied) {
        this.emptied = emptied;
        shards.forEach((group, its) -> {
            counts.put(group, its.size());
            movable.put(group, new ArrayDeque<>(its));
        });
    }

    /** The next move, of a shard that was not tried yet; none if no further one makes the groups more even. */
    Optional<Move> next() {
        Comparator<Integer> bySize = Comparator.comparingInt(this::count);
        List<Integer> kept = new ArrayList<>(counts.keySet());
        kept.removeAll(emptied);
        Optional<Integer> smallest = kept.stream().min(bySize);
        return smallest.flatMap(to -> movable.entrySet().stream()
                .filter(each -> !each.getValue().isEmpty())
                .filter(each -> emptied.contains(each.getKey()) || count(each.getKey()) > count(to) + 1)
                .max(Map.Entry.comparingByKey(Comparator.<Integer, Boolean>comparing(emptied::contains)
                        .thenComparing(bySize)))
                // The last ones, so that the slots of a group stay together.
                .map(from -> new Move(from.getValue().removeLast(), from.getKey(), to)));
    }

    void done(Move move) {
        counts.merge(move.from(), -1, Integer::sum);
        counts.merge(move.to(), 1, Integer::sum);
    }

    /** Whether nothing would have to move. */
    boolean isEven() {
        List<Integer> sizes = counts.keySet().stream()
                .filter(each -> !emptied.contains(each))
                .map(this::count)
                .sorted()
                .toList();
        return !sizes.isEmpty()
                && sizes.getLast() - sizes.getFirst() <= 1
                && emptied.stream().allMatch(each -> count(each) == 0);
    }

    private int count(int group) {
        return counts.getOrDefault(group, 0);
    }
}
