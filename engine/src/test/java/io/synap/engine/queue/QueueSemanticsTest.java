package io.synap.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.ConfigureMode;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests each queue feature in isolation. */
final class QueueSemanticsTest {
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
    void messagesAreDeliveredInPublishOrderAndDeletedWhenAcknowledged() {
        assertThat(store.publish("a")).isEqualTo(1);
        assertThat(store.publish("b")).isEqualTo(2);
        List<QueueEngineFixture.Received> received = store.receive("c1", 10);
        assertThat(received).extracting(QueueEngineFixture.Received::payload).containsExactly("a", "b");
        assertThat(store.receive("c2", 10)).isEmpty();
        assertThat(store.ack(received.getFirst().receipt())).isNull();
        assertThat(store.ack(received.getFirst().receipt())).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThat(store.ack(new Receipt(2, 0))).isNull();
        assertThat(store.queue().depth()).isZero();
        assertThat(store.publish("c")).isEqualTo(3);
    }

    @Test
    void operationThatChangesNothingDoesNotConsumeALogSequenceNumber() {
        long sequence = store.shard.sequence();
        Bytes other = Bytes.utf8("{q}other");
        assertThat(store.apply(new QueueOperation.Publish(other, List.of(QueueEngineFixture.message("x"))))
                        .rejection())
                .isEqualTo(ErrorCode.QUEUE_NOT_FOUND);
        assertThat(store.apply(new QueueOperation.Configure(other, ConfigureMode.UPDATE, Map.of()))
                        .rejection())
                .isEqualTo(ErrorCode.QUEUE_NOT_FOUND);
        assertThat(store.apply(new QueueOperation.Configure(QueueEngineFixture.name(), ConfigureMode.CREATE, Map.of()))
                        .rejection())
                .isEqualTo(ErrorCode.QUEUE_EXISTS);
        assertThat(store.configure(Map.of()).applied()).isFalse();
        assertThat(store.receive("c", 5)).isEmpty();
        assertThat(store.ack(new Receipt(7, 1))).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThat(store.purge(PurgeScope.ALL)).isZero();
        assertThat(store.shard.sequence()).isEqualTo(sequence);
    }

    @Test
    void higherPriorityIsDeliveredFirstButEveryNthDeliveryServesLowestPriority() {
        store.configure(QueueSetting.FAIRNESS_EVERY, 4);
        for (int i = 0; i < 6; i++) {
            store.publish(new MessageBuilder("high").priority(9).build());
        }
        for (int i = 0; i < 3; i++) {
            store.publish(new MessageBuilder("low").priority(0).build());
        }
        store.publish("middle");
        assertThat(store.receive("c", 10))
                .extracting(QueueEngineFixture.Received::payload)
                .containsExactly("high", "high", "high", "low", "high", "high", "high", "low", "middle", "low");
    }

    @Test
    void deliveryFollowsStrictPriorityOrderWhenStarvationProtectionIsOff() {
        store.configure(QueueSetting.FAIRNESS_EVERY, 0);
        for (int i = 0; i < 100; i++) {
            store.publish(new MessageBuilder("m").priority(i % 10).build());
        }
        assertThat(store.receive("c", 100))
                .extracting(QueueEngineFixture.Received::priority)
                .isSortedAccordingTo((a, b) -> b - a);
    }

    @Test
    void messageNackedWithoutDelayIsRedeliveredBeforeNewerMessages() {
        for (int i = 0; i < 5; i++) {
            store.publish("m");
        }
        assertThat(store.receiveIds("c", 3)).containsExactly(1L, 2L, 3L);
        assertThat(store.nack(new Receipt(2, 1), 0, "")).isNull();
        assertThat(store.receive("c", 2))
                .extracting(QueueEngineFixture.Received::id, QueueEngineFixture.Received::delivery)
                .containsExactly(tuple(2L, 2), tuple(4L, 1));
    }

    @Test
    void nackedMessagesAreRedeliveredInIdOrder() {
        for (int i = 0; i < 200; i++) {
            store.publish("m");
        }
        List<Long> ids = new ArrayList<>(store.receiveIds("c", 200));
        List<Long> sorted = List.copyOf(ids);
        Collections.shuffle(ids, new Random(5));
        ids.forEach(id -> store.nack(new Receipt(id, 0), 0, ""));
        assertThat(store.receiveIds("c", 200)).isEqualTo(sorted);
    }

    @Test
    void returningAMessageUnprocessedDoesNotCountTowardMaxDeliveries() {
        store.configure(QueueSetting.MAX_DELIVERIES, 2);
        store.publish("m");
        for (int delivery = 1; delivery <= 9; delivery++) {
            QueueEngineFixture.Received received = store.receiveOne("c");
            assertThat(received.delivery()).isEqualTo(delivery);
            assertThat(received.count()).isEqualTo(1);
            assertThat(store.nack(received.receipt(), QueueOperationCodec.RELEASE, ""))
                    .isNull();
        }
        assertThat(store.nack(store.receiveOne("c").receipt(), 0, "first failure"))
                .isNull();
        assertThat(store.nack(store.receiveOne("c").receipt(), 0, "second failure"))
                .isNull();
        assertThat(store.letters())
                .extracting(QueueEngineFixture.Letter::reason)
                .containsExactly(DeathReason.MAX_DELIVERIES);
    }

    @Test
    void repeatedConsumerDisconnectsDelayRedeliveryButNeverDeadLetterTheMessage() {
        store.configure(Map.of(
                QueueSetting.MAX_DELIVERIES, 1L,
                QueueSetting.BACKOFF_MIN_MILLIS, 1_000L,
                QueueSetting.BACKOFF_MAX_MILLIS, 200_000L));
        store.publish("m");
        long[] waits = new long[12];
        for (int i = 0; i < waits.length; i++) {
            assertThat(store.nack(store.receiveOne("c").receipt(), QueueOperationCodec.SUBSCRIPTION_LOST, ""))
                    .isNull();
            long deadline = store.queue().nextDeadline();
            waits[i] = deadline == Long.MAX_VALUE ? 0 : deadline - store.now;
            store.now += waits[i];
        }
        assertThat(waits).startsWith(0, 0);
        for (int i = 2; i < waits.length; i++) {
            long whole = Math.min(200_000, 1_000L << (i - 2));
            assertThat(waits[i]).isBetween(whole / 2, whole);
        }
        store.nack(store.receiveOne("c").receipt(), QueueOperationCodec.RELEASE, "");
        store.nack(store.receiveOne("c").receipt(), QueueOperationCodec.SUBSCRIPTION_LOST, "");
        assertThat(store.receiveOne("c").count()).isEqualTo(1);
    }

    @Test
    void deduplicationIdsOfRemovedMessagesCanBeReused() {
        for (String id : List.of("done", "leased", "waiting", "removed")) {
            store.publish(new MessageBuilder(id).dedup(id).build());
        }
        store.ack(store.receiveOne("c").receipt());
        QueueEngineFixture.Received leased = store.receiveOne("c");
        store.apply(new QueueOperation.Remove(QueueEngineFixture.name(), false, List.of(4L)));
        assertThat(store.publish(new MessageBuilder("m").dedup("removed").build()))
                .isEqualTo(5);
        assertThat(store.purge(PurgeScope.READY)).isEqualTo(2);
        assertThat(store.publish(new MessageBuilder("m").dedup("waiting").build()))
                .isEqualTo(6);
        assertThat(store.publish(new MessageBuilder("m").dedup("leased").build()))
                .isEqualTo(-2);
        store.ack(leased.receipt());
        assertThat(store.purge(PurgeScope.ALL)).isEqualTo(1);
        assertThat(store.publish(new MessageBuilder("m").dedup("leased").build()))
                .isEqualTo(-2);
        assertThat(store.publish(new MessageBuilder("m").dedup("done").build())).isEqualTo(-1);
        assertThat(store.publish(new MessageBuilder("m").dedup("waiting").build()))
                .isEqualTo(7);
        assertThat(store.publish(new MessageBuilder("m").dedup("waiting").build()))
                .isEqualTo(-7);
    }

    @Test
    void aNackWithADelayDelaysTheNextDelivery() {
        store.publish("m");
        store.nack(store.receiveOne("c").receipt(), 500, "later");
        assertThat(store.count(QueueMessageState.DELAYED)).isEqualTo(1);
        store.now += 499;
        assertThat(store.receive("c", 1)).isEmpty();
        store.now += 1;
        assertThat(store.receiveOne("c").count()).isEqualTo(2);
    }

    @Test
    void redeliveryBackoffDoublesAfterEachNackUpToTheMaximum() {
        store.configure(Map.of(
                QueueSetting.MAX_DELIVERIES, 100L,
                QueueSetting.BACKOFF_MIN_MILLIS, 100L,
                QueueSetting.BACKOFF_MAX_MILLIS, 1_500L));
        store.publish("m");
        for (long whole : new long[] {100, 200, 400, 800, 1_500, 1_500, 1_500}) {
            store.nack(store.receiveOne("c").receipt(), QueueOperationCodec.BACKOFF, "");
            long wait = store.shard.nextDeadline() - store.now;
            assertThat(wait).isBetween(whole / 2, whole);
            store.now += wait;
        }
    }

    @Test
    void anExpiredLeaseIsRedeliveredToAnotherConsumer() {
        store.configure(QueueSetting.LEASE_MILLIS, 30_000);
        store.publish("m");
        QueueEngineFixture.Received first = store.receiveOne("c1");
        store.now += 29_999;
        assertThat(store.receive("c2", 1)).isEmpty();
        store.now += 1;
        assertThat(store.advance()).isEqualTo(1);
        assertThat(store.ack(first.receipt())).isEqualTo(ErrorCode.LEASE_LOST);
        assertThat(store.count(QueueMessageState.DELAYED)).isEqualTo(1);
        store.now += 1_000;
        QueueEngineFixture.Received second = store.receiveOne("c2");
        assertThat(second.delivery()).isEqualTo(2);
        assertThat(store.ack(first.receipt())).isEqualTo(ErrorCode.LEASE_LOST);
        assertThat(store.ack(second.receipt())).isNull();
        assertThat(store.queue().counter(QueueCounter.LEASES_EXPIRED)).isEqualTo(1);
    }

    @Test
    void ackAfterTheLeaseDeadlineSucceedsIfTheMessageHasNotYetBeenRequeued() {
        store.publish("m");
        QueueEngineFixture.Received received = store.receiveOne("c");
        store.now += 40_000;
        assertThat(store.ack(received.receipt())).isNull();
        assertThat(store.advance()).isZero();
    }

    @Test
    void extendPostponesLeaseExpiry() {
        store.publish("m");
        QueueEngineFixture.Received received =
                store.receive("c", 1, 1_000, false).getFirst();
        store.now += 900;
        assertThat(store.extend(received.receipt(), 1_000)).isNull();
        store.now += 999;
        assertThat(store.advance()).isZero();
        assertThat(store.extend(new Receipt(1, 2), 1_000)).isEqualTo(ErrorCode.LEASE_LOST);
        assertThat(store.ack(received.receipt())).isNull();
        assertThat(store.shard.nextDeadline()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void messageIsDeadLetteredWithItsFailureHistoryAfterItsLastAllowedDelivery() {
        store.configure(QueueSetting.MAX_DELIVERIES, 3);
        store.publish("poison");
        store.nack(store.receiveOne("c").receipt(), 0, "first");
        store.receiveOne("c");
        store.now += 30_000;
        store.advance();
        store.now += 2_000;
        store.nack(store.receiveOne("c").receipt(), 0, "third");
        assertThat(store.receive("c", 1)).isEmpty();
        assertThat(store.letters())
                .containsExactly(new QueueEngineFixture.Letter(
                        1, DeathReason.MAX_DELIVERIES, 1, "third", List.of("nacked@1", "lease_expired@2", "nacked@3")));
        assertThat(QueueMessageBlock.lastDeadLetteredMillis(store.queue().find(1)))
                .isEqualTo(store.now);
        assertThat(store.ack(new Receipt(1, 3))).isEqualTo(ErrorCode.LEASE_LOST);
    }

    @Test
    void messageFailureHistoryKeepsOnlyTheLastEightEntries() {
        store.configure(QueueSetting.MAX_DELIVERIES, 20);
        store.publish(
                new MessageBuilder("m").header("h", "v").key("k").ttl(1_000_000).build());
        for (int i = 1; i <= 11; i++) {
            store.nack(store.receiveOne("c").receipt(), 0, i == 3 ? "x".repeat(2_000) : i < 9 ? "e" + i : "");
        }
        QueueEngineFixture.Letter letter =
                QueueEngineFixture.letter(store.queue().find(1));
        assertThat(letter.error()).isEqualTo("e8");
        assertThat(letter.history()).hasSize(8).startsWith("nacked@4").endsWith("nacked@11");
        assertThat(store.receiveOne("c").payload()).isEqualTo("m");
        List<String> headers = new ArrayList<>();
        QueueMessageBlock.visitHeaders(
                store.queue().find(1), (_, nameLength, _, valueLength) -> headers.add(nameLength + ":" + valueLength));
        assertThat(headers).containsExactly("1:1");
    }

    @Test
    void messageRejectedByAConsumerIsDeadLetteredWithoutRetries() {
        store.publish("m");
        assertThat(store.reject(store.receiveOne("c").receipt(), "bad")).isNull();
        assertThat(store.letters())
                .containsExactly(
                        new QueueEngineFixture.Letter(1, DeathReason.REJECTED, 1, "bad", List.of("rejected@1")));
        assertThat(store.queue().depth()).isZero();
    }

    @Test
    void perMessageMaxDeliveriesOverridesQueueSetting() {
        store.publish(new MessageBuilder("m").maxDeliveries(1).build());
        store.nack(store.receiveOne("c").receipt(), 0, "");
        assertThat(store.count(QueueMessageState.DEAD)).isEqualTo(1);
    }

    @Test
    void aDelayedMessageIsReceivedAfterItsDelay() {
        store.publish(new MessageBuilder("later").delay(1_000).build());
        store.publish("now");
        assertThat(store.receiveIds("c", 2)).containsExactly(2L);
        store.now += 1_000;
        assertThat(store.receiveIds("c", 2)).containsExactly(1L);
    }

    @Test
    void unleasedMessageIsDeadLetteredWhenItsTtlExpires() {
        store.configure(QueueSetting.MESSAGE_TTL_MILLIS, 1_000);
        store.publish("a");
        store.publish(new MessageBuilder("b").ttl(3_000).build());
        store.publish(new MessageBuilder("c").delay(5_000).build());
        store.now += 1_000;
        assertThat(store.receiveIds("c", 5)).containsExactly(2L);
        assertThat(store.letters())
                .extracting(QueueEngineFixture.Letter::id, QueueEngineFixture.Letter::reason)
                .containsExactly(tuple(1L, DeathReason.EXPIRED), tuple(3L, DeathReason.EXPIRED));
        store.now += 5_000;
        assertThat(store.ack(new Receipt(2, 1)))
                .as("a lease has precedence over the time to live")
                .isNull();
    }

    @Test
    void receiveSkipsLargeBacklogOfExpiredMessagesAndDeliversOnlyTheUnexpiredMessage() {
        store.configure(QueueSetting.MESSAGE_TTL_MILLIS, 1_000);
        for (int i = 0; i < 2_000; i++) {
            store.publish("m");
        }
        store.now += 1_000;
        store.publish("fresh");
        List<QueueEngineFixture.Received> received = new ArrayList<>();
        while (received.isEmpty()) {
            received.addAll(store.receive("c", 10));
        }
        assertThat(received).extracting(QueueEngineFixture.Received::payload).containsExactly("fresh");
    }

    @Test
    void batchPublishThatWouldExceedTheMaxQueueDepthIsRejectedEntirely() {
        store.configure(QueueSetting.MAX_DEPTH, 3);
        store.publish("a");
        store.publish("b");
        long sequence = store.shard.sequence();
        var two = List.of(QueueEngineFixture.message("c"), QueueEngineFixture.message("d"));
        assertThat(store.apply(new QueueOperation.Publish(QueueEngineFixture.name(), two))
                        .rejection())
                .isEqualTo(ErrorCode.QUEUE_FULL);
        assertThat(store.shard.sequence()).isEqualTo(sequence);
        assertThat(store.publish("c")).isEqualTo(3);
        assertThat(store.receiveIds("c", 1)).containsExactly(1L);
        assertThat(store.apply(new QueueOperation.Publish(
                                QueueEngineFixture.name(), List.of(QueueEngineFixture.message("d"))))
                        .rejection())
                .as("leased messages count")
                .isEqualTo(ErrorCode.QUEUE_FULL);
    }

    @Test
    void publishExceedingMaxBytesIsRejected() {
        store.configure(QueueSetting.MAX_BYTES, 1_000);
        assertThat(store.apply(new QueueOperation.Publish(
                                QueueEngineFixture.name(), List.of(QueueEngineFixture.message("x".repeat(1_000)))))
                        .rejection())
                .as("it would not even fit into an empty queue")
                .isEqualTo(ErrorCode.MESSAGE_TOO_LARGE);
        store.publish("x".repeat(500));
        assertThat(store.apply(new QueueOperation.Publish(
                                QueueEngineFixture.name(), List.of(QueueEngineFixture.message("x".repeat(500)))))
                        .rejection())
                .isEqualTo(ErrorCode.QUEUE_FULL);
        assertThat(store.queue().bytes()).isBetween(500L, 600L);
    }

    @Test
    void ackOfAMessageFromADeletedQueueIsRejectedByTheRecreatedQueue() {
        store.publish("former");
        Receipt former = store.receiveOne("a").receipt();
        store.apply(new QueueOperation.Delete(QueueEngineFixture.name()));
        store.configure(Map.of());
        assertThat(store.publish("new")).isEqualTo(2);
        store.receiveOne("b");
        assertThat(store.ack(former)).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThat(store.queue().depth()).isEqualTo(1);
    }

    @Test
    void duplicateWithinDedupWindowReturnsOriginalMessageId() {
        store.configure(QueueSetting.DEDUP_WINDOW_MILLIS, 1_000);
        long first = store.publish(new MessageBuilder("a").dedup("d").build());
        store.ack(store.receiveOne("c").receipt());
        store.now += 999;
        assertThat(store.publish(new MessageBuilder("b").dedup("d").build())).isEqualTo(-first);
        assertThat(store.publish(new MessageBuilder("b").dedup("e").build())).isEqualTo(2);
        store.now += 1;
        assertThat(store.publish(new MessageBuilder("c").dedup("d").build())).isEqualTo(3);
        assertThat(store.queue().counter(QueueCounter.DEDUPLICATED)).isEqualTo(1);
        assertThat(store.advance()).isEqualTo(1);
    }

    @Test
    void secondMessageWithTheSameDeduplicationIdInABatchIsReportedAsADuplicate() {
        var same = new MessageBuilder("a").dedup("d").build();
        var result = store.apply(new QueueOperation.Publish(
                QueueEngineFixture.name(), List.of(same, QueueEngineFixture.message("b"), same)));
        assertThat(new long[] {result.itemNumber(0), result.itemNumber(1), result.itemNumber(2)})
                .containsExactly(1, 2, -1);
    }
}
