package io.synap.engine.stream;

import io.synap.engine.memory.KeyHash;
import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.engine.retry.RedriveJob;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.state.ShardDigestRange;
import java.util.Arrays;

/** Calculates the digest of a shared consumer group, which is equal on every replica. Stateless. */
final class ConsumerGroupDigest {
    private ConsumerGroupDigest() {}

    static long of(SharedConsumerGroup group, ShardDigestRange range) {
        long digest =
                KeyHash.mix(Arrays.hashCode(group.room.name()), Arrays.hashCode(group.name())) + group.room.database();
        SharedGroupOperation.Config config = group.config;
        for (long field : new long[] {
            config.leaseMillis(),
            config.deliveriesMax(),
            config.backoffMinMillis(),
            config.backoffMaxMillis(),
            config.retainsUnprocessed() ? 1 : 0,
            config.deadLettersMax(),
            config.pendingMax(),
            config.keepsDeadLetters() ? 1 : 0,
            group.cursor,
            group.lastIdMillis,
            group.lastIdNumber,
            group.entriesRead,
            group.deliveryCounter,
            group.lastConsumerNumber
        }) {
            digest = KeyHash.mix(digest, field);
        }
        digest = KeyHash.mix(digest, group.counters.digest());
        RedriveJob job = group.redrive;
        digest = KeyHash.mix(digest, job == null ? 0 : job.digest());
        for (GroupConsumer consumer : group.consumers()) {
            digest = KeyHash.mix(digest, Arrays.hashCode(consumer.name()));
            digest = KeyHash.mix(digest, consumer.number);
            digest = KeyHash.mix(digest, consumer.createdMillis);
            digest = KeyHash.mix(digest, consumer.activeMillis);
            digest = KeyHash.mix(digest, consumer.pending);
        }
        Entries entries = new Entries(group, digest, range);
        var _ = group.visitPending(null, 0, Integer.MAX_VALUE, entries);
        var _ = group.visitDeadLetters(0, Integer.MAX_VALUE, entries);
        return entries.digest;
    }

    private static final class Entries implements SharedConsumerGroup.PendingVisitor {
        private final SharedConsumerGroup group;
        private final ShardDigestRange range;
        private long digest;

        Entries(SharedConsumerGroup group, long digest, ShardDigestRange range) {
            this.group = group;
            this.range = range;
            this.digest = digest;
        }

        @Override
        public boolean pending(long pending) {
            if (!range.containsItem(PendingStreamEntry.offset(pending))) {
                return true;
            }
            GroupConsumer holder = group.holder(pending);
            for (long field : new long[] {
                PendingStreamEntry.offset(pending),
                PendingStreamEntry.idMillis(pending),
                PendingStreamEntry.idNumber(pending),
                PendingStreamEntry.deliveredAt(pending),
                PendingStreamEntry.firstDeliveredAt(pending),
                PendingStreamEntry.deadline(pending),
                PendingStreamEntry.deliveryNumber(pending),
                PendingStreamEntry.deliveries(pending),
                PendingStreamEntry.state(pending),
                PendingStreamEntry.reasonCode(pending),
                PendingStreamEntry.redrive(pending),
                holder == null ? 0 : holder.number
            }) {
                digest = KeyHash.mix(digest, field);
            }
            long failures = PendingStreamEntry.failures(pending);
            if (failures != 0) {
                digest = KeyHash.mix(digest, KeyHash.hash(failures, DeliveryFailureHistory.bytes(failures), 0));
            }
            return true;
        }
    }
}
