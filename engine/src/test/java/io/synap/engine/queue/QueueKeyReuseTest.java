package io.synap.engine.queue;

import static io.synap.engine.queue.KeyedQueueFixture.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Several messages, or several deliveries, with the same message key. */
final class QueueKeyReuseTest {
    private final KeyedQueueFixture jobs = new KeyedQueueFixture();
    private final QueueEngineFixture store = jobs.store;

    @AfterEach
    void close() {
        jobs.close();
    }

    @Test
    void completionWinsOverTheEarlierRemovalOfItsSuccessor() {
        jobs.publish("a", "running");
        Receipt receipt = jobs.receive();
        jobs.cancel(jobs.replace("a", "next"));
        jobs.complete(receipt, "result");
        assertThat(jobs.lookUp("a")).isEqualTo("a#1 COMPLETED result");
        assertThat(QueuePublishResult.isDuplicate(jobs.publish("a", "again"))).isTrue();
    }

    @Test
    void redrivenMessageWinsWhenItEndsLast() {
        publishDeadLetter("first");
        jobs.cancel(jobs.replace("a", "second"));
        var redrive = new QueueOperation.Redrive(QUEUE, List.of(1L));
        store.apply(redrive);
        store.reject(jobs.receive(), "");
        assertThat(jobs.lookUp("a")).isEqualTo("a#1 DEAD first");
        store.apply(redrive);
        jobs.complete(jobs.receive(), "result");
        assertThat(jobs.lookUp("a")).isEqualTo("a#1 COMPLETED result");
    }

    @Test
    void outcomeOfAReusedKeyIsFoundOnlyByItsId() {
        jobs.publish("a", "first");
        jobs.complete(jobs.receive(), "old");
        jobs.replace("a", "second");
        store.apply(new QueueOperation.Purge(QUEUE, PurgeScope.ALL));
        assertThat(jobs.lookUp("a")).isEqualTo("none");
        assertThat(KeyedQueueFixture.describe(store.queue().findOutcome(1))).isEqualTo("a#1 COMPLETED old");
    }

    @Test
    void outcomeDoesNotStandForASuccessorWhoseDeadLetterIsGone() {
        jobs.publish("a", "first");
        Receipt receipt = jobs.receive();
        jobs.replace("a", "second");
        jobs.complete(receipt, "old");
        store.reject(jobs.receive(), "");
        store.apply(new QueueOperation.Purge(QUEUE, PurgeScope.DEAD));
        assertThat(jobs.lookUp("a")).isEqualTo("none");
    }

    @Test
    void removalOfAnOlderDeadLetterDoesNotCancelTheKey() {
        publishDeadLetter("first");
        jobs.replace("a", "second");
        jobs.complete(jobs.receive(), "result");
        jobs.cancel(1);
        assertThat(jobs.lookUp("a")).isEqualTo("a#2 COMPLETED result");
    }

    @Test
    void redriveByFilterTakesOnlyTheNewestDeadLetterOfAKey() {
        publishDeadLetter("stale");
        publishDeadLetter("newest");
        store.apply(new QueueOperation.BeginRedrive(QUEUE, 0, Bytes.EMPTY, 0, 0, 0, 0));
        assertThat(jobs.receivePayloads()).containsExactly("newest");
    }

    @Test
    void staleReceiptOfACancelledMessageHasLostItsLease() {
        jobs.publish("a", "m");
        Receipt stale = jobs.receive();
        store.nack(stale, 0, "");
        Receipt current = jobs.receive();
        jobs.cancel(1);
        assertThat(jobs.complete(stale, "")).isEqualTo(ErrorCode.LEASE_LOST);
        assertThat(store.queue().depth()).isEqualTo(1);
        assertThat(jobs.complete(current, "")).isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
        assertThat(store.queue().depth()).isZero();
    }

    private void publishDeadLetter(String payload) {
        jobs.replace("a", payload);
        store.reject(jobs.receive(), "");
    }
}
