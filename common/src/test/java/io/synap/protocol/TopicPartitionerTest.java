package io.synap.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.memory.RawMemory;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class TopicPartitionerTest {
    /** The values from Kafka's tests of its hash function. */
    @Test
    void murmur2MatchesKafkaTestVectors() {
        assertThat(murmur2("21")).isEqualTo(-973932308);
        assertThat(murmur2("foobar")).isEqualTo(-790332482);
        assertThat(murmur2("a-little-bit-long-string")).isEqualTo(-985981536);
        assertThat(murmur2("a-little-bit-longer-string")).isEqualTo(-1486304829);
        assertThat(murmur2("lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8")).isEqualTo(-58897971);
        assertThat(murmur2("abc")).isEqualTo(479470107);
    }

    @Test
    void keysAreDistributedEvenlyAcrossPartitions() {
        int[] counts = new int[7];
        for (int i = 0; i < 70_000; i++) {
            counts[partitionOf("key-" + i, counts.length)]++;
        }
        for (int count : counts) {
            assertThat(count).isBetween(9_500, 10_500);
        }
        assertThat(partitionOf("", 7)).isBetween(0, 6);
        assertThat(partitionOf("anything", 1)).isZero();
    }

    @Test
    void partitionsOfATopicAreSpreadOverManyShards() {
        byte[] topic = "orders".getBytes(StandardCharsets.UTF_8);
        assertThat(new String(TopicPartitioner.roomOf(topic, 0), StandardCharsets.UTF_8))
                .isEqualTo("orders/0");
        assertThat(new String(TopicPartitioner.roomOf(topic, 1023), StandardCharsets.UTF_8))
                .isEqualTo("orders/1023");
        long shards = 0;
        for (int partition = 0; partition < 64; partition++) {
            byte[] room = TopicPartitioner.roomOf(topic, partition);
            try (Arena arena = Arena.ofConfined()) {
                shards |= 1L << HashSlots.shardOf(copy(arena, room), room.length);
            }
        }
        assertThat(Long.bitCount(shards)).isGreaterThan(30);
    }

    @Test
    void topicAndPartitionNumberAreRecoveredFromBackingStreamName() {
        for (String room : List.of("orders/0", "orders/17", "a/b/999999")) {
            byte[] name = room.getBytes(StandardCharsets.UTF_8);
            byte[] topic = TopicPartitioner.topicOfRoom(name);
            assertThat(TopicPartitioner.roomOf(topic, TopicPartitioner.partitionOfRoom(name)))
                    .isEqualTo(name);
        }
        for (String room : List.of("", "7", "/7", "orders", "orders/", "orders/07", "orders/x1", "orders/1000000")) {
            assertThat(TopicPartitioner.partitionOfRoom(room.getBytes(StandardCharsets.UTF_8)))
                    .isEqualTo(-1);
        }
    }

    private static int murmur2(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        try (Arena arena = Arena.ofConfined()) {
            return TopicPartitioner.murmur2(copy(arena, bytes), bytes.length);
        }
    }

    private static int partitionOf(String text, int partitions) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        try (Arena arena = Arena.ofConfined()) {
            return TopicPartitioner.partitionOf(copy(arena, bytes), bytes.length, partitions);
        }
    }

    private static long copy(Arena arena, byte[] bytes) {
        long address = arena.allocate(Math.max(1, bytes.length)).address();
        RawMemory.copy(bytes, 0, address, bytes.length);
        return address;
    }
}
