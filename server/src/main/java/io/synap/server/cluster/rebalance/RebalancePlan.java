package io.synap.server.cluster.rebalance;

import java.util.List;

/**
 * The migrations of a rebalance, and the resulting distribution. Immutable.
 *
 * @param obstacles why the groups cannot be balanced further; empty if they are balanced after the moves
 */
public record RebalancePlan(List<Move> moves, List<GroupShare> shares, List<String> obstacles) {

    static final RebalancePlan EMPTY = new RebalancePlan(List.of(), List.of(), List.of());

    /** The state of a move. */
    public enum MoveState {
        PENDING,
        DONE,
        FAILED
    }

    /**
     * One shard migration.
     *
     * @param bytes the shard's memory usage at planning time
     * @param reason why the migration failed; otherwise empty
     * @param diskBytes the size of the shard's history files at planning time
     */
    public record Move(int shard, int from, int to, long bytes, MoveState state, String reason, long diskBytes) {
        Move ended(MoveState finalState, String failureReason) {
            return new Move(shard, from, to, bytes, finalState, failureReason, diskBytes);
        }
    }

    /** A group's shards, memory and history files before and after the planned migrations. */
    public record GroupShare(
            int group,
            int shards,
            long bytes,
            int plannedShards,
            long plannedBytes,
            long diskBytes,
            long plannedDiskBytes) {}

    /** The moves in a state. */
    public List<Move> moves(MoveState state) {
        return moves.stream().filter(move -> move.state() == state).toList();
    }

    /** The size of the shards whose moves are in a state. */
    public long bytes(MoveState state) {
        return moves(state).stream().mapToLong(Move::bytes).sum();
    }

    /** The size of the history files of the shards whose moves are in a state. */
    public long diskBytes(MoveState state) {
        return moves(state).stream().mapToLong(Move::diskBytes).sum();
    }

    RebalancePlan withMoves(List<Move> nextMoves) {
        return new RebalancePlan(nextMoves, shares, obstacles);
    }
}
