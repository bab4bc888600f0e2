package io.synap.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.RandomTestSeed;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.state.ShardImage;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A shard that packs messages behaves exactly like one that gives each message a block. */
final class PackedMessageTest {
    private final SplittableRandom random = RandomTestSeed.random();
    private final QueueEngineFixture packed = new QueueEngineFixture();
    private final QueueEngineFixture plain = new QueueEngineFixture();

    @BeforeEach
    void setDepths() {
        packed.shard.queues().setPackedDepthMin(0);
        plain.shard.queues().setPackedDepthMin(Long.MAX_VALUE);
    }

    @AfterEach
    void close() {
        packed.close();
        plain.close();
    }

    @Test
    void randomHistoriesGiveTheSameRepliesLogicalSizesDigestsAndSnapshots() throws IOException {
        RandomQueueOperations history = new RandomQueueOperations(random, true).withLargeBatches();
        for (int round = 0; round < TestEffort.of(15, 60); round++) {
            packed.shard.queues().setPackedDepthMin(round % 3 * 20L);
            run(history, 300);
            List<byte[]> expected = plain.image();
            List<byte[]> items = new ArrayList<>();
            try (ShardImage image = packed.engine.openImage(packed.shard.index())) {
                do {
                    run(history, random.nextInt(60));
                } while (image.next((address, length) -> QueueEngineFixture.append(items, address, length)));
            }
            assertThat(sorted(items)).isEqualTo(sorted(expected));
            assertThat(packed.shard.digest()).isEqualTo(plain.shard.digest());
            assertRestoredCopyIsEqual(/* shuffles= */ round % 2 == 0);
        }
        apply(new QueueOperation.Delete(QueueEngineFixture.name()));
        packed.tidy();
        assertThat(packed.shard.queues().slabBytes()).isZero();
    }

    @Test
    void messagesAtTheLimitsOfAnEntryKeepAllFields() throws IOException {
        apply(new QueueOperation.Configure(QueueEngineFixture.name(), QueueOperation.ConfigureMode.EITHER, Map.of()));
        for (long pauseMillis : new long[] {0, (1 << 24) - 1, 1, 1 << 24}) {
            packed.now += pauseMillis;
            for (int length : new int[] {0, 1, 1_023, 1_024, 1_025, 20_000}) {
                publish(new MessageBuilder("x".repeat(length)), 1);
            }
            publish(new MessageBuilder("a").maxDeliveries(255), 1);
            publish(new MessageBuilder("b").maxDeliveries(256), 1);
            publish(new MessageBuilder("c").ttl(1L << 40).header("name", "value"), 1);
        }
        // With one packed message in each index page, the ids outgrow an entry before the chunk is full.
        for (int i = 0; i < 300; i++) {
            publish(new MessageBuilder("").priority(9), 1);
            publish(new MessageBuilder(""), 255);
        }
        assertThat(packed.shard.digest()).isEqualTo(plain.shard.digest());
        assertRestoredCopyIsEqual(/* shuffles= */ false);
        for (int i = 0; i < 100; i++) {
            assertThat(packed.queue().oldestReadyMillis())
                    .isEqualTo(plain.queue().oldestReadyMillis());
            assertThat(packed.receiveIds("c", 10)).isEqualTo(plain.receiveIds("c", 10));
        }
        assertThat(packed.shard.digest()).isEqualTo(plain.shard.digest());
    }

    @Test
    void restoreRejectsAPackedMessageThatOccursTwiceOrContradictsItsQueue() throws IOException {
        packed.configure(Map.of());
        packed.publish("a");
        List<byte[]> before = packed.image();
        packed.publish("b");
        List<byte[]> twice = new ArrayList<>(packed.image());
        twice.add(twice.getLast());
        assertRefused(twice, "occurs twice");
        before.add(twice.getLast());
        assertRefused(before, "contradicts its queue");
    }

    private static void assertRefused(List<byte[]> items, String reason) {
        try (QueueEngineFixture copy = new QueueEngineFixture()) {
            copy.shard.queues().setPackedDepthMin(0);
            assertThatThrownBy(() -> copy.restoreInOrder(items, 1, 1))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining(reason);
        }
    }

    private void assertRestoredCopyIsEqual(boolean shuffles) throws IOException {
        try (QueueEngineFixture copy = new QueueEngineFixture()) {
            copy.shard.queues().setPackedDepthMin(0);
            if (shuffles) {
                copy.restore(plain.image(), random, plain.shard.sequence(), plain.shard.time());
            } else {
                copy.restoreInOrder(plain.image(), plain.shard.sequence(), plain.shard.time());
            }
            assertThat(copy.shard.digest()).isEqualTo(plain.shard.digest());
            assertThat(copy.shard.usedBytes()).isEqualTo(plain.shard.usedBytes());
            assertThat(copy.shard.nextDeadline()).isEqualTo(plain.shard.nextDeadline());
        }
    }

    private void publish(MessageBuilder message, int count) {
        apply(new QueueOperation.Publish(QueueEngineFixture.name(), Collections.nCopies(count, message.build())));
    }

    private void run(RandomQueueOperations history, int operations) {
        for (int i = 0; i < operations; i++) {
            Operation operation = history.next();
            packed.now = history.now;
            history.received(apply(operation));
            packed.shard.reclaimMemory();
        }
    }

    private List<QueueEngineFixture.Received> apply(Operation operation) {
        List<QueueEngineFixture.Received> received = new ArrayList<>();
        List<QueueEngineFixture.Received> expected = new ArrayList<>();
        plain.now = packed.now;
        packed.apply(operation, received);
        plain.apply(operation, expected);
        assertThat(received).isEqualTo(expected);
        assertThat(packed.outcome.rejection()).isEqualTo(plain.outcome.rejection());
        assertThat(packed.outcome.number()).isEqualTo(plain.outcome.number());
        assertThat(packed.shard.usedBytes()).isEqualTo(plain.shard.usedBytes());
        assertThat(packed.shard.nextDeadline()).isEqualTo(plain.shard.nextDeadline());
        assertThat(packed.ready).hasSameSizeAs(plain.ready);
        return received;
    }

    private static List<ByteBuffer> sorted(List<byte[]> items) {
        return items.stream().map(ByteBuffer::wrap).sorted().toList();
    }
}
