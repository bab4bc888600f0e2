package io.synap.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Queues that drop old messages to free space for new ones. */
final class QueueOverflowTest {
    private final QueueEngineFixture store = new QueueEngineFixture();

    @AfterEach
    void close() {
        store.close();
    }

    private void dropBeyond(QueueSetting bound, long most) {
        store.configure(Map.of(bound, most, QueueSetting.OVERFLOW, 1L));
    }

    @Test
    void overflowMovesTheOldestMessageThatIsNotInFlightToTheDeadLetterQueue() {
        dropBeyond(QueueSetting.MAX_DEPTH, 3);
        store.publish("leased");
        store.receiveOne("c");
        for (int i = 0; i < 4; i++) {
            store.publish("m");
        }
        assertThat(store.queue().depth()).isEqualTo(3);
        assertThat(store.letters())
                .extracting(QueueEngineFixture.Letter::id, QueueEngineFixture.Letter::reason)
                .containsExactly(tuple(2L, DeathReason.MAX_LENGTH), tuple(3L, DeathReason.MAX_LENGTH));
        store.receive("c", 2);
        assertThat(refused("x"))
                .as("nothing can be dropped beside what is leased")
                .isEqualTo(ErrorCode.QUEUE_FULL);
    }

    @Test
    void publishThatHasOvershotInAnEarlierVersionReplaysBeyondTheLimitAndDropsNothing() {
        for (long overflow = 0; overflow <= 1; overflow++) {
            store.apply(new QueueOperation.Delete(QueueEngineFixture.name()));
            store.configure(Map.of(QueueSetting.MAX_DEPTH, 1L, QueueSetting.OVERFLOW, overflow));
            store.publish("a");
            QueueOperation publish = new QueueOperation.Publish(
                    QueueEngineFixture.name(),
                    List.of(QueueEngineFixture.message("b"), QueueEngineFixture.message("c")));

            long depth = QueueEngineFixture.withEncoded(publish, operation -> {
                // The flags are the upper 16 bits of the first little-endian int.
                RawMemory.putInt(operation, RawMemory.getInt(operation) | OperationFlags.OVERSHOOTS << 16);
                store.engine.replay(store.shard.index(), store.shard.sequence() + 1, store.now, operation);
                return store.queue().depth();
            });

            assertThat(depth).isEqualTo(3);
            assertThat(store.letters()).isEmpty();
        }
    }

    @Test
    void overflowDropsTheOldestMessageEvenIfItIsNotYetDeliverable() {
        dropBeyond(QueueSetting.MAX_DEPTH, 4);
        store.publish(new MessageBuilder("held").key("k").build());
        store.receiveOne("c");
        store.publish(new MessageBuilder("waits").key("k").build());
        store.publish(new MessageBuilder("delayed").delay(60_000).build());
        store.publish("ready");
        for (long dropped = 2; dropped <= 4; dropped++) {
            store.publish("m");
            assertThat(store.letters())
                    .extracting(QueueEngineFixture.Letter::id)
                    .last()
                    .isEqualTo(dropped);
        }
        assertThat(store.receiveIds("c", 5)).containsExactly(5L, 6L, 7L);
    }

    @Test
    void inFlightMessagesCountTowardTheQueueByteLimit() {
        dropBeyond(QueueSetting.MAX_BYTES, 1_000);
        store.publish("x".repeat(500));
        QueueEngineFixture.Received held = store.receiveOne("c");
        assertThat(refused("x".repeat(500))).isEqualTo(ErrorCode.QUEUE_FULL);
        assertThat(store.queue().bytes()).isLessThanOrEqualTo(1_000);
        store.nack(held.receipt(), 0, "");
        assertThat(store.publish("x".repeat(500))).isEqualTo(2);
        assertThat(store.letters()).extracting(QueueEngineFixture.Letter::id).containsExactly(1L);
    }

    @Test
    @Timeout(60)
    void dropOldestStaysFastWithManyLeasedMessages() {
        int held = 400_000;
        int dropped = 40_000;
        store.configure(Map.of());
        store.holdMany(held);
        dropBeyond(QueueSetting.MAX_DEPTH, held + 1L);
        for (int i = 0; i <= dropped; i++) {
            store.publish(new MessageBuilder("m").delay(60_000).build());
        }
        assertThat(store.count(QueueMessageState.DEAD)).isEqualTo(dropped);
    }

    @Test
    void replayOfALegacyPublishRecordKeepsTheOldRuleOfDroppingReadyMessagesFirst() {
        dropBeyond(QueueSetting.MAX_DEPTH, 2);
        publishAsBefore(new MessageBuilder("delayed").delay(60_000).build());
        publishAsBefore(QueueEngineFixture.message("ready"));
        publishAsBefore(QueueEngineFixture.message("m"));
        assertThat(store.letters()).extracting(QueueEngineFixture.Letter::id).containsExactly(2L);
        dropBeyond(QueueSetting.MAX_BYTES, 1_000);
        publishAsBefore(QueueEngineFixture.message("x".repeat(500)));
        store.receive("c", 5);
        publishAsBefore(QueueEngineFixture.message("x".repeat(500)));
        assertThat(store.letters())
                .extracting(QueueEngineFixture.Letter::id)
                .last()
                .isEqualTo(5L);
    }

    private void publishAsBefore(QueueOperation.Message message) {
        OperationOutcome outcome = store.applyWithout(
                QueueOperationCodec.DROPS_BY_ID,
                new QueueOperation.Publish(QueueEngineFixture.name(), List.of(message)));
        assertThat(outcome.rejection()).isNull();
    }

    private @Nullable ErrorCode refused(String payload) {
        return store.apply(new QueueOperation.Publish(
                        QueueEngineFixture.name(), List.of(QueueEngineFixture.message(payload))))
                .rejection();
    }
}
