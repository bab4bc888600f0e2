package io.synap.engine.topic;

import java.util.Comparator;

/** A member of an exclusive consumer group, with its session. Confined to its shard's lock. */
final class ConsumerGroupMember {
    /** Orders members by the end of their sessions. */
    static final Comparator<ConsumerGroupMember> BY_DEADLINE = Comparator.comparingLong(
                    (ConsumerGroupMember member) -> member.deadline)
            .thenComparingLong(member -> member.number);

    final ExclusiveConsumerGroup group;
    final byte[] id;
    final long sessionTimeoutMillis;
    /** The sequence at which it joined, which is unique in the shard. */
    final long number;

    /** When the session ends. It is changed only while the member is not in the set ordered by deadlines. */
    long deadline;
    /**
     * Whether the member rebalances cooperatively: it reports when it has stopped reading a revoked partition, and no
     * other member gets the partition before that.
     */
    boolean cooperative;
    /** Its index among the group's members, which is set whenever partitions are assigned. */
    int index;

    ConsumerGroupMember(
            ExclusiveConsumerGroup group, byte[] id, long sessionTimeoutMillis, long number, long deadline) {
        this.group = group;
        this.id = id;
        this.sessionTimeoutMillis = sessionTimeoutMillis;
        this.number = number;
        this.deadline = deadline;
    }
}
