package io.synap.server.cluster.rebalance;

import io.synap.server.cluster.rebalance.RebalancePlan.Move;
import io.synap.server.cluster.rebalance.RebalancePlan.MoveState;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A rebalance and its progress. Immutable. Group 1 stores the most recent one as a system record.
 *
 * @param id the sequence number of the rebalance in this cluster; 0 for none and for a dry run
 * @param isAutomatic whether a joining group triggered the rebalance
 * @param groups the participating shard groups, in ascending order
 * @param without the participating groups that must end up with no shards, in ascending order
 * @param waitsFor why the rebalance is currently blocked; otherwise empty
 */
public record Rebalance(
        long id,
        State state,
        boolean isAutomatic,
        List<Integer> groups,
        List<Integer> without,
        RebalancePlan plan,
        String waitsFor) {

    /** The state of a rebalance. The only transitions are from {@code RUNNING} to {@code DONE} or {@code CANCELLED}. */
    public enum State {
        NONE,
        /** A dry run. */
        PLANNED,
        RUNNING,
        DONE,
        CANCELLED
    }

    static final Rebalance NONE =
            new Rebalance(0, State.NONE, /* isAutomatic= */ false, List.of(), List.of(), RebalancePlan.EMPTY, "");

    /** Whether the groups are as balanced as their shard sizes allow, or will be after the plan. */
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

    Rebalance withState(State nextState) {
        return new Rebalance(id, nextState, isAutomatic, groups, without, plan, "");
    }

    Rebalance waitingFor(String reason) {
        return new Rebalance(id, state, isAutomatic, groups, without, plan, reason);
    }

    /** Returns a copy with another plan for the remaining work. Finished moves are kept. */
    Rebalance replanned(RebalancePlan nextPlan) {
        Stream<Move> ended = plan.moves().stream().filter(plannedMove -> plannedMove.state() != MoveState.PENDING);
        return withPlan(nextPlan.withMoves(
                Stream.concat(ended, nextPlan.moves().stream()).toList()));
    }

    /** Returns a copy without pending moves, which makes the coordinator plan again. */
    Rebalance unplanned() {
        return replanned(plan.withMoves(List.of()));
    }

    Rebalance withGroups(List<Integer> nextGroups) {
        List<Integer> leaving = without.stream().filter(nextGroups::contains).toList();
        return new Rebalance(id, state, isAutomatic, nextGroups, leaving, plan, "").unplanned();
    }

    Rebalance withMoveEnded(Move move, MoveState finalState, String reason) {
        return withPlan(plan.withMoves(plan.moves().stream()
                .map(plannedMove -> plannedMove.equals(move) ? move.ended(finalState, reason) : plannedMove)
                .toList()));
    }

    Rebalance withPlan(RebalancePlan nextPlan) {
        return new Rebalance(id, state, isAutomatic, groups, without, nextPlan, "");
    }
}
