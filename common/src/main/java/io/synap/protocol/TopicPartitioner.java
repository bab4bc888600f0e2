package io.synap.protocol;

import io.synap.protocol.memory.RawMemory;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Names the partitions of a topic and finds the partition of a key. Thread-safe, no state.
 *
 * <p>Partition 3 of the topic {@code orders} is the room {@code orders/3}. The names differ, so the partitions spread
 * over slots and shards. If the topic's name has a part in braces, they all stay in one slot, by the rule of
 * {@link HashSlots}.
 *
 * <p>A key belongs to partition (murmur2(key) &amp; 0x7fffffff) mod partitions, as with Kafka's producers, so records
 * imported from Kafka keep their partitions. Source of the hash: MurmurHash2 by Austin Appleby, with Kafka's seed.
 */
public final class TopicPartitioner {
    /** The largest number of partitions that a topic can have. */
    public static final int PARTITIONS_MAX = 1_000_000;

    private static final int SEED = 0x9747b28c;
    private static final int MULTIPLIER = 0x5bd1e995;
    private static final byte SEPARATOR = '/';

    private TopicPartitioner() {}

    /** The name of a partition's room. */
    public static byte[] roomOf(byte[] topic, int partition) {
        byte[] number = Integer.toString(partition).getBytes(StandardCharsets.US_ASCII);
        byte[] room = Arrays.copyOf(topic, topic.length + 1 + number.length);
        room[topic.length] = SEPARATOR;
        System.arraycopy(number, 0, room, topic.length + 1, number.length);
        return room;
    }

    /** The partition number in a room's name; -1 if the name is not that of a partition. */
    public static int partitionOfRoom(byte[] room) {
        int number = 0;
        int from = room.length;
        for (int placeValue = 1;
                from > 0 && room[from - 1] >= '0' && room[from - 1] <= '9' && placeValue < PARTITIONS_MAX;
                placeValue *= 10) {
            number += (room[--from] - '0') * placeValue;
        }
        boolean hasSuffix = from > 1 && from < room.length && room[from - 1] == SEPARATOR;
        // A partition number has no leading zero.
        return hasSuffix && (room[from] != '0' || from == room.length - 1) ? number : -1;
    }

    /** The topic in the name of a partition's room, see {@link #partitionOfRoom}. */
    public static byte[] topicOfRoom(byte[] room) {
        int end = room.length - 1;
        while (room[end] != SEPARATOR) {
            end--;
        }
        return Arrays.copyOf(room, end);
    }

    /** The partition that a key in native memory belongs to. */
    public static int partitionOf(long keyAddress, int length, int partitions) {
        return (murmur2(keyAddress, length) & 0x7fff_ffff) % partitions;
    }

    /**
     * The partition of a numbered request without a key. Fibonacci hashing spreads a session's publishes evenly, even if
     * other commands take some of its numbers.
     */
    public static int partitionOfRequest(long session, long number, int partitions) {
        return (int) Math.unsignedMultiplyHigh((session + number) * 0x9e3779b97f4a7c15L, partitions);
    }

    static int murmur2(long address, int length) {
        int hash = SEED ^ length;
        int alignedLength = length & ~3;
        for (int i = 0; i < alignedLength; i += 4) {
            int word = RawMemory.getInt(address + i) * MULTIPLIER;
            word ^= word >>> 24;
            hash = (hash * MULTIPLIER) ^ (word * MULTIPLIER);
        }
        if (length > alignedLength) {
            int tailBytes = 0;
            for (int i = length - 1; i >= alignedLength; i--) {
                tailBytes = (tailBytes << 8) | RawMemory.getUnsignedByte(address + i);
            }
            hash = (hash ^ tailBytes) * MULTIPLIER;
        }
        hash ^= hash >>> 13;
        hash *= MULTIPLIER;
        return hash ^ (hash >>> 15);
    }
}
