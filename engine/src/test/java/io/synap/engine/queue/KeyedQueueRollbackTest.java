package io.synap.engine.queue;

import static io.synap.engine.queue.KeyedQueueFixture.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RandomTestSeed;
import io.synap.engine.RollbackTwins;
import io.synap.engine.RollbackTwins.Step;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.QueueMessageExtension;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.ConfigureMode;
import io.synap.protocol.oplog.QueueOperation.Header;
import io.synap.protocol.oplog.QueueOperation.Message;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.protocol.oplog.QueueOutcomeStatus;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Random operations on a few message keys survive rollbacks and snapshots, and keep the rules of the keys. */
final class KeyedQueueRollbackTest {
    private static final int KEYS = 12;

    private final SplittableRandom random = RandomTestSeed.random();

    @Test
    void randomTransactionsThatRollBackLeaveNoTrace() throws IOException {
        Set<Byte> undoneTypes = new HashSet<>();
        for (int round = 0; round < TestEffort.of(4, 24); round++) {
            try (QueueEngineFixture planner = new QueueEngineFixture();
                    RollbackTwins twins = new RollbackTwins(random, planner.shard.index())) {
                ShardQueueStore leader =
                        twins.leader().shard(planner.shard.index()).queues();
                leader.setPackedDepthMin(round % 2 == 0 ? 0 : 1_000);
                for (int i = 0; i < 300; i++) {
                    List<Step> steps = plan(planner);
                    twins.rollBack(List.of(steps.getFirst(), new Step(rareOperation(), planner.now), steps.getLast()));
                    twins.run(steps);
                    leader.queuesAfter(null).forEach(KeyedQueueRollbackTest::checkKeys);
                }
                twins.finish();
                undoneTypes.addAll(twins.undoneTypes());
                checkThatAllMessagesAreDelivered(planner);
            }
        }
        assertThat(undoneTypes).contains(OperationType.QUEUE_ADOPT, OperationType.QUEUE_STORE_OUTCOME);
    }

    private List<Step> plan(QueueEngineFixture planner) {
        List<Step> steps = new ArrayList<>();
        for (int i = random.nextInt(4); i >= 0; i--) {
            planner.now += random.nextInt(20);
            Operation operation = planner.shard.queues().count() == 0 ? configure() : next(planner.queue());
            Step step = new Step(operation, planner.now);
            assertThat(step.operation()).isEqualTo(operation);
            planner.apply(operation);
            steps.add(step);
        }
        return steps;
    }

    private Operation next(Queue queue) {
        List<Long> all = new ArrayList<>();
        var _ = queue.scanDeadLetters(0, 100, block -> all.add(QueueMessageBlock.id(block)));
        List<Long> leased = new ArrayList<>();
        for (long id = queue.backlog.ceiling(0); id >= 0; id = queue.backlog.ceiling(id + 1)) {
            all.add(id);
            if (QueueMessageBlock.state(queue.backlog.get(id)) == QueueMessageState.LEASED) {
                leased.add(id);
            }
        }
        Receipt receipt = new Receipt(pick(leased), 0);
        return switch (random.nextInt(24)) {
            case 0 -> configure();
            case 1 -> random.nextInt(5) == 0 ? rareOperation() : new QueueOperation.Promote(QUEUE, List.of(pick(all)));
            case 2, 3, 4 ->
                new QueueOperation.Receive(QUEUE, Bytes.utf8("c"), random.nextInt(1, 4), 0, random.nextInt(8) == 0);
            case 5 -> new QueueOperation.Ack(QUEUE, List.of(receipt));
            case 6 -> new QueueOperation.Complete(QUEUE, receipt, shortBytes(), data());
            case 7, 8 -> new QueueOperation.Annotate(QUEUE, receipt, shortBytes(), data());
            case 9 -> new QueueOperation.Nack(QUEUE, pick(List.of(0L, 50L, -3L, -5L)), shortBytes(), List.of(receipt));
            case 10 -> new QueueOperation.Reject(QUEUE, shortBytes(), List.of(receipt));
            case 11, 12 -> new QueueOperation.Remove(QUEUE, false, List.of(pick(all)));
            case 13 -> new QueueOperation.Redrive(QUEUE, List.of(pick(all), pick(all)));
            case 14 -> new QueueOperation.Adopt(QUEUE, pick(all), key(), true, shortBytes(), shortBytes(), 5);
            case 15 -> storeOutcome(random.nextLong(queue.nextId + 3));
            case 16, 17 -> new ShardControlOperation.ExpireDueItems(random.nextInt(1, 9));
            default -> new QueueOperation.Publish(QUEUE, List.of(message(), message()));
        };
    }

    private Operation rareOperation() {
        return switch (random.nextInt(6)) {
            case 0 -> new QueueOperation.Delete(QUEUE);
            case 1 -> new QueueOperation.BeginRedrive(QUEUE, 0, Bytes.EMPTY, 0, 0, 0, 0);
            case 2 -> new QueueOperation.Purge(QUEUE, PurgeScope.ALL);
            case 3 -> new QueueOperation.Purge(QUEUE, PurgeScope.DEAD);
            default -> new QueueOperation.Purge(QUEUE, PurgeScope.READY);
        };
    }

    private Operation configure() {
        return new QueueOperation.Configure(
                QUEUE,
                ConfigureMode.EITHER,
                Map.of(
                        QueueSetting.OUTCOMES_MAX, pick(List.of(0L, 3L, 20L)),
                        QueueSetting.OUTCOME_TTL_MILLIS, pick(List.of(0L, 300L)),
                        QueueSetting.OUTCOME_BYTES_MAX, pick(List.of(0L, 0L, 1_000L)),
                        QueueSetting.DEAD_LETTERS_MAX, pick(List.of(0L, 4L, 20L)),
                        QueueSetting.MAX_DEPTH, pick(List.of(8L, 30L)),
                        QueueSetting.OVERFLOW, pick(List.of(0L, 1L)),
                        QueueSetting.FAIRNESS_IN_FLIGHT_MAX, pick(List.of(0L, 1L)),
                        QueueSetting.LEASE_MILLIS, pick(List.of(100L, 2_000L))));
    }

    private Operation storeOutcome(long messageId) {
        return new QueueOperation.StoreOutcome(
                QUEUE,
                key(),
                QueueOutcomeStatus.ofCode(random.nextInt(4)),
                messageId,
                2,
                10,
                20,
                30,
                shortBytes(),
                random.nextBoolean() ? List.of() : List.of(new Header(key(), shortBytes())),
                shortBytes(),
                shortBytes(),
                data());
    }

    private Message message() {
        boolean hasKey = random.nextInt(6) > 0;
        boolean replace = hasKey && random.nextInt(3) > 0;
        return new Message(
                data(),
                random.nextInt(2),
                pick(List.of(0L, 0L, 0L, 80L)),
                pick(List.of(0L, 0L, 0L, 400L)),
                0,
                random.nextInt(6) == 0 ? key() : Bytes.EMPTY,
                random.nextInt(3) == 0 ? Bytes.utf8("o" + random.nextInt(2)) : Bytes.EMPTY,
                random.nextBoolean() ? List.of() : List.of(new Header(key(), shortBytes())),
                new QueueMessageExtension(
                        hasKey ? key() : Bytes.EMPTY,
                        random.nextInt(4) == 0 ? Bytes.utf8("t" + random.nextInt(2)) : Bytes.EMPTY,
                        hasKey && random.nextBoolean(),
                        hasKey ? shortBytes() : Bytes.EMPTY,
                        replace,
                        replace ? pick(List.of(0L, 100L)) : 0));
    }

    private long pick(List<Long> values) {
        return values.isEmpty() ? 1 : values.get(random.nextInt(values.size()));
    }

    private Bytes key() {
        return Bytes.utf8("k" + random.nextInt(KEYS));
    }

    private Bytes shortBytes() {
        return Bytes.utf8("ab".repeat(random.nextInt(2) * random.nextInt(20)));
    }

    private Bytes data() {
        return random.nextInt(20) == 0 ? Bytes.utf8("large".repeat(4_000)) : shortBytes();
    }

    /** Compares the index with a scan of all blocks. */
    private static void checkKeys(Queue queue) {
        List<Block> blocks = new ArrayList<>();
        var _ = queue.scanMessagesBackward(0, 1_000, block -> blocks.add(Block.of(block)));
        var _ = queue.scanDeadLettersBackward(0, 1_000, block -> addUnlessOutdated(blocks, block));
        var _ = queue.scanOutcomes(0, 1_000, block -> addUnlessOutdated(blocks, block));
        for (int i = 0; i < KEYS; i++) {
            String key = "k" + i;
            List<Block> ofKey = blocks.stream()
                    .filter(block -> block.key().equals(key))
                    .sorted(Comparator.comparing(Block::hasEnded).thenComparingLong(block -> -block.id()))
                    .toList();
            long found = KeyedQueueFixture.find(queue, key);
            assertThat(found == 0 ? List.<Block>of() : List.of(Block.of(found)))
                    .isEqualTo(ofKey.stream().limit(1).toList());
            String live = ofKey.stream()
                    .filter(block -> !block.hasEnded())
                    .map(block ->
                            block.isSuccessor() ? "successor" : block.state().name())
                    .collect(Collectors.joining(" "));
            assertThat(live).isIn("", "READY", "DELAYED", "WAITING", "LEASED", "successor LEASED");
            if (ofKey.stream().anyMatch(Block::hasEnded)) {
                assertThat(ofKey).hasSize(1);
            }
        }
    }

    private static void addUnlessOutdated(List<Block> blocks, long ended) {
        if (!QueueMessageBlock.isOutdated(ended)) {
            blocks.add(Block.of(ended));
        }
    }

    private record Block(String key, long id, QueueMessageState state, boolean isSuccessor) {
        static Block of(long block) {
            return new Block(
                    KeyedQueueFixture.key(block),
                    QueueMessageBlock.id(block),
                    QueueMessageBlock.state(block),
                    QueueMessageBlock.awaitsPredecessor(block));
        }

        boolean hasEnded() {
            return state == QueueMessageState.DEAD;
        }
    }

    private static void checkThatAllMessagesAreDelivered(QueueEngineFixture planner) {
        planner.configure(Map.of());
        for (int i = 0; i < 10; i++) {
            planner.now += 100_000;
            planner.advance();
            planner.receive("c", 1_000, 0, true);
        }
        assertThat(planner.queue().depth()).isZero();
        assertThat(planner.queue().consumersInFlight()).isZero();
        assertThat(planner.queue().stagedResults.usedBytes()).isZero();
    }
}
