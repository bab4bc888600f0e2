package io.synap.client.kv;

/**
 * Keyspace statistics. The operation counters start at zero when the server starts. Immutable.
 *
 * @param expiringKeys the number of keys with a TTL
 * @param memoryBytes the memory used by all data: keys, queues, rooms and topics
 * @param hitRate the share of reads that found their key, from 0 to 1
 */
public record KvStats(
        long keys,
        long expiringKeys,
        long memoryBytes,
        long gets,
        long sets,
        long deletes,
        long hits,
        long misses,
        double hitRate) {}
