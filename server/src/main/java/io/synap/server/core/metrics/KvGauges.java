package io.synap.server.core.metrics;

/** The metrics that the store provides. Called outside of the event loops; values may be slightly outdated. */
public interface KvGauges {
    /** The number of keys in one of the 64 shards. */
    long keys(int shard);

    /** The size of the stored data in bytes, as counted for {@code memory.max}. */
    long usedBytes();

    /** The off-heap memory that is allocated from the operating system, in bytes. */
    long reservedBytes();

    /** The maximum of {@code memory.max} in bytes. */
    long maxBytes();

    /** The used bytes of queues, rooms, topics and sessions. */
    long messagesBytes();

    /** The maximum for these, by {@code memory.messages_percent_max}. */
    long messagesMaxBytes();
}
