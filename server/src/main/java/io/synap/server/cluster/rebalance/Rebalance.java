package io.synap.server.cluster.rebalance;

import io.synap.server.cluster.rebalance.RebalancePlan.Move;
import io.synap.server.cluster.rebalance.RebalancePlan.MoveState;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A rebalance and its progress. Immutable. Group 1 stores the last one as a system record.
 *
 * @param id counts the rebalances of the cluster; 0 for none and for a dry run
 * @param isAutomatic whether a joining group has started it
 * @param groups those that take part, ascending
 * @param without those of them that shall have no shards, ascending
 * @param waitsFor why it makes no progress at present; otherwise empty
 */
public record Rebalance(
        long id,
        State state,
        boolean isAutomatic,
        List<Integer> groups,
        List<Integer> without,
        RebalancePlan plan,
        String waitsFor) {

    /** Only {@code RUNNING} changes, to {@code DONE} or {@code CANCELLED}. */
    public enum State {
        NONE,
        /** A dry run. */
        PLANNED,
        RUNNING,
        DONE,
        CANCELLED
    }

    static final Rebalance NONE = new Rebalance(0, State.NONE, false, List.of(), List.of(), RebalancePlan.EMPTY, "");

    /** Whether the groups are as even as their shards allow, or will be after the plan. */
    public boolean isEven() {
        return state != State.CANCELLED
                && !plan.shares().isEmpty()
                && plan.obstacles().isEmpty();
    }

    boolean isRunning() {
        return state == State.RUNNING;
    }

    Set<Integer> failedShards() {
        return plan.moves(MoveState.FAILED).stream().map(Move::shard).collect(Collectors.toSet());
    }

    Rebalance in(State next) {
        return new Rebalance(id, next, isAutomatic, groups, without, plan, "");
    }

    Rebalance waitingFor(String reason) {
        return new Rebalance(id, state, isAutomatic, groups, without, plan, reason);
    }

    /** With another plan for the rest. The moves that have ended stay. */
    Rebalance replanned(RebalancePlan next) {
        Stream<Move> ended = plan.moves().stream().filter(each -> each.state() != MoveState.PENDING);
        return with(next.withMoves(Stream.concat(ended, next.moves().stream()).toList()));
    }

    /** Without pending moves, so that it is planned again. */
    Rebalance unplanned() {
        return replanned(plan.withMoves(List.of()));
    }

    Rebalance withGroups(List<Integer> next) {
        List<Integer> leaving = without.stream().filter(next::contains).toList();
        return new Rebalance(id, state, isAutomatic, next, leaving, plan, "").unplanned();
    }

    Rebalance withMoveEnded(Move move, MoveState end, String reason) {
        return with(plan.withMoves(plan.moves().stream()
                .map(each -> each.equals(move) ? move.ended(end, reason) : each)
                .toList()));
    }

    Rebalance with(RebalancePlan next) {
        return new Rebalance(id, state, isAutomatic, groups, without, next, "");
    }
}
