package io.synap.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RandomTestSeed;
import io.synap.engine.RollbackTwins;
import io.synap.engine.RollbackTwins.Step;
import io.synap.engine.Shard;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.ConfigureMode;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.state.ShardImage;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** A rollback leaves no trace of the operations on queues. */
final class QueueRollbackTest {
    private static final Bytes QUEUE = QueueEngineFixture.name();

    @Test
    void randomTransactionsThatRollBackLeaveNoTrace() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        Set<Byte> undoneTypes = new HashSet<>();
        for (int round = 0; round < TestEffort.of(6, 24); round++) {
            undoneTypes.addAll(runTwins(random, new RandomQueueOperations(random, true), round % 3 * 4L, 300));
        }
        for (byte type = OperationType.QUEUE_FIRST; OperationType.isQueueOperation(type); type++) {
            assertThat(undoneTypes).contains(type);
        }
        assertThat(undoneTypes).contains(OperationType.ADVANCE);
    }

    @Test
    void randomTransactionsOnADeepPackedQueueLeaveNoTrace() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        for (int round = 0; round < TestEffort.of(2, 8); round++) {
            assertThat(runTwins(random, new RandomQueueOperations(random, true).withLargeBatches(), 1, 100))
                    .contains(OperationType.QUEUE_PUBLISH, OperationType.QUEUE_RECEIVE, OperationType.QUEUE_PURGE);
        }
    }

    /** Returns the undone operation types. A third engine runs ahead of the twins, and supplies valid receipts. */
    private static Set<Byte> runTwins(
            SplittableRandom random, RandomQueueOperations history, long packedDepthMin, int transactions)
            throws IOException {
        try (QueueEngineFixture planner = new QueueEngineFixture();
                RollbackTwins twins = new RollbackTwins(random, planner.shard.index())) {
            Shard leader = twins.leader().shard(planner.shard.index());
            leader.queues().setPackedDepthMin(packedDepthMin);
            for (int i = 0; i < transactions; i++) {
                List<Step> steps = plan(planner, history, random.nextInt(1, 7));
                twins.rollBack(variantOf(steps, random));
                twins.run(steps);
                assertThat(derivedState(leader)).isEqualTo(derivedState(planner.shard));
            }
            twins.finish();
            return twins.undoneTypes();
        }
    }

    private static List<Step> plan(QueueEngineFixture planner, RandomQueueOperations history, int count) {
        List<Step> steps = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Operation operation = planner.shard.queues().count() == 0 ? create(QUEUE) : history.next();
            planner.now = history.now;
            List<QueueEngineFixture.Received> received = new ArrayList<>();
            planner.apply(operation, received);
            history.received(received);
            steps.add(new Step(operation, history.now));
        }
        return steps;
    }

    /** The steps at other times and among rare operations, so that a commit does not always repeat what was undone. */
    private static List<Step> variantOf(List<Step> steps, SplittableRandom random) {
        List<Step> variant = new ArrayList<>();
        for (Step step : steps) {
            long time = step.time() + (long) random.nextInt(2) * random.nextInt(1_000);
            variant.add(new Step(step.operation(), time));
            for (int i = random.nextInt(3); i > 0; i--) {
                variant.add(new Step(rareOperation(random), time));
            }
        }
        return variant;
    }

    private static Operation rareOperation(SplittableRandom random) {
        return switch (random.nextInt(11)) {
            case 0 -> new QueueOperation.Delete(QUEUE);
            case 1 -> create(QUEUE);
            case 2 -> create(Bytes.utf8("{q}other"));
            case 3, 4 ->
                new QueueOperation.Purge(QUEUE, List.of(PurgeScope.values()).get(random.nextInt(3)));
            case 5 -> new QueueOperation.BeginRedrive(QUEUE, 0, Bytes.EMPTY, 0, 0, 0, random.nextInt(3));
            case 6 -> new QueueOperation.EndRedrive(QUEUE);
            case 7 -> new QueueOperation.Receive(QUEUE, Bytes.utf8("other"), random.nextInt(1, 600), 0, false);
            case 8 ->
                new QueueOperation.Configure(
                        QUEUE, ConfigureMode.UPDATE, Map.of(QueueSetting.FAIRNESS_IN_FLIGHT_MAX, random.nextLong(3)));
            default -> new ShardControlOperation.ExpireDueItems(random.nextInt(1, 100));
        };
    }

    private static Operation create(Bytes name) {
        return new QueueOperation.Configure(
                name,
                ConfigureMode.EITHER,
                Map.of(QueueSetting.DEDUP_WINDOW_MILLIS, 300L, QueueSetting.OUTCOMES_MAX, 20L));
    }

    /** The state that the digest does not cover, because it follows from the messages. */
    private static List<Object> derivedState(Shard shard) {
        List<Object> state = new ArrayList<>(List.of(shard.queues().count()));
        for (Queue queue : shard.queues().queuesAfter(null)) {
            state.addAll(List.of(queue.hasReady(), queue.oldestReadyMillis(), queue.consumersInFlight()));
            state.addAll(List.of(queue.bytes(), queue.backlog.leasedBytes()));
            for (QueueMessageState messageState : QueueMessageState.values()) {
                state.add(queue.count(messageState));
            }
            var _ = queue.scanMessages(null, 0, 200, message -> state.add(queue.isAtFairnessLimit(message)));
            try (Arena arena = Arena.ofConfined()) {
                for (int number = 0; number < RandomQueueOperations.MESSAGE_KEYS; number++) {
                    String key = RandomQueueOperations.messageKey(number);
                    long found = queue.findByKey(arena.allocateFrom(key).address(), key.length());
                    state.add(found == 0 ? -1 : QueueMessageBlock.id(found));
                }
            }
            queue.visitConsumersInFlight(Integer.MAX_VALUE, (_, inFlight) -> state.add(inFlight));
        }
        return state;
    }

    @Test
    void undonePurgeReturnsTheLeasedMessagesToAnOpenImageAndLeaksNothing() throws IOException {
        try (QueueEngineFixture store = new QueueEngineFixture();
                QueueEngineFixture copy = new QueueEngineFixture()) {
            store.configure(Map.of());
            for (int i = 0; i < 5_000; i++) {
                store.publish(new MessageBuilder("x".repeat(i % 100 == 0 ? 40_000 : 50))
                        .key(i % 3 == 0 ? "k" + i : "")
                        .build());
            }
            // The leased messages fill some pages of the index, and share another with ready ones.
            List<QueueEngineFixture.Received> leased = store.receive("c", 1_000);
            long digest = store.shard.digest();
            purgeAndRollBack(store, leased);
            List<byte[]> items = new ArrayList<>();
            try (ShardImage image = store.engine.openImage(store.shard.index())) {
                purgeAndRollBack(store, leased);
                assertThat(store.shard.digest()).isEqualTo(digest);
                store.apply(new QueueOperation.Delete(QUEUE));
                while (image.next((address, length) -> QueueEngineFixture.append(items, address, length))) {
                    store.tidy();
                }
                copy.restoreInOrder(items, image.sequence(), image.time());
            }
            assertThat(copy.shard.digest()).isEqualTo(digest);
            store.tidy();
            assertThat(store.shard.queues().slabBytes()).isZero();
        }
    }

    private static void purgeAndRollBack(QueueEngineFixture store, List<QueueEngineFixture.Received> leased) {
        store.shard.openJournal();
        assertThat(store.purge(PurgeScope.READY)).isEqualTo(4_000);
        assertThat(store.ack(leased.getFirst().receipt())).isNull();
        assertThat(store.nack(leased.getLast().receipt(), 0, "error")).isNull();
        store.shard.rollBack();
    }

    @Test
    void journalDoesNotGrowWithTheDepthOfTheQueue() {
        assertThat(journalBytesAtDepth(50_000)).isEqualTo(journalBytesAtDepth(2_000));
    }

    private static long journalBytesAtDepth(int depth) {
        try (QueueEngineFixture store = new QueueEngineFixture()) {
            store.configure(Map.of());
            store.apply(new QueueOperation.Publish(QUEUE, Collections.nCopies(depth, QueueEngineFixture.message("m"))));
            store.shard.openJournal();
            store.publish("a");
            assertThat(store.ack(store.receiveOne("c").receipt())).isNull();
            assertThat(store.purge(PurgeScope.READY)).isEqualTo(depth);
            store.apply(new QueueOperation.Delete(QUEUE));
            long bytes = store.shard.journalBytes();
            store.shard.rollBack();
            assertThat(store.queue().depth()).isEqualTo(depth);
            return bytes;
        }
    }

    @Test
    void messagesStayPackedIfEveryOtherPublishRollsBack() {
        try (QueueEngineFixture store = new QueueEngineFixture();
                QueueEngineFixture twin = new QueueEngineFixture()) {
            store.configure(Map.of());
            twin.configure(Map.of());
            for (int i = 0; i < 20_000; i++) {
                store.shard.openJournal();
                store.publish("undone");
                store.shard.rollBack();
                assertThat(store.publish("kept")).isEqualTo(twin.publish("kept"));
            }
            assertThat(store.shard.queues().slabBytes())
                    .isLessThan(twin.shard.queues().slabBytes() * 5 / 4);
        }
    }

    @Test
    void housekeepingWaitsUntilTheJournalIsClosed() {
        try (QueueEngineFixture store = new QueueEngineFixture()) {
            store.configure(Map.of());
            store.holdMany(20_000);
            // The remaining messages leave their pages sparse.
            for (long id = 1; id <= 20_000; id++) {
                if (id % 50 != 0) {
                    assertThat(store.ack(new QueueOperation.Receipt(id, 0))).isNull();
                }
            }
            long digest = store.shard.digest();
            long slabBytes = store.shard.queues().slabBytes();
            store.shard.openJournal();
            assertThat(store.ack(new QueueOperation.Receipt(10_000, 0))).isNull();

            store.tidy();

            assertThat(store.shard.queues().slabBytes()).isEqualTo(slabBytes);
            store.shard.rollBack();
            store.tidy();
            assertThat(store.shard.queues().slabBytes()).isLessThan(slabBytes);
            assertThat(store.shard.digest()).isEqualTo(digest);
        }
    }

    @Test
    void rollbackRestoresAConsumerWhoseNumberWasReused() {
        try (QueueEngineFixture store = new QueueEngineFixture()) {
            store.configure(Map.of());
            store.apply(new QueueOperation.Publish(QUEUE, Collections.nCopies(1_000, QueueEngineFixture.message("m"))));
            QueueEngineFixture.Received first = store.receiveOne("first");
            long digest = store.shard.digest();
            store.shard.openJournal();
            assertThat(store.ack(first.receipt())).isNull();
            for (int i = 0; i < 600; i++) {
                assertThat(store.ack(store.receiveOne("c" + i).receipt())).isNull();
            }

            store.shard.rollBack();

            assertThat(store.shard.digest()).isEqualTo(digest);
            for (int i = 0; i < 600; i++) {
                store.receiveOne("d" + i);
            }
            assertThat(store.queue().consumersInFlight()).isEqualTo(601);
            assertThat(store.queue().consumerOf(store.queue().find(first.id())))
                    .isEqualTo(Bytes.utf8("first").toArray());
        }
    }

    @Test
    void rollbackRestoresEvictedTombstones() {
        try (QueueEngineFixture store = new QueueEngineFixture()) {
            store.configure(Map.of());
            store.publish("a");
            store.apply(new QueueOperation.Delete(QUEUE));
            long digest = store.shard.digest();
            store.shard.openJournal();
            for (int i = 0; i < 300; i++) {
                Bytes name = Bytes.utf8("{q}" + i);
                store.apply(create(name));
                store.apply(new QueueOperation.Publish(name, List.of(QueueEngineFixture.message("m"))));
                assertThat(store.apply(new QueueOperation.Delete(name)).applied())
                        .isTrue();
            }

            store.shard.rollBack();

            assertThat(store.shard.digest()).isEqualTo(digest);
            store.tidy();
            assertThat(store.shard.queues().slabBytes()).isZero();
            store.configure(Map.of());
            assertThat(store.publish("b")).isEqualTo(2);
        }
    }
}
