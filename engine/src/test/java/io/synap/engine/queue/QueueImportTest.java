package io.synap.engine.queue;

import static io.synap.engine.queue.QueueEngineFixture.name;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RandomTestSeed;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.queue.QueueEngineFixture.Received;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.ImportedQueueMessage;
import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The export of a queue, and its import into a later state of that queue or into another one. */
final class QueueImportTest {
    @AutoClose
    private final QueueEngineFixture store = new QueueEngineFixture();

    @BeforeEach
    void createQueue() {
        store.configure(Map.of());
    }

    @Test
    void purgedMessagesReturnAheadOfNewerOnesAndKeptOnesAreNotDoubled() {
        publish("leased");
        store.publish(new MessageBuilder("first").key("k").build());
        publish("second");
        Received leased = store.receiveOne("c");
        List<QueueOperation.Import> batches = export(store);
        store.purge(PurgeScope.READY);
        store.publish(new MessageBuilder("newer").key("k").build());

        assertThat(importAll(store, batches)).isEqualTo(2);

        assertThat(store.ack(leased.receipt())).isNull();
        assertThat(drain()).containsExactly("first", "second", "newer");
    }

    @Test
    void repeatAddsNothingAfterConsumersHaveAckedUntilTheNextPurge() throws IOException {
        publish("a", "b", "c", "d", "e");
        List<QueueOperation.Import> batches = export(store);
        store.purge(PurgeScope.ALL);
        store.apply(batches.getFirst());
        assertThat(drain()).containsExactly("a", "b");

        try (QueueEngineFixture restarted = new QueueEngineFixture()) {
            restarted.restoreInOrder(store.image(), store.shard.sequence(), store.now);
            assertThat(importAll(restarted, batches)).isEqualTo(3);
        }
        assertThat(importAll(store, batches)).isEqualTo(3);
        assertThat(store.apply(batches.getLast()).applied()).isFalse();

        store.purge(PurgeScope.READY);
        assertThat(importAll(store, batches)).isEqualTo(5);
    }

    @Test
    void messagesWhoseIdsMeanOtherMessagesAreAppendedInTheirOrder() {
        publish("a", "b", "c", "d", "e");
        List<QueueOperation.Import> batches = export(store);
        try (QueueEngineFixture other = new QueueEngineFixture()) {
            other.now += 5;
            other.configure(Map.of());
            other.publish("x");

            assertThat(importAll(other, batches)).isEqualTo(5);
            assertThat(importAll(other, batches)).isZero();

            assertThat(other.receive("c", 10))
                    .extracting(Received::payload)
                    .containsExactly("x", "a", "b", "c", "d", "e");
        }
    }

    @Test
    void messageThatWasRequeuedAtTheTailStaysThere() {
        publish("a", "b");
        store.nack(store.receiveOne("c").receipt(), QueueOperationCodec.REQUEUE_AT_TAIL, "");
        publish("c");
        List<QueueOperation.Import> batches = export(store);
        store.purge(PurgeScope.ALL);

        assertThat(importAll(store, batches)).isEqualTo(3);

        assertThat(drain()).containsExactly("b", "a", "c");
    }

    @Test
    void fullQueueEvictsNothingAndARepeatContinues() {
        publish("a", "b", "c");
        QueueOperation.Import batch = new QueueExporter(store.queue()).batch(false, 0, 10, 1 << 20);
        store.purge(PurgeScope.ALL);
        store.configure(Map.of(QueueSetting.MAX_DEPTH, 2L, QueueSetting.OVERFLOW, 1L));
        publish("newer");

        OperationOutcome outcome = store.apply(batch);

        assertThat(outcome.count()).isEqualTo(2);
        assertThat(outcome.itemError(1)).isEqualTo(ErrorCode.QUEUE_FULL);
        assertThat(drain()).containsExactly("a", "newer");
        store.apply(batch);
        assertThat(drain()).containsExactly("b", "c");
    }

    @Test
    void runningRedriveDoesNotRepublishAnImportedDeadLetter() {
        publish("kept", "removed", "kept too");
        store.receive("c", 3).forEach(each -> store.reject(each.receipt(), "why"));
        List<QueueOperation.Import> batches = export(store);
        store.apply(new QueueOperation.Remove(name(), true, List.of(2L)));
        store.apply(new QueueOperation.BeginRedrive(name(), 0, Bytes.EMPTY, 0, 0, 0, /* perSecond= */ 1));

        assertThat(importAll(store, batches)).isEqualTo(1);

        for (int second = 0; second < 5; second++) {
            store.now += 1_000;
            store.advance();
        }
        assertThat(drain()).containsExactly("kept", "kept too");
        assertThat(store.letters()).extracting(QueueEngineFixture.Letter::id).containsExactly(2L);
    }

    @Test
    void idsOfARecoveredShardAreStillSkippedAfterACrash() {
        store.apply(new QueueOperation.Import(name(), 1, Incarnations.MIN + 5, List.of()));

        store.shard.queues().skipPossiblyLostIds();

        assertThat(store.publish("a")).isGreaterThan(Incarnations.MIN + (1L << 32));
    }

    @Test
    void everyEventTypeCanBeImported() {
        for (DeliveryHistoryEventType type : DeliveryHistoryEventType.values()) {
            assertThat(new ImportedQueueMessage.Event(type.code(), 1, 1).type()).isEqualTo(type.code());
        }
    }

    @Test
    void copyOfARandomQueueHasTheSameMessagesAndDeadLetters() {
        SplittableRandom random = RandomTestSeed.random();
        RandomQueueOperations history = new RandomQueueOperations(random, true);
        long copied = 0;
        for (int step = 1; step <= 3_000; step++) {
            applyNext(history);
            if (step % 100 == 0) {
                store.configure(Map.of());
                try (QueueEngineFixture other = new QueueEngineFixture()) {
                    other.configure(QueueSetting.MESSAGE_TTL_MILLIS, 5);
                    copied += importAll(other, export(store));
                    assertThat(describe(other)).isEqualTo(describe(store));
                    assertThat(other.letters()).isEqualTo(store.letters());
                    assertThat(other.count(QueueMessageState.LEASED)).isZero();
                }
            }
        }
        assertThat(copied).isGreaterThan(100);
    }

    @Test
    void damagedBatchIsRefusedOrLeavesAQueueThatWorks() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        RandomQueueOperations history = new RandomQueueOperations(random, true);
        int refused = 0;
        for (int step = 0; step < 3_000; step++) {
            Optional<QueueOperation.Import> damaged = damage(history.importBatch(), random);
            damaged.ifPresent(store::apply);
            refused += damaged.isEmpty() ? 1 : 0;
            applyNext(history);
        }
        assertThat(refused).isBetween(100, 2_900);
        store.configure(Map.of());
        try (QueueEngineFixture restarted = new QueueEngineFixture()) {
            restarted.restore(store.image(), random, store.shard.sequence(), store.now);
            assertThat(export(restarted)).isEqualTo(export(store));
        }
    }

    private static Optional<QueueOperation.Import> damage(QueueOperation.Import batch, SplittableRandom random) {
        return QueueEngineFixture.withEncoded(batch, operation -> {
            int length = EncodedOperation.valueLength(operation);
            long address = EncodedOperation.valueAddress(operation) + random.nextInt(Math.min(length, 250));
            RawMemory.putByte(address, (byte) random.nextInt(256));
            try {
                return Optional.of(QueueOperationCodec.readImport(name(), new OperationBodyReader().wrap(operation)));
            } catch (IllegalArgumentException | IllegalStateException e) {
                return Optional.empty();
            }
        });
    }

    private void applyNext(RandomQueueOperations history) {
        Operation operation = history.next();
        store.now = history.now;
        List<Received> received = new ArrayList<>();
        store.apply(operation, received);
        history.received(received);
    }

    /** Reads the blocks, not their export, so that a field that the exporter omits is noticed. */
    private static List<List<Object>> describe(QueueEngineFixture fixture) {
        List<List<Object>> all = new ArrayList<>();
        for (QueueOperation.Import batch : export(fixture)) {
            for (ImportedQueueMessage message : batch.messages()) {
                long block = fixture.queue().find(message.state().id());
                QueueMessageDescription fields = QueueMessageDescription.of(block);
                all.add(List.of(
                        List.of(fields.id(), fields.priority(), fields.delivery(), fields.published(), fields.ended()),
                        List.of(fields.key(), fields.fairnessKey(), fields.trusted(), fields.origin()),
                        List.of(fields.delivered(), fields.annotation(), fields.headers(), fields.content()),
                        QueueEngineFixture.letter(block),
                        QueueMessageBlock.deliveryCount(block),
                        QueueMessageBlock.maxDeliveries(block),
                        QueueMessageBlock.ttlDeadline(block),
                        Math.max(QueueMessageBlock.dueMillis(block, 0), 1_000_000),
                        QueueMessageBlock.firstDeadLetteredMillis(block),
                        message.message().orderingKey(),
                        message.state().history(),
                        message.state().outdated()));
            }
        }
        return all;
    }

    private void publish(String... payloads) {
        for (String payload : payloads) {
            store.publish(payload);
        }
    }

    private List<String> drain() {
        List<String> payloads = new ArrayList<>();
        for (List<Received> next = store.receive("d", 1); !next.isEmpty(); next = store.receive("d", 1)) {
            payloads.add(next.getFirst().payload());
            store.ack(next.getFirst().receipt());
        }
        return payloads;
    }

    /** Exports batches of two. */
    private static List<QueueOperation.Import> export(QueueEngineFixture fixture) {
        QueueExporter exporter = new QueueExporter(fixture.queue());
        List<QueueOperation.Import> batches = new ArrayList<>();
        for (boolean dead : List.of(false, true)) {
            QueueOperation.Import batch = exporter.batch(dead, 0, 2, 1 << 20);
            while (!batch.messages().isEmpty()) {
                batches.add(batch);
                batch = exporter.batch(dead, batch.messages().getLast().state().position(), 2, 1 << 20);
            }
        }
        return batches;
    }

    private static long importAll(QueueEngineFixture target, List<QueueOperation.Import> batches) {
        return batches.stream().mapToLong(batch -> target.apply(batch).number()).sum();
    }
}
