package io.synap.protocol.state;

import java.util.List;

/**
 * One shard group's record of where a shard is served. Immutable.
 *
 * @param group the other shard group that owns the shard or is receiving it; 0 if the shard is served locally, see
 *     {@link #isSuperseded}
 * @param epoch the number of migrations of the shard so far; the record with the higher epoch wins
 */
public record ShardPlacement(State state, int group, long epoch) {

    /** The placement of a shard that has never migrated. */
    public static final ShardPlacement INITIAL = new ShardPlacement(State.SERVED, 0, 0);

    /**
     * Returns whether another group has taken over the shard, or its owner after a cutover is unknown. The local copy
     * may contain writes that no other group has, so it is kept, but not served.
     */
    public boolean isSuperseded() {
        return state == State.SERVED && group != 0;
    }

    /**
     * Returns whether this group owns the shard: it serves the shard, or the migration target has not yet confirmed
     * receipt.
     */
    public boolean isOwned() {
        return state == State.LEAVING || (state == State.SERVED && !isSuperseded());
    }

    public enum State {
        /** This group serves the shard, unless the placement is superseded. */
        SERVED(0),
        /**
         * The shard is frozen for migration. Its data is kept until the target group confirms that it has all of it.
         */
        LEAVING(1),
        /** Another group owns the shard, and the local shard is empty. */
        AWAY(2),
        /** Another group still serves the shard, and is sending a copy to this group. */
        ARRIVING(3);

        private static final List<State> BY_CODE = List.of(values());

        private final int code;

        State(int code) {
            this.code = code;
        }

        /** Returns the code that is stored in the operation log and in shard images. */
        public int code() {
            return code;
        }

        public static State ofCode(int code) {
            return BY_CODE.get(code);
        }
    }
}
