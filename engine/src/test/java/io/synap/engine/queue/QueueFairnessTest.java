package io.synap.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.RandomTestSeed;
import io.synap.engine.queue.QueueEngineFixture.Received;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Fairness keys. The first letter of a payload is the message's key, and a dash stands for none. */
final class QueueFairnessTest {
    private final QueueEngineFixture store = new QueueEngineFixture();

    @BeforeEach
    void create() {
        store.configure(Map.of());
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void keysAndMessagesWithoutAKeyTakeTurnsInTheOrderOfTheirArrival() {
        publish("a1 a2 a3 -1 -2 b1 c1 c2");
        assertThat(receive(3)).isEqualTo("a1 -1 b1");
        publish("b2");
        assertThat(receive(10)).isEqualTo("c1 a2 -2 b2 c2 a3");
    }

    @Test
    void messagesWithoutAKeyThatHaveWaitedAloneHaveTheFirstTurn() {
        publish("-1 -2 a1 a2");
        assertThat(receive(10)).isEqualTo("-1 a1 -2 a2");
    }

    @Test
    void deepBacklogDelaysAnotherKeyByOneTurn() {
        for (String payload : List.of("-", "a")) {
            List<QueueOperation.Message> batch =
                    Collections.nCopies(10_000, message(payload).build());
            for (int i = 0; i < 20; i++) {
                store.apply(new QueueOperation.Publish(QueueEngineFixture.name(), batch));
            }
        }
        publish("b1 b2");
        assertThat(receive(8)).isEqualTo("- a b1 - a b2 - a");
    }

    @Test
    void priorityPrecedesTurnsAndTheLimitCoversAllPriorities() {
        store.configure(QueueSetting.FAIRNESS_IN_FLIGHT_MAX, 2);
        store.publish(message("a1").priority(1).build());
        store.publish(message("b1").priority(1).build());
        for (String payload : List.of("a2", "a3", "a4")) {
            store.publish(message(payload).priority(9).build());
        }
        assertThat(receive(10)).isEqualTo("a2 a3 b1");
    }

    @Test
    void keyAtItsLimitIsSkippedAndTheEndOfALeaseWakesAWaiter() {
        store.configure(QueueSetting.FAIRNESS_IN_FLIGHT_MAX, 1);
        publish("a1 a2 a3 -1 -2");
        assertThat(receive(10)).isEqualTo("a1 -1 -2");
        assertThat(store.queue().hasReady()).isFalse();
        assertThat(store.queue().hasDeliveryLimit()).isTrue();
        assertThat(store.queue().isAtFairnessLimit(store.queue().find(2))).isTrue();
        assertThat(store.queue().isAtFairnessLimit(store.queue().find(4))).isFalse();
        assertThat(store.receive("c", 1, 0, true)).isEmpty();
        assertThat(store.outcome.applied()).as("an empty receive is logged").isFalse();
        store.ready.clear();
        publish("a4");
        assertThat(store.ready).isEmpty();

        store.ack(new QueueOperation.Receipt(1, 1));

        assertThat(store.ready).containsExactly(QueueEngineFixture.QUEUE);
        assertThat(store.queue().isAtFairnessLimit(store.queue().find(2))).isFalse();
        assertThat(receive(10)).isEqualTo("a2");
    }

    @Test
    void keyKeepsItsTurnWhileItIsAtTheLimit() {
        store.configure(QueueSetting.FAIRNESS_IN_FLIGHT_MAX, 1);
        publish("a1 a2 -1 -2 -3");
        assertThat(receive(3)).isEqualTo("a1 -1 -2");
        store.ack(new QueueOperation.Receipt(1, 1));
        assertThat(receive(2)).isEqualTo("a2 -3");
    }

    @Test
    void changedLimitCountsTheLeasesThatExist() {
        publish("a1 a2 a3 a4 a5");
        List<Received> leased = store.receive("c", 3);
        store.configure(QueueSetting.FAIRNESS_IN_FLIGHT_MAX, 2);
        store.ack(leased.getFirst().receipt());
        assertThat(receive(5)).isEmpty();
        store.ready.clear();
        store.configure(QueueSetting.FAIRNESS_IN_FLIGHT_MAX, 3);
        assertThat(store.ready).containsExactly(QueueEngineFixture.QUEUE);
        assertThat(receive(5)).isEqualTo("a4");
    }

    @Test
    void retryIsFirstOfItsKeyAndARequeueAtTheTailIsLast() {
        publish("a1 a2 a3 b1 b2");
        List<Received> leased = store.receive("c", 2);
        store.nack(leased.getFirst().receipt(), QueueOperationCodec.REQUEUE_AT_TAIL, "");
        store.nack(leased.getLast().receipt(), 0, "");
        publish("a4");
        assertThat(receive(10)).isEqualTo("a2 b1 a3 b2 a1 a4");
    }

    @Test
    void replacementKeepsTheTurnOfItsKey() {
        store.publish(message("a1").messageKey("x").build());
        store.publish(message("-1").messageKey("y").build());
        publish("b1");
        store.publish(message("-2").messageKey("y").replace(0).build());
        store.publish(message("a2").messageKey("x").replace(0).build());
        assertThat(receive(10)).isEqualTo("a2 -2 b1");
    }

    @Test
    void cancelledDeliveryCountsUntilItsReceiptIsSettled() {
        store.configure(QueueSetting.FAIRNESS_IN_FLIGHT_MAX, 1);
        store.publish(message("a1").messageKey("x").build());
        publish("a2");
        Received leased = store.receiveOne("c");
        store.apply(new QueueOperation.Remove(QueueEngineFixture.name(), false, List.of(leased.id())));
        assertThat(receive(1)).isEmpty();
        store.ready.clear();
        assertThat(store.ack(leased.receipt())).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThat(store.ready).containsExactly(QueueEngineFixture.QUEUE);
        assertThat(receive(1)).isEqualTo("a2");
    }

    @Test
    void purgeKeepsTheLeasesOfAKeyCounted() {
        store.configure(QueueSetting.FAIRNESS_IN_FLIGHT_MAX, 1);
        publish("a1 a2 a3");
        Received leased = store.receiveOne("c");
        assertThat(store.purge(PurgeScope.READY)).isEqualTo(2);
        publish("a4");
        assertThat(receive(1)).isEmpty();
        store.ack(leased.receipt());
        assertThat(receive(1)).isEqualTo("a4");
    }

    @Test
    void snapshotKeepsTheTurnsAndTheLeaseCounts() throws IOException {
        store.configure(QueueSetting.FAIRNESS_IN_FLIGHT_MAX, 2);
        publish("a1 a2 a3 b1 b2 -1 c1");
        assertThat(receive(2)).isEqualTo("a1 b1");
        try (QueueEngineFixture copy = new QueueEngineFixture(7)) {
            copy.restore(store.image(), RandomTestSeed.random(), store.shard.sequence(), store.shard.time());
            assertThat(payloads(copy.receive("c", 10))).isEqualTo("-1 c1 a2 b2");
        }
    }

    @Test
    void snapshotWithoutItsTurnsIsRefused() throws IOException {
        publish("a1 b1");
        List<byte[]> items = new ArrayList<>(store.image());
        assertThat(items.removeIf(item -> item[8] == OperationType.QUEUE_TURN_IMAGE))
                .isTrue();
        try (QueueEngineFixture copy = new QueueEngineFixture()) {
            assertThatThrownBy(() -> copy.restoreInOrder(items, 1, 1)).hasMessageContaining("no turns");
        }
    }

    @Test
    void digestTellsQueuesApartThatDifferOnlyInTheirTurns() {
        assertThat(digestAfterPromoting(1, 2)).isNotEqualTo(digestAfterPromoting(2, 1));
    }

    private static long digestAfterPromoting(long first, long second) {
        try (QueueEngineFixture other = new QueueEngineFixture()) {
            other.configure(Map.of());
            other.publish(message("a1").delay(1_000).build());
            other.publish(message("b1").delay(1_000).build());
            other.apply(new QueueOperation.Promote(QueueEngineFixture.name(), List.of(first, second)));
            return other.shard.digest();
        }
    }

    @Test
    void rollbackRestoresTheTurns() {
        publish("a1 b1 b2 -1 c1");
        store.shard.openJournal();
        assertThat(receive(3)).isEqualTo("a1 b1 -1");
        publish("d1");
        store.shard.rollBack();
        assertThat(receive(10)).isEqualTo("a1 b1 -1 c1 b2");
    }

    @Test
    void manyKeysTakeLittleHeapAndNoMemoryOnceTheirMessagesAreGone() throws IllegalAccessException {
        int keys = 100_000;
        long emptyBytes = store.shard.usedBytes();
        store.configure(QueueSetting.FAIRNESS_IN_FLIGHT_MAX, 1);
        for (int first = 0; first < keys; first += 10_000) {
            store.apply(new QueueOperation.Publish(
                    QueueEngineFixture.name(),
                    IntStream.range(first, first + 10_000)
                            .mapToObj(key -> new MessageBuilder("m")
                                    .fairnessKey("t" + key)
                                    .build())
                            .toList()));
        }
        assertThat(new QueueHeapSize().add(store.queue()) / keys).isLessThan(4);
        assertThat(store.shard.queues().slabBytes() / keys).isLessThan(220);
        assertThat(store.shard.usedBytes() / keys).isBetween(150L, 220L);
        for (int first = 0; first < keys; first += 10_000) {
            List<Received> leased = store.receive("c", 10_000);
            store.apply(new QueueOperation.Ack(
                    QueueEngineFixture.name(),
                    leased.stream().map(Received::receipt).toList()));
        }
        store.tidy();
        assertThat(store.shard.usedBytes()).isEqualTo(emptyBytes);
        assertThat(store.shard.queues().slabBytes()).isZero();
        assertThat(new QueueHeapSize().add(store.queue())).isLessThan(4_000);
    }

    private static MessageBuilder message(String payload) {
        return new MessageBuilder(payload).fairnessKey(payload.startsWith("-") ? "" : payload.substring(0, 1));
    }

    private void publish(String payloads) {
        for (String payload : payloads.split(" ", -1)) {
            store.publish(message(payload).build());
        }
    }

    private String receive(int countMax) {
        return payloads(store.receive("c", countMax));
    }

    private static String payloads(List<Received> messages) {
        return String.join(" ", messages.stream().map(Received::payload).toList());
    }
}
