package io.synap.server.cluster.rebalance;

import java.util.List;

/**
 * The migrations of a rebalance, and what they lead to. Immutable.
 *
 * @param obstacles why the groups cannot become more even; none if they are even after the moves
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
     * One migration.
     *
     * @param bytes the memory of the shard when it was planned
     * @param reason why it has failed; otherwise empty
     * @param diskBytes the size of its history files at that time
     */
    public record Move(int shard, int from, int to, long bytes, MoveState state, String reason, long diskBytes) {
        Move ended(MoveState next, String why) {
            return new Move(shard, from, to, bytes, next, why, diskBytes);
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
        return moves.stream().filter(each -> each.state() == state).toList();
    }

    /** The size of the shards whose moves are in a state. */
    public long bytes(MoveState state) {
        return moves(state).stream().mapToLong(Move::bytes).sum();
    }

    /** The size of the history files of the shards whose moves are in a state. */
    public long diskBytes(MoveState state) {
        return moves(state).stream().mapToLong(Move::diskBytes).sum();
    }

    RebalancePlan withMoves(List<Move> next) {
        return new RebalancePlan(next, shares, obstacles);
    }
}
