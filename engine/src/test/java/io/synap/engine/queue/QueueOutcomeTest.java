package io.synap.engine.queue;

import static io.synap.engine.queue.KeyedQueueFixture.QUEUE;
import static io.synap.engine.queue.KeyedQueueFixture.extended;
import static io.synap.engine.queue.KeyedQueueFixture.keyed;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueMessageExtension;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.Header;
import io.synap.protocol.oplog.QueueOperation.Message;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.protocol.oplog.QueueOutcomeStatus;
import io.synap.protocol.oplog.QueueSetting;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The outcomes of keyed messages, their limits, and the listener. */
final class QueueOutcomeTest {
    private static final String LARGE = "abcdefghij".repeat(10_000);

    private final KeyedQueueFixture jobs = new KeyedQueueFixture();
    private final QueueEngineFixture store = jobs.store;

    @AfterEach
    void close() {
        jobs.close();
    }

    @Test
    void outcomeHasEverythingButThePayload() {
        long published = store.now;
        store.publish(extended(
                new MessageBuilder(LARGE).header("h", "v").priority(7).build(),
                new QueueMessageExtension(Bytes.utf8("a"), Bytes.utf8("tenant"), true, Bytes.utf8("from"), false, 0)));
        store.nack(jobs.receive(), 0, "first try");
        store.now += 10;
        Receipt receipt = jobs.receive();
        store.now += 5;
        store.apply(new QueueOperation.Complete(QUEUE, receipt, Bytes.utf8("done"), Bytes.utf8("42")));

        long outcome = jobs.find("a");
        assertThat(KeyedQueueFixture.describe(outcome)).isEqualTo("a#1 COMPLETED 42");
        assertThat(store.queue().findOutcome(1)).isEqualTo(outcome);
        assertThat(store.queue().findOutcome(2)).isZero();
        assertThat(QueueMessageBlock.deliveryNumber(outcome)).isEqualTo(receipt.delivery());
        assertThat(QueueMessageBlock.priority(outcome)).isEqualTo(7);
        assertThat(QueueMessageBlock.publishedMillis(outcome)).isEqualTo(published);
        assertThat(QueueMessageExtensionSection.deliveredMillis(outcome)).isEqualTo(published + 10);
        assertThat(QueueMessageBlock.endedMillis(outcome)).isEqualTo(published + 15);
        assertThat(QueueEngineFixture.letter(outcome).error()).isEqualTo("first try");
        assertThat(KeyedQueueFixture.headers(outcome)).containsExactly("h=v");
        assertThat(KeyedQueueFixture.origin(outcome)).isEqualTo("from");
        assertThat(KeyedQueueFixture.annotation(outcome)).isEqualTo("done");
        assertThat(store.queue().usedBytes()).isLessThan(3_000);
    }

    @Test
    void deliveryWithoutAckCompletesAndAMessageWithoutKeyLeavesNothing() {
        jobs.publish("a", "m");
        store.publish("plain");
        store.receive("c", 2, 0, true);
        assertThat(jobs.outcomes()).containsExactly("a#1 COMPLETED");
        assertThat(jobs.events).containsExactly("a#1 COMPLETED");
    }

    @Test
    void stagedResultBecomesThatOfTheAckOfTheSameDelivery() {
        jobs.publish("a", "m");
        Receipt first = jobs.receive();
        jobs.annotate(first, "", "of a failed attempt");
        store.nack(first, 0, "");
        store.ack(jobs.receive());
        jobs.publish("b", "m");
        Receipt second = jobs.receive();
        jobs.annotate(second, "", "early");
        jobs.annotate(second, "", LARGE);
        jobs.annotate(second, "only a note", "");
        store.ack(second);
        assertThat(jobs.outcomes()).containsExactly("a#1 COMPLETED", "b#2 COMPLETED " + LARGE);
        assertThat(store.queue().stagedResults.usedBytes()).isZero();
    }

    @Test
    void oldestOutcomesLeaveByCountAndByAge() {
        store.configure(Map.of(QueueSetting.OUTCOMES_MAX, 3L, QueueSetting.OUTCOME_TTL_MILLIS, 1_000L));
        for (String key : List.of("a", "b", "c", "d")) {
            run(key, "");
            store.now += 100;
        }
        assertThat(jobs.outcomes()).containsExactly("b#2 COMPLETED", "c#3 COMPLETED", "d#4 COMPLETED");
        store.now += 700;
        store.advance();
        List<Long> newestFirst = new ArrayList<>();
        long cursor = store.queue().scanOutcomesBackward(0, 1, block -> newestFirst.add(QueueMessageBlock.id(block)));
        assertThat(store.queue().scanOutcomesBackward(cursor, 5, block -> newestFirst.add(QueueMessageBlock.id(block))))
                .isZero();
        assertThat(newestFirst).containsExactly(4L, 3L);
        assertThat(jobs.publish("b", "again")).isEqualTo(5);
    }

    @Test
    void largeResultEvictsOthersInBoundedStepsAndAnOversizedOneEvictsNone() {
        store.configure(QueueSetting.OUTCOME_BYTES_MAX, 6_400);
        IntStream.range(0, 100).forEach(i -> run("k" + i, ""));
        run("oversized", LARGE);
        assertThat(jobs.events).last().isEqualTo("oversized#101 COMPLETED " + LARGE);
        assertThat(store.queue().outcomeCount()).isEqualTo(100);

        run("large", "r".repeat(5_000));
        assertThat(store.queue().outcomeCount()).isEqualTo(85);
        store.advance();
        assertThat(store.queue().outcomeCount()).isBetween(10L, 22L);
        assertThat(jobs.lookUp("large")).startsWith("large#102 COMPLETED r");
    }

    @Test
    void listenerSeesEveryEndEvenIfTheQueueKeepsNothing() {
        store.configure(Map.of(
                QueueSetting.OUTCOMES_MAX, 0L,
                QueueSetting.DEAD_LETTERS_MAX, 0L,
                QueueSetting.MAX_DEPTH, 1L,
                QueueSetting.OVERFLOW, 1L));
        run("a", "result");
        jobs.publish("b", "dropped");
        store.publish(keyed("c", new MessageBuilder("expired").ttl(10)));
        store.now += 10;
        store.advance();
        assertThat(jobs.events).containsExactly("a#1 COMPLETED result", "b#2 DEAD dropped", "c#3 DEAD expired");
        assertThat(store.queue().usedBytes()).isZero();
    }

    @Test
    void listenerIsCalledAtTheCommitAndNotForARollback() {
        store.configure(QueueSetting.OUTCOMES_MAX, 1);
        store.shard.openJournal();
        run("undone", "");
        store.shard.rollBack();
        store.shard.openJournal();
        run("a", "evicted");
        run("b", "kept");
        assertThat(jobs.events).isEmpty();
        store.shard.commitJournal();
        assertThat(jobs.events).containsExactly("a#1 COMPLETED evicted", "b#2 COMPLETED kept");
    }

    @Test
    void storedOutcomeWithoutAMessageIdBlocksItsKey() {
        QueueOperation.StoreOutcome stored = new QueueOperation.StoreOutcome(
                QUEUE,
                Bytes.utf8("a"),
                QueueOutcomeStatus.UNKNOWN,
                9,
                3,
                100,
                200,
                300,
                Bytes.utf8("lost"),
                List.of(new Header(Bytes.utf8("h"), Bytes.utf8("v"))),
                Bytes.utf8("from"),
                Bytes.utf8("note"),
                Bytes.utf8("42"));
        assertThat(jobs.errorOf(stored)).isNull();
        assertThat(jobs.errorOf(stored)).isEqualTo(ErrorCode.KEY_EXISTS);

        long outcome = jobs.find("a");
        assertThat(KeyedQueueFixture.describe(outcome)).isEqualTo("a#0 UNKNOWN 42");
        assertThat(QueueMessageBlock.deliveriesTotal(outcome)).isEqualTo(3);
        assertThat(QueueMessageBlock.publishedMillis(outcome)).isEqualTo(100);
        assertThat(QueueMessageExtensionSection.deliveredMillis(outcome)).isEqualTo(200);
        assertThat(QueueMessageBlock.endedMillis(outcome)).isEqualTo(300);
        assertThat(QueueEngineFixture.letter(outcome).error()).isEqualTo("lost");
        assertThat(KeyedQueueFixture.headers(outcome)).containsExactly("h=v");
        assertThat(KeyedQueueFixture.annotation(outcome)).isEqualTo("note");
        long duplicate = jobs.publish("a", "m");
        assertThat(QueuePublishResult.isDuplicate(duplicate)).isTrue();
        assertThat(QueuePublishResult.messageId(duplicate)).isZero();
        assertThat(jobs.events).isEmpty();
    }

    @Test
    void digestCoversTheStatusOfAnOutcome() {
        jobs.publish("a", "m");
        jobs.cancel(1);
        long digest = store.shard.digest();
        long outcome = jobs.find("a");
        QueueMessageBlock.setSecondStateWord(outcome, QueueMessageBlock.secondStateWord(outcome) ^ 1);
        assertThat(store.shard.digest()).isNotEqualTo(digest);
    }

    @Test
    void defragmentationMovesOutcomesAndStagedResults() {
        store.configure(QueueSetting.OUTCOMES_MAX, 1_000);
        String filler = "x".repeat(100);
        for (int i = 0; i < 400; i++) {
            store.apply(new QueueOperation.Publish(QUEUE, Collections.nCopies(100, message(filler))));
            jobs.publish("done" + i, "m");
            jobs.publish("running" + i, "m");
            List<QueueEngineFixture.Received> keyed = store.receive("c", 2);
            jobs.complete(keyed.getFirst().receipt(), "r".repeat(80));
            jobs.annotate(keyed.getLast().receipt(), "", filler);
        }
        long full = store.shard.queues().slabBytes();
        store.purge(PurgeScope.READY);
        long digest = store.shard.digest();
        store.tidy();
        assertThat(store.shard.queues().slabBytes()).isLessThan(full / 4);
        assertThat(store.shard.digest()).isEqualTo(digest);
    }

    private static Message message(String payload) {
        return new MessageBuilder(payload).delay(1_000).build();
    }

    private void run(String key, String result) {
        jobs.publish(key, "m");
        assertThat(jobs.complete(jobs.receive(), result)).isNull();
    }
}
