package io.synap.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.oplog.ShardControlOperation;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Prefetch limits, notifications of consumers, and the administration of queues. */
final class QueuePrefetchAndAdminTest {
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
    void prefetchLimitsUnackedMessagesPerConsumer() {
        store.configure(QueueSetting.PREFETCH, 2);
        for (int i = 0; i < 5; i++) {
            store.publish("m");
        }
        assertThat(store.receiveIds("c1", 5)).containsExactly(1L, 2L);
        assertThat(store.receive("c1", 5)).isEmpty();
        assertThat(store.receiveIds("c2", 1)).containsExactly(3L);
        assertThat(store.queue().consumersInFlight()).isEqualTo(2);
        store.ready.clear();
        store.ack(new Receipt(1, 1));
        assertThat(store.ready).as("the consumer may continue").containsExactly(QueueEngineFixture.QUEUE);
        assertThat(store.receiveIds("c1", 5)).containsExactly(4L);
    }

    @Test
    void noAckReceiveRemovesMessagesOnDelivery() {
        store.publish("x".repeat(20_000));
        store.publish("b");
        assertThat(store.receive("c", 5, 0, true))
                .extracting(QueueEngineFixture.Received::payload)
                .containsExactly("x".repeat(20_000), "b");
        assertThat(store.queue().depth()).isZero();
        assertThat(store.queue().counter(QueueCounter.ACKED)).isEqualTo(2);
    }

    @Test
    void pausedQueueDeliversNothingAndWakesConsumersOnResume() {
        store.publish("m");
        assertThat(store.configure(QueueSetting.PAUSED, 1).applied()).isTrue();
        assertThat(store.receive("c", 1)).isEmpty();
        store.ready.clear();
        store.publish("m");
        assertThat(store.ready).isEmpty();
        store.configure(QueueSetting.PAUSED, 0);
        assertThat(store.ready).containsExactly(QueueEngineFixture.QUEUE);
        assertThat(store.receiveIds("c", 2)).containsExactly(1L, 2L);
    }

    @Test
    void waitingConsumersAreNotifiedWhenAMessageIsReady() {
        store.publish("m");
        assertThat(store.ready).hasSize(1);
        store.publish(new MessageBuilder("m").delay(100).build());
        assertThat(store.ready).hasSize(1);
        store.nack(store.receiveOne("c").receipt(), 0, "");
        assertThat(store.ready).hasSize(2);
        store.receiveOne("c");
        store.now += 100;
        store.apply(new ShardControlOperation.ExpireDueItems(10));
        assertThat(store.ready).hasSize(3);
    }

    @Test
    void waitingConsumersAreNotifiedWhenTheQueueIsRemoved() {
        assertThat(store.ready).isEmpty();
        store.apply(new QueueOperation.Delete(QueueEngineFixture.name()));
        assertThat(store.ready).containsExactly(QueueEngineFixture.QUEUE);
    }

    @Test
    void purgeCanBeLimitedToWaitingMessagesOrToDeadLetters() {
        for (int i = 0; i < 6; i++) {
            store.publish(new MessageBuilder("m").key(i < 2 ? "k" : "").build());
        }
        store.publish(new MessageBuilder("m").delay(1_000).build());
        store.reject(store.receiveOne("c").receipt(), "");
        store.receiveOne("c");
        store.receiveOne("c");
        assertThat(store.purge(PurgeScope.READY)).isEqualTo(4);
        assertThat(store.count(QueueMessageState.LEASED)).isEqualTo(2);
        assertThat(store.queue().depth()).isEqualTo(2);
        store.publish(new MessageBuilder("m").key("k").build());
        assertThat(store.receive("c", 5)).as("2 is active for this key").isEmpty();
        assertThat(store.ack(new Receipt(2, 1))).isNull();
        assertThat(store.receiveIds("c", 5)).containsExactly(8L);
        assertThat(store.purge(PurgeScope.DEAD)).isEqualTo(1);
        assertThat(store.letters()).isEmpty();
        assertThat(store.purge(PurgeScope.ALL)).isEqualTo(2);
        assertThat(store.ack(new Receipt(3, 1))).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThat(store.queue().consumersInFlight()).isZero();
        assertThat(store.shard.nextDeadline()).isEqualTo(Long.MAX_VALUE);
        assertThat(store.queue().counter(QueueCounter.PURGED)).isEqualTo(7);
    }

    /** A leased message can be redelivered, and a batch receive sizes its reply by the largest payload. */
    @Test
    void purgeOfReadyMessagesKeepsTheLargestPayloadSizeOfLeasedOnes() {
        store.publish("x".repeat(100));
        assertThat(store.receiveIds("c", 1)).hasSize(1);
        store.publish("m");
        assertThat(store.purge(PurgeScope.READY)).isEqualTo(1);
        assertThat(store.queue().largestPayloadBytes()).isEqualTo(100);
    }

    @Test
    @Timeout(60)
    void purgeStaysFastWithManyLeasedMessages() {
        int held = 200_000;
        store.holdMany(held);
        for (int i = 0; i < 5_000; i++) {
            store.publish("m");
            assertThat(store.purge(PurgeScope.READY)).isEqualTo(1);
        }
        assertThat(store.queue().depth()).isEqualTo(held);
        assertThat(store.queue().largestPayloadBytes()).isPositive();
    }

    @Test
    @Timeout(60)
    void deduplicationIdIsReusableAfterEachRemoveOrPurge() {
        store.configure(QueueSetting.DEDUP_WINDOW_MILLIS, 86_400_000);
        QueueOperation.Message message = new MessageBuilder("m").dedup("d").build();
        for (long id = 1; id <= 100_000; id += 2) {
            assertThat(store.publish(message)).isEqualTo(id);
            store.apply(new QueueOperation.Remove(QueueEngineFixture.name(), false, List.of(id)));
            assertThat(store.publish(message)).isEqualTo(id + 1);
            assertThat(store.purge(PurgeScope.READY)).isEqualTo(1);
        }
    }

    @Test
    void recreatedQueueIsEmptyAndDoesNotReuseMessageIds() {
        store.publish("m");
        QueueEngineFixture.Received former = store.receiveOne("c");
        assertThat(store.apply(new QueueOperation.Delete(QueueEngineFixture.name()))
                        .number())
                .isEqualTo(1);
        assertThat(store.shard.queues().count()).isZero();
        assertThat(store.shard.nextDeadline()).isEqualTo(Long.MAX_VALUE);
        assertThat(store.configure(Map.of()).number()).isEqualTo(1);
        assertThat(store.publish("m")).isEqualTo(2);
        assertThat(store.ack(former.receipt())).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
    }

    @Test
    void readyDelayedInFlightAndDeadLetteredMessagesCanBeRemovedById() {
        for (int i = 0; i < 3; i++) {
            store.publish("m");
        }
        store.publish(new MessageBuilder("m").delay(100).build());
        store.reject(store.receiveOne("c").receipt(), "");
        store.receiveOne("c");
        var removed =
                store.apply(new QueueOperation.Remove(QueueEngineFixture.name(), false, List.of(1L, 2L, 3L, 4L, 5L)));
        assertThat(removed.number()).isEqualTo(4);
        assertThat(removed.itemError(4)).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThat(store.queue().depth() + store.count(QueueMessageState.DEAD)).isZero();
        assertThat(store.queue().consumersInFlight()).isZero();
    }

    @Test
    void deletingDeadLettersByIdDoesNotDeleteMessagesThatAreStillQueued() {
        for (int i = 0; i < 3; i++) {
            store.publish("m");
        }
        store.reject(store.receiveOne("c").receipt(), "");
        store.reject(store.receiveOne("c").receipt(), "");
        // The first message is published again before it is removed as a dead letter.
        store.apply(new QueueOperation.Redrive(QueueEngineFixture.name(), List.of(1L)));
        var removed = store.apply(new QueueOperation.Remove(QueueEngineFixture.name(), true, List.of(1L, 2L, 3L)));
        assertThat(removed.number()).isEqualTo(1);
        assertThat(removed.itemError(0)).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThat(removed.itemError(1)).isNull();
        assertThat(removed.itemError(2)).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThat(store.count(QueueMessageState.DEAD)).isZero();
        assertThat(store.queue().depth()).isEqualTo(2);
    }

    @Test
    void queueReportsDepthPerPriorityAgeOfOldestMessageAndHolderOfEachLease() {
        store.publish(new MessageBuilder("m").priority(7).build());
        store.now += 5;
        store.publish("m");
        Queue queue = store.queue();
        assertThat(queue.readyCount(7)).isEqualTo(1);
        assertThat(queue.readyCount(4)).isEqualTo(1);
        assertThat(queue.oldestReadyMillis()).isEqualTo(store.now - 5);
        QueueEngineFixture.Received received = store.receiveOne("worker");
        assertThat(queue.oldestReadyMillis()).isEqualTo(store.now);
        assertThat(queue.consumerOf(queue.find(received.id()))).isEqualTo("worker".getBytes(StandardCharsets.UTF_8));
        assertThat(QueueMessageBlock.leaseDeadline(queue.find(received.id()))).isEqualTo(store.now + 30_000);
    }
}
