package io.synap.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests ordering keys and the queue position of a nacked message. */
final class QueueOrderingTest {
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
    void atMostOneMessagePerOrderingKeyIsInFlightAtATime() {
        for (int i = 0; i < 3; i++) {
            store.publish(new MessageBuilder("k" + i).key("k").build());
        }
        store.publish("other");
        assertThat(store.receiveIds("c", 5)).containsExactly(1L, 4L);
        assertThat(store.count(QueueMessageState.WAITING)).isEqualTo(2);
        store.nack(new Receipt(1, 1), 0, "");
        assertThat(store.receiveIds("c", 5)).containsExactly(1L);
        store.ack(new Receipt(1, 2));
        assertThat(store.receiveIds("c", 5)).containsExactly(2L);
        store.reject(new Receipt(2, 1), "");
        assertThat(store.receiveIds("c", 5)).containsExactly(3L);
    }

    @Test
    void nackCanRequeueAMessageBehindAllOthersOfTheSamePriority() {
        store.configure(QueueSetting.FAIRNESS_EVERY, 0);
        for (int i = 0; i < 3; i++) {
            store.publish("m");
        }
        store.publish(new MessageBuilder("low").priority(1).build());
        store.nack(store.receiveOne("c").receipt(), QueueOperationCodec.REQUEUE_AT_TAIL, "");
        store.nack(store.receiveOne("c").receipt(), QueueOperationCodec.REQUEUE_AT_TAIL, "");
        assertThat(store.publish("later")).isEqualTo(5);
        assertThat(QueueMessageBlock.id(store.queue().backlog.ready().oldest())).isEqualTo(1);
        assertThat(store.receiveIds("c", 9)).containsExactly(3L, 1L, 2L, 5L, 4L);
        store.nack(new Receipt(1, 2), 0, "");
        store.publish("m");
        assertThat(store.receiveIds("c", 9))
                .as("at its original position again")
                .containsExactly(1L, 6L);
    }

    @Test
    void messageRequeuedAtTheTailStillPrecedesLaterMessagesWithItsOrderingKey() {
        store.publish(new MessageBuilder("first").key("k").build());
        store.publish(new MessageBuilder("second").key("k").build());
        store.publish("other");
        store.nack(store.receiveOne("c").receipt(), QueueOperationCodec.REQUEUE_AT_TAIL, "");
        assertThat(store.receiveIds("c", 9)).containsExactly(3L, 1L);
        store.ack(new Receipt(1, 2));
        assertThat(store.receiveIds("c", 9)).containsExactly(2L);
    }

    @Test
    void delayedMessageBlocksLaterMessagesWithSameOrderingKey() {
        store.publish(new MessageBuilder("first").key("k").delay(100).build());
        store.publish(new MessageBuilder("second").key("k").build());
        assertThat(store.receive("c", 5)).isEmpty();
        store.now += 100;
        assertThat(store.receiveIds("c", 5)).containsExactly(1L);
    }

    @Test
    void redrivenMessagePrecedesNewerMessagesWithSameOrderingKey() {
        for (int i = 0; i < 3; i++) {
            store.publish(new MessageBuilder("m").key("k").build());
        }
        store.reject(store.receiveOne("c").receipt(), "");
        redrive(1L);
        assertThat(store.receiveIds("c", 5)).containsExactly(1L);
        store.reject(new Receipt(1, 2), "");
        assertThat(store.receiveIds("c", 5)).containsExactly(2L);
        redrive(1L);
        assertThat(store.receive("c", 5)).as("2 is in flight").isEmpty();
        store.nack(new Receipt(2, 1), 0, "");
        assertThat(store.receive("c", 5))
                .extracting(
                        QueueEngineFixture.Received::id,
                        QueueEngineFixture.Received::delivery,
                        QueueEngineFixture.Received::count)
                .containsExactly(tuple(1L, 3, 1));
    }

    private void redrive(long id) {
        assertThat(store.apply(new QueueOperation.Redrive(QueueEngineFixture.name(), List.of(id)))
                        .itemError(0))
                .isNull();
    }
}
