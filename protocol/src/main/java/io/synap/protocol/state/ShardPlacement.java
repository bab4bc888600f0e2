package io.synap.protocol.state;

import java.util.List;

/**
 * Where a shard is served, as far as one group of a cluster has recorded it. Immutable.
 *
 * @param group the group that has the shard, or gets it from this one; 0 if it is served here, see {@link #isSuperseded}
 * @param moves how often the shard has moved until then; of two records the one with more moves counts
 */
public record ShardPlacement(State state, int group, long moves) {

    /** A shard that has never moved. */
    public static final ShardPlacement FIRST = new ShardPlacement(State.SERVED, 0, 0);

    /**
     * Whether another group has the shard after a take-over, or its owner after a cutover is not known. The copy here can have writes that
     * no other group has, so it is kept, but no client uses it.
     */
    public boolean isSuperseded() {
        return state == State.SERVED && group != 0;
    }

    /** Whether the shard belongs to this group: it is served here, or the other group has not confirmed its arrival. */
    public boolean isOwned() {
        return state == State.LEAVING || (state == State.SERVED && !isSuperseded());
    }

    public enum State {
        /** Clients use it here, unless it is superseded. */
        SERVED(0),
        /** It does not change any more. Its data stays until the other group confirms that it has everything. */
        LEAVING(1),
        /** It is empty here. */
        AWAY(2),
        /** The other group serves it, and sends a copy. */
        ARRIVING(3);

        private static final List<State> BY_CODE = List.of(values());

        private final int code;

        State(int code) {
            this.code = code;
        }

        /** Its number in the log and in images. */
        public int code() {
            return code;
        }

        public static State ofCode(int code) {
            return BY_CODE.get(code);
        }
    }
}
