package io.synap.server.data.feed;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.ValueType;

/**
 * One entry of the change feed: a change of a key, queue, room (stream), topic or consumer group. Immutable.
 *
 * @param operation such as {@code set}, {@code expired} or {@code published}, see {@link ChangeOperationNames}
 * @param name the name of the changed object; empty for a change of a whole shard or of all shards
 * @param sequence the operation's sequence number in its shard, which is also the key's version after the change
 * @param timeMillis when the operation was applied, in epoch milliseconds
 * @param cursor the position after the change; empty if more changes of the same operation follow
 */
public record ChangeFeedEntry(
        ChangedObjectType objectType,
        String operation,
        int database,
        Bytes name,
        int shard,
        long sequence,
        long timeMillis,
        Detail detail,
        String cursor) {
    /** The data of a change. */
    public sealed interface Detail {
        record None() implements Detail {}

        /**
         * The key's value after the change.
         *
         * @param deadlineMillis when the key expires, milliseconds since 1970; 0 for never
         */
        record Value(Bytes bytes, long deadlineMillis) implements Detail {}

        /** The value is too long to be part of the change. */
        record LongValue(long bytes, long deadlineMillis) implements Detail {}

        /** The key is or was a collection, whose content is not part of the change. */
        record Collection(ValueType type) implements Detail {}

        /** The key was changed again, so the value after this change is unknown. */
        record Superseded() implements Detail {}

        /** The value is not in the log, and has migrated to another shard group. */
        record Migrated() implements Detail {}

        /** The flush or swap affects only these shards; bit i is shard i. */
        record InShards(long shards) implements Detail {}

        /** The key was renamed. */
        record RenamedTo(Bytes target) implements Detail {}

        /** The key received the value of another key, which was renamed. */
        record RenamedFrom(Bytes source, Detail value) implements Detail {}

        /** The number of messages, events or items. */
        record Count(long items) implements Detail {}

        /** The change concerns a group of the room. */
        record InGroup(Bytes group) implements Detail {}
    }

    static final int OVERHEAD_BYTES = 512;

    ChangeFeedEntry withDetail(Detail other) {
        return new ChangeFeedEntry(objectType, operation, database, name, shard, sequence, timeMillis, other, cursor);
    }

    ChangeFeedEntry withCursor(String other) {
        return new ChangeFeedEntry(objectType, operation, database, name, shard, sequence, timeMillis, detail, other);
    }

    /** Hides the other name of a rename: the source appears as deleted, and the target as set. */
    ChangeFeedEntry withoutRenameCounterpart() {
        boolean renamed = detail instanceof Detail.RenamedTo;
        byte removal = objectType == ChangedObjectType.KV ? OperationType.DELETE : OperationType.ROOM_DELETE;
        return new ChangeFeedEntry(
                objectType,
                renamed ? ChangeOperationNames.of(removal) : operation,
                database,
                name,
                shard,
                sequence,
                timeMillis,
                detail instanceof Detail.RenamedFrom from ? from.value() : new Detail.None(),
                cursor);
    }

    /** Approximate size in memory, in bytes. */
    public int estimatedBytes() {
        return OVERHEAD_BYTES + name.length() + cursor.length() + estimatedBytes(detail);
    }

    private static int estimatedBytes(Detail detail) {
        return switch (detail) {
            case Detail.Value value -> value.bytes().length();
            case Detail.RenamedFrom renamed -> renamed.source().length() + estimatedBytes(renamed.value());
            case Detail.None ignored -> 0;
            case Detail.Collection ignored -> 0;
            case Detail.LongValue ignored -> 0;
            case Detail.Superseded ignored -> 0;
            case Detail.Migrated ignored -> 0;
            case Detail.InShards ignored -> 0;
            case Detail.RenamedTo renamed -> renamed.target().length();
            case Detail.Count ignored -> 0;
            case Detail.InGroup inGroup -> inGroup.group().length();
        };
    }
}
