package io.synap.engine.stream;

import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.index.PagedIndex;
import io.synap.engine.retry.DeliveryFailureHistory;
import io.synap.engine.retry.RedriveJob;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.protocol.oplog.SharedGroupOperationCodec;

/**
 * Writes and reads shared consumer groups as shard image items. Stateless.
 *
 * <p>Each item is keyed by the room's name, and starts with the i32 group number. A SHARED_IMAGE continues with the
 * group's name, settings, position, redrive and consumers. The other items contain pending entries or dead letters,
 * each with its consumer number and failure history. A byte string is an i32 length, then the bytes.
 */
final class ConsumerGroupImageCodec {
    /** The size of the fields that {@link #putConfig} writes, in their order. */
    private static final int CONFIG_BYTES = 8 + 4 + 8 + 8 + 1 + 4 + 4;

    /**
     * Group number, settings, five i64s of position and delivery counter, last consumer and redrive number, counters,
     * redrive flag and consumer count.
     */
    private static final int FIXED_BYTES = 4 + CONFIG_BYTES + 5 * 8 + 2 * 4 + ConsumerGroupCounters.BYTES + 1 + 4;

    /** A consumer's number, name length, creation time and last activity time. */
    private static final int CONSUMER_BYTES = 4 + 4 + 8 + 8;
    /** The size of a pending event: seven i64, three i32, two u8, an i32 length. */
    private static final int ENTRY_BYTES = 7 * 8 + 3 * 4 + 2 + 4;

    private ConsumerGroupImageCodec() {}

    static long bytes(SharedConsumerGroup group) {
        long body = FIXED_BYTES + 4L + group.name().length;
        RedriveJob job = group.redrive;
        body += job == null ? 0 : job.bytes();
        for (GroupConsumer consumer : group.consumers()) {
            body += CONSUMER_BYTES + consumer.name().length;
        }
        return group.room.itemBytes(body);
    }

    static void write(SharedConsumerGroup group, ShardImageBuffer target) {
        ShardImageItemWriter body =
                begin(target, OperationType.SHARED_IMAGE, group).putBytes(group.name());
        putConfig(body, group.config);
        body.putLongs(group.cursor, group.lastIdMillis, group.lastIdNumber, group.entriesRead, group.deliveryCounter)
                .putInt(group.lastConsumerNumber)
                .putInt(group.lastRedriveNumber);
        group.counters.write(body);
        RedriveJob job = group.redrive;
        body.putByte(job == null ? 0 : 1);
        if (job != null) {
            job.write(body);
        }
        body.putInt(group.consumerCount());
        for (GroupConsumer consumer : group.consumers()) {
            body.putInt(consumer.number)
                    .putBytes(consumer.name())
                    .putLong(consumer.createdMillis)
                    .putLong(consumer.activeMillis);
        }
        target.end(body);
    }

    /** Reads a group's state from an item, starting after its settings. */
    static void read(SharedConsumerGroup group, OperationBodyReader item) {
        group.cursor = item.getLong();
        group.lastIdMillis = item.getLong();
        group.lastIdNumber = item.getLong();
        group.entriesRead = item.getLong();
        group.deliveryCounter = item.getLong();
        group.lastConsumerNumber = item.getInt();
        group.lastRedriveNumber = item.getInt();
        group.counters.read(item);
        group.redrive = item.getByte() == 0 ? null : RedriveJob.read(item);
        for (int remainingConsumers = item.getInt(); remainingConsumers > 0; remainingConsumers--) {
            int number = item.getInt();
            GroupConsumer consumer = new GroupConsumer(item.getByteArray(), number, item.getLong());
            consumer.activeMillis = item.getLong();
            group.addConsumer(consumer);
        }
    }

    /**
     * Reads a pending entry into a block. Until the block is attached to its group, its slot field holds the consumer's
     * number.
     */
    static long readEntry(OperationBodyReader item, int groupNumber, ConsumerGroupMemory memory) {
        long offset = item.getLong();
        long entry = memory.blocks.allocate(PendingStreamEntry.BYTES);
        PendingStreamEntry.create(entry, groupNumber, offset, item.getLong(), item.getLong());
        PendingStreamEntry.setDeliveredAt(entry, item.getLong());
        PendingStreamEntry.setDeadline(entry, item.getLong());
        PendingStreamEntry.setDeliveryNumber(entry, item.getLong());
        PendingStreamEntry.setFirstDeliveredAt(entry, item.getLong());
        PendingStreamEntry.setSlot(entry, item.getInt());
        PendingStreamEntry.setDeliveries(entry, item.getInt());
        PendingStreamEntry.setRedrive(entry, item.getInt());
        PendingStreamEntry.setState(entry, item.getByte());
        PendingStreamEntry.setReason(entry, item.getByte());
        long failures = item.nextBytesAddress();
        int length = item.lastBytesLength();
        if (length > DeliveryFailureHistory.BYTES_MAX
                || (length > 0 && length != DeliveryFailureHistory.bytes(failures))) {
            throw new IllegalStateException("the failures of a pending event are malformed");
        }
        if (length > 0) {
            long copy = memory.failures.allocate(length);
            RawMemory.copy(failures, copy, length);
            PendingStreamEntry.setFailures(entry, copy);
        }
        return entry;
    }

    private static ShardImageItemWriter begin(ShardImageBuffer target, byte type, SharedConsumerGroup group) {
        return group.room.beginItem(target, type).putInt(group.number);
    }

    static void putConfig(ShardImageItemWriter body, Config config) {
        body.putLong(config.leaseMillis())
                .putInt(config.deliveriesMax())
                .putLong(config.backoffMinMillis())
                .putLong(config.backoffMaxMillis())
                .putByte(SharedGroupOperationCodec.retentionCode(config))
                .putInt(config.deadLettersMax())
                .putInt(config.pendingMax());
    }

    /**
     * Writes pages of a group's entries to a snapshot.
     *
     * @param dead true for the dead letters, false for the pending entries
     */
    record Entries(SharedConsumerGroup group, boolean dead) implements PagedIndex.BlockOwner {
        @Override
        public long imageBytes(long entry) {
            return ENTRY_BYTES + (long) DeliveryFailureHistory.bytes(PendingStreamEntry.failures(entry));
        }

        @Override
        public long pageBytes() {
            // Each page starts an item with the 4-byte group number.
            return group.room.itemBytes(4);
        }

        @Override
        public void write(PagedIndex.Page page, ShardImageBuffer target) {
            ShardImageItemWriter body = begin(target, type(), group);
            for (int slot = 0; slot < page.slotCount(); slot++) {
                long entry = page.block(slot);
                if (entry != 0) {
                    write(entry, body);
                }
            }
            target.end(body);
        }

        /** Writes all entries as one item. */
        void writeAll(ShardImageBuffer target) {
            PagedIndex index = dead ? group.pendingEntries.deadLetters : group.pendingEntries.pending;
            long bytes = pageBytes();
            for (long offset = index.ceiling(0); offset >= 0; offset = index.ceiling(offset + 1)) {
                bytes += imageBytes(index.get(offset));
            }
            target.ensure(bytes);
            ShardImageItemWriter body = begin(target, type(), group);
            for (long offset = index.ceiling(0); offset >= 0; offset = index.ceiling(offset + 1)) {
                write(index.get(offset), body);
            }
            target.end(body);
        }

        private byte type() {
            return dead ? OperationType.SHARED_DEAD_IMAGE : OperationType.SHARED_PENDING_IMAGE;
        }

        private void write(long entry, ShardImageItemWriter body) {
            GroupConsumer consumer = group.holder(entry);
            long failures = PendingStreamEntry.failures(entry);
            body.putLong(PendingStreamEntry.offset(entry))
                    .putLong(PendingStreamEntry.idMillis(entry))
                    .putLong(PendingStreamEntry.idNumber(entry))
                    .putLong(PendingStreamEntry.deliveredAt(entry))
                    .putLong(PendingStreamEntry.deadline(entry))
                    .putLong(PendingStreamEntry.deliveryNumber(entry))
                    .putLong(PendingStreamEntry.firstDeliveredAt(entry))
                    .putInt(consumer == null ? 0 : consumer.number)
                    .putInt(PendingStreamEntry.deliveries(entry))
                    .putInt(PendingStreamEntry.redrive(entry))
                    .putByte(PendingStreamEntry.state(entry))
                    .putByte(PendingStreamEntry.reasonCode(entry))
                    .putBytes(failures, DeliveryFailureHistory.bytes(failures));
        }
    }
}
