package io.synap.protocol.oplog;

import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.tiering.HistoryFileId;
import java.util.List;

/** An operation on the shard itself, not on a key, queue, room or topic. */
public sealed interface ShardControlOperation extends Operation {
    /**
     * Advances the time: removes at most {@code itemsMax} due items, earliest first.
     *
     * @param expired the keys that were removed, in order; empty before the operation is applied, and in logs of
     * earlier versions. It has no effect on what is removed.
     */
    record ExpireDueItems(long itemsMax, List<Bytes> expired) implements ShardControlOperation {
        public ExpireDueItems(long itemsMax) {
            this(itemsMax, List.of());
        }
    }

    /**
     * Skips ahead in all counters of the shard that users see: its sequence, ids, offsets and receipts. A server that
     * may have lost operations executes this first, so that no number is used twice. See {@link EpochSequenceNumbers}.
     */
    record SkipSequences() implements ShardControlOperation {}

    /**
     * Makes all counters of a recovered shard continue from a number, also those of queues, rooms and groups that are
     * created later. A counter that has already reached it skips ahead. See {@link Incarnations}.
     */
    record StartIncarnation(long incarnation) implements ShardControlOperation {}

    /**
     * Caches the reply to a request of an idempotency session, whose changes are the other operations of the same log
     * record. It is also used to cache the outcome of an operation that changed nothing, and the number of a retry.
     *
     * @param command distinguishes the request from requests of other commands
     * @param reply empty if the reply is too large to be cached
     */
    record CacheReply(long command, Bytes reply) implements ShardControlOperation {}

    /**
     * Overwrites the values and replies that the shard's idempotency sessions have cached. A retry of such a request
     * fails with RESULT_FORGOTTEN, and is not executed again.
     */
    record ForgetCachedValues() implements ShardControlOperation {}

    /**
     * Sets which shard group serves the shard. A shard that has migrated away, or starts to migrate in, loses all
     * client data.
     */
    record SetPlacement(ShardPlacement placement) implements ShardControlOperation {}

    /** Stores the next bytes, at least one, of an incoming shard migration; see {@link ShardMigrationFrames}. */
    record MigrationChunk(Bytes bytes) implements ShardControlOperation {}

    /**
     * Protects history files (stream segments on disk) from deletion until an incoming shard migration completes or is
     * abandoned. The files need not exist yet.
     *
     * @param fileIds the file ids, at most {@link #FILES_MAX}
     */
    record RetainHistoryFiles(List<HistoryFileId> fileIds) implements ShardControlOperation {
        public static final int FILES_MAX = 1024;

        /** The encoded size of a history file id. */
        public static final int FILE_ID_BYTES = 2 * Long.BYTES;
    }

    /**
     * Loads the stored migration chunks into the shard, and removes them.
     *
     * @param sequence the sequence that the copy has reached in the source group; the shard's sequence is at least this
     *     afterwards
     */
    record LoadMigrationChunks(long sequence) implements ShardControlOperation {}
}
