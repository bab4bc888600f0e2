package io.synap.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.cli.server.ShardRebalancePlanner.Move;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShardRebalancePlannerTest {

    private static List<Integer> shards(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    private static List<Move> run(ShardRebalancePlanner plan, IntPredicate canMove) {
        List<Move> moves = new ArrayList<>();
        for (Optional<Move> next = plan.next(); next.isPresent(); next = plan.next()) {
            if (canMove.test(next.get().shard())) {
                plan.done(next.get());
                moves.add(next.get());
            }
        }
        return moves;
    }

    @Test
    void addedGroupGetsItsShareWithTheFewestMoves() {
        ShardRebalancePlanner plan =
                new ShardRebalancePlanner(Map.of(1, shards(0, 32), 2, shards(32, 64), 3, List.of()), List.of());
        assertThat(run(plan, shard -> true)).hasSize(21).allMatch(move -> move.to() == 3);
        assertThat(plan.isEven()).isTrue();
    }

    @Test
    void emptiedGroupGivesEverythingAwayAndGetsNothing() {
        ShardRebalancePlanner plan =
                new ShardRebalancePlanner(Map.of(1, shards(0, 30), 2, shards(30, 34), 3, shards(34, 64)), List.of(2));
        assertThat(run(plan, shard -> true)).hasSize(4).allMatch(move -> move.from() == 2);
        assertThat(plan.isEven()).isTrue();
    }

    @Test
    void othersMoveInsteadOfShardsThatCannot() {
        ShardRebalancePlanner plan = new ShardRebalancePlanner(Map.of(1, shards(0, 64), 2, List.of()), List.of());
        assertThat(run(plan, shard -> shard < 10)).hasSize(10);
        assertThat(plan.isEven()).isFalse();
    }
}
