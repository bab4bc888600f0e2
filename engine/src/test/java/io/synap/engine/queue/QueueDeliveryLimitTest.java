package io.synap.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RandomTestSeed;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The limits across all consumers, postponing and promoting, and the age of ready messages. */
final class QueueDeliveryLimitTest {
    private final QueueEngineFixture store = new QueueEngineFixture();

    @AfterEach
    void close() {
        store.close();
    }

    private void publish(int count) {
        store.apply(new QueueOperation.Publish(
                QueueEngineFixture.name(), Collections.nCopies(count, QueueEngineFixture.message("m"))));
    }

    private QueueEngineFixture restoredCopy() throws IOException {
        QueueEngineFixture copy = new QueueEngineFixture();
        copy.restoreInOrder(store.image(), store.shard.sequence(), store.shard.time());
        copy.now = store.now;
        return copy;
    }

    @Test
    void consumersShareTheSlotsAndAReceiveWithoutAckNeedsAFreeOne() {
        store.configure(QueueSetting.IN_FLIGHT_MAX, 3);
        publish(10);
        assertThat(store.receiveIds("a", 2)).containsExactly(1L, 2L);
        assertThat(store.receiveIds("b", 5)).containsExactly(3L);
        assertThat(store.receive("c", 5, 0, true)).isEmpty();
        assertThat(store.outcome.applied()).as("an empty receive is not logged").isFalse();
        store.ack(new QueueOperation.Receipt(1, 1));
        assertThat(store.receive("c", 4, 0, true)).hasSize(4);
        assertThat(store.receiveIds("b", 5)).containsExactly(8L);
    }

    @Test
    void noWindowExceedsTheRateAndWokenReceiversReach97PercentOfIt() {
        SplittableRandom random = RandomTestSeed.random();
        for (int[] limit : new int[][] {{1, 100}, {7, 250}, {100, 1_000}, {1_000, 1_000}, {60, 60_000}}) {
            int rate = limit[0];
            int period = limit[1];
            store.configure(QueueSetting.RATE_MAX, 0);
            store.configure(Map.of(QueueSetting.RATE_MAX, (long) rate, QueueSetting.RATE_PERIOD_MILLIS, (long) period));
            publish(21 * rate);
            List<Long> times = new ArrayList<>();
            while (times.size() <= 20 * rate) {
                // The workers could take four times the rate, and receive only when the queue tells them to.
                if (store.shard.queues().hasReady(QueueEngineFixture.name().toArray())) {
                    store.receive("c", random.nextInt(1, 4), 0, true).forEach(_ -> times.add(store.now));
                    store.now += random.nextInt(period / rate + 1);
                } else {
                    store.now = Math.max(store.now, store.shard.nextDeadline());
                    assertThat(store.advance()).isEqualTo(1);
                }
            }
            for (int i = rate; i < times.size(); i++) {
                assertThat(times.get(i) - times.get(i - rate)).isGreaterThan(period);
            }
            assertThat(20.0 * period / (times.get(20 * rate) - times.getFirst()))
                    .isGreaterThan(0.97);
        }
    }

    @Test
    void windowStaysBoundedAndStrictWhileItsPeriodGrows() throws IOException {
        store.configure(QueueSetting.RATE_MAX, 1_000);
        publish(1_001);
        long period = 1_000;
        for (int i = 0; i < 1_000; i++) {
            period += period / 60;
            store.configure(QueueSetting.RATE_PERIOD_MILLIS, period);
            store.now += period / 64 + 1;
            assertThat(store.receive("c", 1, 0, true)).hasSize(1);
        }
        assertThat(store.receive("c", 1, 0, true)).isEmpty();
        assertThat(store.image()).allMatch(item -> item.length < 1_500);
    }

    @Test
    void snapshotKeepsTheWindowAndItsTimer() throws IOException {
        store.configure(QueueSetting.RATE_MAX, 3);
        publish(10);
        store.receive("c", 2, 0, true);
        store.now += 400;
        store.receive("c", 2, 0, true);
        try (QueueEngineFixture copy = restoredCopy()) {
            copy.now += 600;
            assertThat(copy.receive("c", 9)).isEmpty();
            assertThat(copy.shard.nextDeadline()).isEqualTo(copy.now + 1);
            copy.now++;
            assertThat(copy.receive("c", 9)).hasSize(2);
        }
    }

    @Test
    void queueWithoutLimitsHasTheImageThatEarlierVersionsRead() throws IOException {
        store.configure(Map.of());
        byte[] before = store.image().getFirst();
        store.configure(QueueSetting.IN_FLIGHT_MAX, 1);
        assertThat(store.image().getFirst()).hasSize(before.length + 3 * Long.BYTES);
        store.configure(QueueSetting.IN_FLIGHT_MAX, 0);
        assertThat(store.image().getFirst()).isEqualTo(before);
    }

    @Test
    void postponedMessageKeepsItsOnlyAttemptAndCanBePromoted() {
        store.configure(QueueSetting.MAX_DELIVERIES, 1);
        publish(1);
        store.nack(store.receiveOne("c").receipt(), QueueOperationCodec.POSTPONES | 5_000, "");
        assertThat(QueueMessageBlock.dueMillis(store.queue().find(1), store.now))
                .isEqualTo(store.now + 5_000);
        assertThat(QueueEngineFixture.letter(store.queue().find(1)).history()).containsExactly("postponed@1");
        assertThat(store.receive("c", 1)).isEmpty();
        store.apply(new QueueOperation.Promote(QueueEngineFixture.name(), List.of(1L, 1L)));
        assertThat(store.outcome.itemError(0)).isNull();
        assertThat(store.outcome.itemError(1)).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThat(store.receiveOne("c").count()).isEqualTo(1);
    }

    @Test
    void ageIsExactAfterDelaysOfAnyLength() {
        store.configure(Map.of());
        for (long delay : new long[] {1, 1 << 16, (1L << 32) - 1, 1L << 32}) {
            store.publish(new MessageBuilder("a").delay(delay).build());
            store.publish(new MessageBuilder("b").delay(delay + 1).build());
            store.now += delay + 1;
            store.advance();
            assertThat(store.queue().oldestReadyMillis()).isEqualTo(store.now - 1);
            store.receive("c", 1, 0, true);
            assertThat(store.queue().oldestReadyMillis()).isEqualTo(store.now);
            assertThat(store.receive("c", 1, 0, true))
                    .map(QueueEngineFixture.Received::payload)
                    .containsExactly("b");
        }
    }

    @Test
    void ageCountsFromTheEndOfADelayAlsoAfterARestoreThatPacks() throws IOException {
        store.configure(Map.of());
        long due = store.now + 3_600_000;
        store.apply(new QueueOperation.Publish(
                QueueEngineFixture.name(),
                Collections.nCopies(
                        1_100, new MessageBuilder("m").delay(3_600_000).build())));
        store.now = due + 7;
        store.advance();
        assertThat(store.queue().oldestReadyMillis()).isEqualTo(due);
        try (QueueEngineFixture copy = restoredCopy()) {
            assertThat(copy.queue().oldestReadyMillis()).isEqualTo(due);
        }
    }
}
