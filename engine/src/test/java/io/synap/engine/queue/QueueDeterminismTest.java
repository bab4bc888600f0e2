package io.synap.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.RandomTestSeed;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.state.ShardImage;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Random histories of a queue: execution, replay and images give the same state. */
final class QueueDeterminismTest {
    @Test
    void replayingQueueOperationsWithADifferentHashSeedProducesTheSameState() {
        SplittableRandom random = RandomTestSeed.random();
        try (QueueEngineFixture store = new QueueEngineFixture(1);
                QueueEngineFixture copy = new QueueEngineFixture(2)) {
            run(store, new RandomQueueOperations(random, true), TestEffort.of(5_000, 20_000));
            copy.replay(store.log, 0, 1);
            assertSame(store, copy);
        }
    }

    @Test
    void operationsRoundTripThroughCodecByteForByte() {
        SplittableRandom random = RandomTestSeed.random();
        RandomQueueOperations history = new RandomQueueOperations(random, true);
        for (int i = 0; i < TestEffort.of(2_500, 10_000); i++) {
            Operation operation = history.next();
            Operation decoded = QueueEngineFixture.withEncoded(operation, OperationCodec::decode);
            assertThat(decoded).isEqualTo(operation);
            assertThat(QueueEngineFixture.withEncoded(decoded, QueueDeterminismTest::encoded))
                    .isEqualTo(QueueEngineFixture.withEncoded(operation, QueueDeterminismTest::encoded));
        }
    }

    @Test
    void recoveryReproducesLiveStateRegardlessOfTheOrderOfSnapshotEntries() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        for (int round = 0; round < TestEffort.of(5, 20); round++) {
            RandomQueueOperations history = new RandomQueueOperations(random, true);
            try (QueueEngineFixture store = new QueueEngineFixture(random.nextLong());
                    QueueEngineFixture copy = new QueueEngineFixture(random.nextLong())) {
                run(store, history, random.nextInt(6_000));
                List<byte[]> items = new ArrayList<>();
                int logged = store.log.size();
                long sequence;
                try (ShardImage image = store.engine.openImage(store.shard.index())) {
                    sequence = image.sequence();
                    long digest = store.shard.digest();
                    long usedBytes = store.shard.usedBytes();
                    long deadline = store.shard.nextDeadline();
                    do {
                        run(store, history, random.nextInt(300));
                    } while (image.next((address, length) -> QueueEngineFixture.append(items, address, length)));
                    copy.restore(items, random, sequence, image.time());
                    assertThat(copy.shard.digest()).isEqualTo(digest);
                    assertThat(copy.shard.usedBytes()).isEqualTo(usedBytes);
                    assertThat(copy.shard.nextDeadline()).isEqualTo(deadline);
                }
                run(store, history, 1_000);
                copy.replay(store.log, logged, sequence + 1);
                assertSame(store, copy);
            }
        }
    }

    @Test
    void snapshotStillContainsAQueueThatWasPurgedOrDeletedAfterTheSnapshotBegan() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        for (PurgeScope scope : PurgeScope.values()) {
            try (QueueEngineFixture store = new QueueEngineFixture();
                    QueueEngineFixture copy = new QueueEngineFixture();
                    QueueEngineFixture late = new QueueEngineFixture()) {
                filled(store, 20_000);
                long digest = store.shard.digest();
                List<byte[]> items = new ArrayList<>();
                try (ShardImage image = store.engine.openImage(store.shard.index())) {
                    assertThat(image.next((address, length) -> QueueEngineFixture.append(items, address, length)))
                            .isTrue();
                    assertThat(store.purge(scope)).isPositive();
                    filled(store, 100);
                    store.tidy();
                    late.restore(store.image(), random, store.shard.sequence(), store.shard.time());
                    assertThat(late.shard.digest()).isEqualTo(store.shard.digest());
                    store.apply(new QueueOperation.Delete(QueueEngineFixture.name()));
                    store.tidy();
                    while (image.next((address, length) -> QueueEngineFixture.append(items, address, length))) {
                        store.tidy();
                    }
                    copy.restore(items, random, image.sequence(), image.time());
                }
                assertThat(copy.shard.digest()).isEqualTo(digest);
                store.tidy();
                assertThat(store.shard.usedBytes()).isZero();
                assertThat(store.shard.queues().slabBytes()).isZero();
            }
        }
    }

    @Test
    void purgeDuringSnapshotPreservesLeasedMessages() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        try (QueueEngineFixture store = new QueueEngineFixture();
                QueueEngineFixture before = new QueueEngineFixture();
                QueueEngineFixture after = new QueueEngineFixture()) {
            store.configure(Map.of());
            for (int i = 0; i < 20_000; i++) {
                store.publish(new MessageBuilder("x".repeat(i % 500 == 0 ? 40_000 : 50))
                        .key(i % 3 == 0 ? "k" + i % 9_000 : "")
                        .messageKey(i % 4 == 0 ? "m" + i : "")
                        .fairnessKey(i % 2 == 0 ? "t" + i % 5_000 : "")
                        .build());
            }
            List<QueueEngineFixture.Received> leased = store.receive("c", 3_000);
            long digest = store.shard.digest();
            int logged = store.log.size();
            List<byte[]> items = new ArrayList<>();
            try (ShardImage image = store.engine.openImage(store.shard.index())) {
                assertThat(store.purge(PurgeScope.READY)).isEqualTo(17_000);
                after.restore(store.image(), random, store.shard.sequence(), store.shard.time());
                assertSame(store, after);
                store.publish(new MessageBuilder("waits").key("k0").build());
                assertThat(store.receive("c", 1)).isEmpty();
                leased.forEach(each -> assertThat(store.ack(each.receipt())).isNull());
                while (image.next((address, length) -> QueueEngineFixture.append(items, address, length))) {
                    store.tidy();
                }
                before.restore(items, random, image.sequence(), image.time());
                assertThat(before.shard.digest()).isEqualTo(digest);
                before.replay(store.log, logged, image.sequence() + 1);
            }
            assertSame(store, before);
            for (QueueEngineFixture each : List.of(store, before)) {
                each.apply(new QueueOperation.Delete(QueueEngineFixture.name()));
                each.tidy();
                assertThat(each.shard.usedBytes()).isZero();
                assertThat(each.shard.queues().slabBytes()).isZero();
            }
        }
    }

    @Test
    void populatedShardCanBeResetAndRestoredFromSnapshot() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        try (QueueEngineFixture store = new QueueEngineFixture();
                QueueEngineFixture copy = new QueueEngineFixture()) {
            filled(store, 1_000);
            filled(copy, 300);
            List<byte[]> items = store.image();
            copy.shard.reset();
            assertThat(copy.shard.usedBytes()).isZero();
            assertThat(copy.shard.queues().slabBytes()).isZero();
            copy.restore(items, random, store.shard.sequence(), store.shard.time());
            assertSame(store, copy);
        }
    }

    @Test
    void restoreRejectsSnapshotWithDuplicateOrMissingItems() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        try (QueueEngineFixture store = new QueueEngineFixture()) {
            filled(store, 10);
            List<byte[]> items = store.image();
            List<byte[]> twice = new ArrayList<>(items);
            twice.add(items.getLast());
            assertRefused(twice, random);
            items.removeIf(item -> item[8] == 80);
            assertRefused(items, random);
        }
    }

    private static void assertRefused(List<byte[]> items, SplittableRandom random) {
        try (QueueEngineFixture copy = new QueueEngineFixture()) {
            assertThatThrownBy(() -> copy.restore(items, random, 1, 1)).isInstanceOf(IllegalStateException.class);
        }
    }

    /** Adds messages of every state, some of them large, and deduplication ids, keys and outcomes for some. */
    private static void filled(QueueEngineFixture store, int messages) {
        store.configure(QueueSetting.OUTCOMES_MAX, 1_000);
        for (int i = 0; i < messages; i++) {
            store.publish(new MessageBuilder("x".repeat(i % 500 == 0 ? 40_000 : i % 100))
                    .priority(i % 10)
                    .delay(i % 7 == 0 ? 1_000_000 : 0)
                    .ttl(i % 11 == 0 ? 2_000_000 : 5_000_000)
                    .dedup(i % 13 == 0 ? "d" + store.now + i : "")
                    .key(i % 5 == 0 ? "k" + i % 3 : "")
                    .messageKey(i % 4 == 1 ? "m" + messages + "." + i : "")
                    .fairnessKey(i % 3 == 0 ? "t" + i % 700 : "")
                    .build());
        }
        List<QueueEngineFixture.Received> received = store.receive("c", messages / 10);
        for (int i = 0; i < received.size() / 2; i++) {
            if (i % 3 == 2) {
                store.ack(received.get(i).receipt());
            } else {
                store.reject(received.get(i).receipt(), "bad");
            }
        }
    }

    private static void run(QueueEngineFixture store, RandomQueueOperations history, int operations) {
        for (int i = 0; i < operations; i++) {
            Operation operation = history.next();
            store.now = history.now;
            List<QueueEngineFixture.Received> received = new ArrayList<>();
            store.apply(operation, received);
            history.received(received);
            // Housekeeping may come at any time and is no part of the state.
            store.shard.reclaimMemory();
        }
    }

    private static void assertSame(QueueEngineFixture left, QueueEngineFixture right) {
        assertThat(right.shard.sequence()).isEqualTo(left.shard.sequence());
        assertThat(right.shard.time()).isEqualTo(left.shard.time());
        assertThat(right.shard.digest()).isEqualTo(left.shard.digest());
        assertThat(right.shard.usedBytes()).isEqualTo(left.shard.usedBytes());
        assertThat(right.shard.nextDeadline()).isEqualTo(left.shard.nextDeadline());
        if (left.shard.queues().count() > 0) {
            assertThat(right.queue().oldestReadyMillis()).isEqualTo(left.queue().oldestReadyMillis());
            assertThat(right.queue().hasReady()).isEqualTo(left.queue().hasReady());
        }
    }

    private static Bytes encoded(long operation) {
        return Bytes.of(RawMemory.toArray(operation, EncodedOperation.length(operation)));
    }
}
