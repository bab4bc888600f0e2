package io.synap.engine.queue;

import static io.synap.engine.queue.KeyedQueueFixture.QUEUE;
import static io.synap.engine.queue.KeyedQueueFixture.keyed;
import static io.synap.engine.queue.KeyedQueueFixture.replacing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.QueueMessageExtension;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.ConfigureMode;
import io.synap.protocol.oplog.QueueOperation.Message;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Message keys, annotations, cancellation and adoption. */
final class QueueMessageKeyTest {
    private final KeyedQueueFixture jobs = new KeyedQueueFixture();
    private final QueueEngineFixture store = jobs.store;

    @AfterEach
    void close() {
        jobs.close();
    }

    @Test
    void knownKeyIsADuplicateWhileItsMessageDeadLetterOrOutcomeExists() {
        assertThat(jobs.publish("a", "first")).isEqualTo(1);
        assertThat(jobs.publish("a", "ready")).isEqualTo(-1);
        Receipt receipt = jobs.receive();
        assertThat(jobs.publish("a", "leased")).isEqualTo(-1);
        store.reject(receipt, "");
        assertThat(jobs.publish("a", "dead")).isEqualTo(-1);
        assertThat(jobs.lookUp("a")).isEqualTo("a#1 DEAD first");
        store.apply(new QueueOperation.Redrive(QUEUE, List.of(1L)));
        store.ack(jobs.receive());
        assertThat(jobs.publish("a", "completed")).isEqualTo(-1);
        assertThat(store.queue().depth()).isZero();
        assertThat(jobs.lookUp("b")).isEqualTo("none");
    }

    @Test
    void packedMessagesAreFoundByKeyAlsoAfterARestore() throws IOException {
        store.shard.queues().setPackedDepthMin(1);
        String longest = "k".repeat(QueueMessageExtension.KEY_BYTES_MAX);
        for (int i = 1; i <= 300; i++) {
            store.publish(keyed("k" + i, new MessageBuilder("m" + i).header("h", "v")));
        }
        jobs.publish(longest, "last");
        try (QueueEngineFixture copy = new QueueEngineFixture(7)) {
            copy.shard.queues().setPackedDepthMin(1);
            copy.restoreInOrder(store.image(), store.shard.sequence(), store.shard.time());
            for (Queue queue : List.of(store.queue(), copy.queue())) {
                long message = KeyedQueueFixture.find(queue, "k200");
                assertThat(message).isEqualTo(queue.memory.scratchMessage());
                assertThat(KeyedQueueFixture.describe(message)).isEqualTo("k200#200 READY m200");
                assertThat(KeyedQueueFixture.headers(message)).containsExactly("h=v");
                assertThat(KeyedQueueFixture.key(KeyedQueueFixture.find(queue, longest)))
                        .isEqualTo(longest);
            }
        }
    }

    @Test
    void deliveryRecordsItsTimeAndClearsTheAnnotation() {
        jobs.publish("a", "m");
        assertThat(QueueMessageExtensionSection.deliveredMillis(jobs.find("a"))).isZero();
        Receipt first = jobs.receive();
        assertThat(jobs.annotate(first, "half", "")).isNull();
        store.nack(first, 0, "failed");
        assertThat(KeyedQueueFixture.annotation(jobs.find("a"))).isEqualTo("half");
        store.now = 1_800_000_000_123L;
        jobs.receive();
        assertThat(jobs.annotate(first, "late", "")).isEqualTo(ErrorCode.LEASE_LOST);
        assertThat(KeyedQueueFixture.annotation(jobs.find("a"))).isEmpty();
        assertThat(QueueMessageExtensionSection.deliveredMillis(jobs.find("a"))).isEqualTo(store.now);
    }

    @Test
    void cancelFreesTheKeyAndTheDeduplicationId() {
        store.publish(keyed("a", new MessageBuilder("old").dedup("d")));
        Receipt receipt = jobs.receive();
        jobs.cancel(1);
        store.ack(receipt);
        assertThat(jobs.lookUp("a")).isEqualTo("a#1 CANCELLED");
        assertThat(store.publish(keyed("a", new MessageBuilder("new").dedup("d"))))
                .isEqualTo(2);
        assertThat(jobs.lookUp("a")).isEqualTo("a#2 READY new");
    }

    @Test
    void cancelledLeaseKeepsItsPlaceInFlightUntilItIsSettled() {
        store.configure(QueueSetting.IN_FLIGHT_MAX, 1);
        jobs.publish("a", "running");
        jobs.publish("b", "next");
        Receipt receipt = jobs.receive();
        assertThat(jobs.cancel(1)).isNull();
        assertThat(jobs.events).containsExactly("a#1 CANCELLED", "lease cancelled 1");
        assertThat(jobs.cancel(1)).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThat(store.extend(receipt, 1_000)).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThat(store.ack(new Receipt(1, 9))).isEqualTo(ErrorCode.LEASE_LOST);
        assertThat(store.queue().find(1)).isZero();
        assertThat(jobs.receivePayloads()).isEmpty();

        store.ready.clear();
        assertThat(store.nack(receipt, 0, "")).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThat(store.outcome.applied()).isTrue();
        assertThat(store.ready).containsExactly(QueueEngineFixture.QUEUE);
        assertThat(jobs.receivePayloads()).containsExactly("next");
    }

    @Test
    void cancelledLeaseKeepsItsOrderingKeyUntilItExpires() {
        store.publish(keyed("a", new MessageBuilder("running").key("o")));
        store.publish(keyed("b", new MessageBuilder("next").key("o")));
        jobs.receive();
        jobs.cancel(1);
        assertThat(jobs.receivePayloads()).isEmpty();
        store.now += 30_000;
        store.advance();
        assertThat(jobs.receivePayloads()).containsExactly("next");
        assertThat(store.queue().depth()).isEqualTo(1);
    }

    @Test
    void purgeKeepsOnlyTheKeysOfLeasedMessages() {
        jobs.publish("a", "leased");
        jobs.publish("b", "waiting");
        jobs.receive();
        store.purge(PurgeScope.READY);
        assertThat(jobs.lookUp("a")).isEqualTo("a#1 LEASED leased");
        assertThat(jobs.lookUp("b")).isEqualTo("none");
        store.apply(new QueueOperation.Delete(QUEUE));
        assertThat(jobs.events).containsExactly("emptied", "emptied");
    }

    @Test
    void adoptedMessagesKeepTheirStatesAndReceipts() {
        store.shard.queues().setPackedDepthMin(1);
        List.of("dead", "leased", "ready", "packed").forEach(store::publish);
        store.reject(jobs.receive(), "");
        Receipt receipt = jobs.receive();
        for (long id = 1; id <= 4; id++) {
            assertThat(adopt(id, "k" + id)).isNull();
        }
        assertThat(jobs.lookUp("k1")).isEqualTo("k1#1 DEAD dead");
        assertThat(jobs.lookUp("k4")).isEqualTo("k4#4 READY packed");
        assertThat(store.ack(receipt)).isNull();
        long outcome = jobs.find("k2");
        assertThat(QueueMessageExtensionSection.isTrusted(outcome)).isTrue();
        assertThat(KeyedQueueFixture.origin(outcome)).isEqualTo("origin");
        assertThat(KeyedQueueFixture.annotation(outcome)).isEqualTo("note");
        assertThat(QueueMessageExtensionSection.deliveredMillis(outcome)).isEqualTo(77);
        assertThat(jobs.receivePayloads()).containsExactly("ready", "packed");
    }

    @Test
    void adoptionNeedsAnUnusedKeyAndAMessageWithoutOne() {
        jobs.publish("a", "keyed");
        store.publish("plain");
        assertThat(adopt(1, "b")).isEqualTo(ErrorCode.KEY_EXISTS);
        assertThat(adopt(2, "a")).isEqualTo(ErrorCode.KEY_EXISTS);
        assertThat(adopt(3, "c")).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThatIllegalArgumentException().isThrownBy(() -> adopt(2, "k".repeat(257)));
    }

    @Test
    void onlyOperationsThatUseAnExtensionNeedFeatureLevel10() {
        Message plain = QueueEngineFixture.message("m");
        Receipt receipt = new Receipt(1, 1);
        QueueOperation mixed =
                new QueueOperation.Publish(QUEUE, List.of(plain, replacing("a", new MessageBuilder("m"), 5), plain));
        assertThat(List.of(
                        new QueueOperation.Publish(QUEUE, List.of(plain)),
                        new QueueOperation.Ack(QUEUE, List.of(receipt)),
                        new QueueOperation.Configure(QUEUE, ConfigureMode.EITHER, Map.of(QueueSetting.RATE_MAX, 1L))))
                .allMatch(operation -> featureLevel(operation) == 9);
        assertThat(List.of(
                        mixed,
                        new QueueOperation.Complete(QUEUE, receipt, Bytes.EMPTY, Bytes.EMPTY),
                        new QueueOperation.Annotate(QUEUE, receipt, Bytes.EMPTY, Bytes.EMPTY),
                        new QueueOperation.Configure(
                                QUEUE, ConfigureMode.EITHER, Map.of(QueueSetting.JOB_HANDLER, 0L))))
                .allMatch(operation -> featureLevel(operation) == 10);
        int messages = QueueEngineFixture.withEncoded(mixed, QueueOperationCodec::messageCount);
        assertThat(messages).isEqualTo(3);
    }

    @Test
    void imageHasOnlyTheSettingsThatAnEarlierReleaseKnowsUnlessOthersAreUsed() {
        assertThat(store.queue().storedSettings()).hasSize(23);
        store.configure(Map.of(QueueSetting.OUTCOMES_MAX, 0L, QueueSetting.IN_FLIGHT_MAX, 1L));
        assertThat(store.queue().storedSettings()).hasSize(18);
    }

    private static int featureLevel(Operation operation) {
        return QueueEngineFixture.withEncoded(operation, EncodedOperation::featureLevel);
    }

    private @Nullable ErrorCode adopt(long id, String key) {
        return jobs.errorOf(new QueueOperation.Adopt(
                QUEUE, id, Bytes.utf8(key), true, Bytes.utf8("origin"), Bytes.utf8("note"), 77));
    }
}
