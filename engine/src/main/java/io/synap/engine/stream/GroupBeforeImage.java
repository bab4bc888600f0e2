package io.synap.engine.stream;

import io.synap.engine.family.UndoJournal;
import io.synap.engine.retry.RedriveJob;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a shared group before its first change in a transaction. Confined to its shard's lock. The group's
 * consumers and pending entries have their own journal entries.
 */
final class GroupBeforeImage implements UndoJournal.Entry {
    /** The approximate size of the copied fields. */
    static final int BYTES = 96 + ConsumerGroupCounters.BYTES;

    private final ConsumerGroupStore store;
    private final SharedConsumerGroup group;
    private final Config config;
    private final long cursor;
    private final long lastIdMillis;
    private final long lastIdNumber;
    private final long entriesRead;
    private final long deliveryCounter;
    private final int lastConsumerNumber;
    private final int lastRedriveNumber;
    private final long scheduledDeadline;
    private final ConsumerGroupCounters counters = new ConsumerGroupCounters();
    private final @Nullable RedriveJob redrive;
    private final @Nullable GroupDeliveryThrottle throttle;

    GroupBeforeImage(ConsumerGroupStore store, SharedConsumerGroup group) {
        this.store = store;
        this.group = group;
        this.config = group.config;
        this.cursor = group.cursor;
        this.lastIdMillis = group.lastIdMillis;
        this.lastIdNumber = group.lastIdNumber;
        this.entriesRead = group.entriesRead;
        this.deliveryCounter = group.deliveryCounter;
        this.lastConsumerNumber = group.lastConsumerNumber;
        this.lastRedriveNumber = group.lastRedriveNumber;
        this.scheduledDeadline = group.scheduledDeadline;
        this.counters.copyFrom(group.counters);
        this.redrive = group.redrive == null ? null : group.redrive.copy();
        this.throttle = group.throttle == null ? null : group.throttle.copy();
    }

    @Override
    public void rollBack() {
        group.config = config;
        group.cursor = cursor;
        group.lastIdMillis = lastIdMillis;
        group.lastIdNumber = lastIdNumber;
        group.entriesRead = entriesRead;
        group.deliveryCounter = deliveryCounter;
        group.lastConsumerNumber = lastConsumerNumber;
        group.lastRedriveNumber = lastRedriveNumber;
        group.counters.copyFrom(counters);
        group.redrive = redrive;
        group.throttle = throttle;
        store.schedule(group, scheduledDeadline);
    }
}
