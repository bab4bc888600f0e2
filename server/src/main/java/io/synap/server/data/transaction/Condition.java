package io.synap.server.data.transaction;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.command.CommandShards;
import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** A condition for the commit of a transaction: a watch, or a step {@code transaction.require}. Immutable. */
sealed interface Condition {
    /** The shard that it reads, as a mask; bit i is shard i. */
    long shards();

    /** Always holds. A client adds it so that a server without rollback refuses the transaction. */
    record Always() implements Condition {
        @Override
        public long shards() {
            return 0;
        }
    }

    /** @param version 0 if the key must be absent */
    record KeyVersion(Bytes key, long version) implements Condition {
        @Override
        public long shards() {
            return CommandShards.maskOf(key.toArray());
        }
    }

    /** @param nextOffset 0 if the room must be absent */
    record RoomOffset(Bytes room, long nextOffset) implements Condition {
        @Override
        public long shards() {
            return CommandShards.maskOf(room.toArray());
        }
    }

    /** The queue must exist, and these deliveries must still be leased. */
    record Leases(Bytes queue, List<Receipt> receipts) implements Condition {
        /** @param delivery the delivery number; 0 for the current one */
        record Receipt(String text, long messageId, int delivery) {}

        @Override
        public long shards() {
            return CommandShards.maskOf(queue.toArray());
        }
    }

    /** @param offset empty if the exclusive group must not have committed one yet */
    record CommittedOffset(Bytes group, long partition, OptionalLong offset) implements Condition {
        @Override
        public long shards() {
            return CommandShards.maskOf(group.toArray());
        }
    }

    /** A condition on the value of a key, or of a field of its hash. */
    record OnValue(Bytes key, Optional<Bytes> field, Comparison comparison) implements Condition {
        @Override
        public long shards() {
            return CommandShards.maskOf(key.toArray());
        }
    }

    sealed interface Comparison {}

    record Absent(boolean isAbsent) implements Comparison {}

    /** @param isJson whether another JSON text of the same value is equal too */
    record Equals(Bytes value, boolean isJson) implements Comparison {}

    /** The bounds are inclusive. A missing value counts as 0. */
    record Range(Optional<BigDecimal> atLeast, Optional<BigDecimal> atMost) implements Comparison {}
}
