package io.synap.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.oplog.ShardControlOperation;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** TTLs, delays and limits in combination, and settings that change while messages wait. */
final class QueueEdgeCasesTest {
    private final QueueEngineFixture store = new QueueEngineFixture();

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void messageExpiresOnTimeEvenIfAnUnexpiredMessageIsAheadOfIt() {
        store.configure(QueueSetting.MESSAGE_TTL_MILLIS, 1_000);
        store.publish(new MessageBuilder("long").key("k").ttl(9_000).build());
        store.publish(new MessageBuilder("held").key("k").build());
        store.publish("ready");
        store.now += 1_000;
        store.apply(new ShardControlOperation.ExpireDueItems(10));
        assertThat(store.letters()).extracting(QueueEngineFixture.Letter::id).containsExactlyInAnyOrder(2L, 3L);
    }

    @Test
    void nackedMessageIsRequeuedEvenIfTheQueueIsFull() {
        store.configure(QueueSetting.MAX_DEPTH, 1);
        store.publish("a");
        store.nack(store.receiveOne("c").receipt(), 0, "");
        store.configure(QueueSetting.MAX_DEPTH, 0);
        store.publish("b");
        assertThat(store.receiveIds("c", 5)).containsExactly(1L, 2L);
    }

    @Test
    void nackDelayIsIgnoredAndMessageIsDeadLetteredIfNoDeliveryAttemptsRemain() {
        store.configure(Map.of());
        store.publish(new MessageBuilder("m").maxDeliveries(1).build());
        store.nack(store.receiveOne("c").receipt(), 60_000, "");
        assertThat(store.count(QueueMessageState.DEAD)).isEqualTo(1);
    }

    @Test
    void reconfiguringAQueueDoesNotShortenTheRedeliveryDelayOfANackedMessage() {
        store.configure(QueueSetting.LEASE_MILLIS, 1_000);
        store.publish("m");
        store.nack(store.receiveOne("c").receipt(), 4_000, "");
        store.configure(QueueSetting.MAX_DEPTH, 10);
        store.now += 3_999;
        assertThat(store.receive("c", 5)).isEmpty();
        store.now += 1;
        assertThat(store.receiveOne("c").count()).isEqualTo(2);
    }

    @Test
    void raisingThePrefetchLimitLetsAWaitingConsumerReceiveMore() {
        store.configure(QueueSetting.PREFETCH, 1);
        store.publish("a");
        store.publish("b");
        assertThat(store.receiveIds("c", 5)).containsExactly(1L);
        store.ready.clear();
        store.configure(QueueSetting.PREFETCH, 2);
        assertThat(store.ready).contains(QueueEngineFixture.QUEUE);
        assertThat(store.receiveIds("c", 5)).containsExactly(2L);
    }
}
