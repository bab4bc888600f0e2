package io.synap.protocol.operation;

import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.tiering.RunId;
import java.util.List;

/** An operation on the shard itself, not on a key, queue, room or topic. */
public sealed interface ShardControlOperation extends Operation {
    /**
     * Advances the time: removes at most {@code itemsMax} due items, earliest first.
     *
     * @param expired the keys that were removed, in order; empty before the operation is applied, and in logs of
     * earlier versions. It has no effect on what is removed.
     */
    record Advance(long itemsMax, List<Bytes> expired) implements ShardControlOperation {
        public Advance(long itemsMax) {
            this(itemsMax, List.of());
        }
    }

    /**
     * Skips numbers in everything that the shard counts and users see: its sequence, ids, offsets, receipts. A server
     * that may have lost operations starts with it, so that no number is used twice. See {@link EpochSequenceNumbers}.
     */
    record Skip() implements ShardControlOperation {}

    /**
     * Keeps the reply to a request of a session, whose changes are the other operations of the same record. It also keeps
     * the outcome of an operation that changed nothing, and the number of a retry.
     *
     * @param command tells the request from those of other commands
     * @param reply empty if it is too large to be kept
     */
    record Remember(long command, Bytes reply) implements ShardControlOperation {}

    /** Sets where the shard is served. A shard that is away or arrives loses all data of clients. */
    record Place(ShardPlacement placement) implements ShardControlOperation {}

    /** Keeps the next bytes of a shard that arrives, at least one; see {@link ShardMigrationFrames}. */
    record Piece(Bytes bytes) implements ShardControlOperation {}

    /**
     * Keeps the history files of these runs, present or not, until the shard that arrives is served or away.
     *
     * @param runs at most {@link #RUNS_MAX}
     */
    record Hold(List<RunId> runs) implements ShardControlOperation {
        public static final int RUNS_MAX = 1024;

        /** The encoded size of a run's id. */
        public static final int RUN_BYTES = 2 * Long.BYTES;
    }

    /**
     * Loads the pieces, and removes them.
     *
     * @param sequence what the copy has reached in the other group; the shard's own is at least this afterwards
     */
    record Load(long sequence) implements ShardControlOperation {}
}
