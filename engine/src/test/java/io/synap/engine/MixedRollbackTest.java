package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RollbackTwins.Step;
import io.synap.engine.stream.RoomCopier;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.CollectionOperation;
import io.synap.protocol.oplog.CollectionVerb;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.IdempotentOperation;
import io.synap.protocol.oplog.IdempotentRequestId;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.protocol.oplog.QueueOutcomeStatus;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.RedriveAction;
import io.synap.protocol.oplog.SharedGroupOperation.Selection;
import io.synap.protocol.oplog.SharedGroupOperation.Target;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperation.PartitionOffset;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import io.synap.protocol.oplog.ValueType;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Transactions over all families that roll back must leave no trace; see {@link RollbackTwins}. */
final class MixedRollbackTest {
    private static final int SHARD =
            HashSlots.shardOf(Bytes.utf8(RandomKeyOperations.shardKey()).toArray());
    private static final int TRANSACTIONS = 500;
    private static final int ROUNDS_MIN = TestEffort.of(2, 20);
    private static final int ROUNDS_MAX = 30;

    /** The operations that the server applies only outside of transactions. Every other type must be reversible. */
    private static final Set<Byte> IMPOSSIBLE_IN_A_TRANSACTION = Set.of(
            OperationType.SKIP,
            OperationType.MOVE_PLACE,
            OperationType.MOVE_PIECE,
            OperationType.MOVE_LOAD,
            OperationType.MOVE_HOLD,
            OperationType.ROOM_SEAL,
            OperationType.ROOM_RESEAL,
            OperationType.RECORD_PUT,
            OperationType.RECORD_REMOVE);

    private final SplittableRandom random = RandomTestSeed.random();
    private final OperationWriter writer = new OperationWriter();
    private long requestNumber;

    @Test
    void everyOperationThatATransactionCanRunIsUndone() throws IOException, IllegalAccessException {
        Map<Byte, String> uncovered = new TreeMap<>();
        for (Field field : OperationType.class.getFields()) {
            if (field.get(null) instanceof Byte type && OperationType.isOperation(type)) {
                uncovered.put(type, field.getName());
            }
        }
        uncovered.keySet().removeAll(IMPOSSIBLE_IN_A_TRANSACTION);

        for (int round = 0; round < ROUNDS_MIN || (!uncovered.isEmpty() && round < ROUNDS_MAX); round++) {
            uncovered.keySet().removeAll(undoneTypes());
        }

        assertThat(uncovered).as("the types that no transaction has undone").isEmpty();
    }

    private Set<Byte> undoneTypes() throws IOException {
        RandomMixedOperations history = new RandomMixedOperations(random);
        try (RollbackTwins twins = new RollbackTwins(random, SHARD)) {
            for (int i = 0; i < TRANSACTIONS; i++) {
                List<Step> steps = new ArrayList<>();
                for (int left = random.nextInt(8); left >= 0; left--) {
                    Step step = new Step(history.next(), history.now());
                    if (IMPOSSIBLE_IN_A_TRANSACTION.contains(step.type())) {
                        twins.commit(List.of(step), /* usesJournal= */ false);
                    } else {
                        steps.add(step);
                    }
                }
                List<Step> variant = new ArrayList<>(steps);
                variant.addAll(random.nextInt(steps.size() + 1), rareSteps(history.now()));
                if (random.nextInt(10) == 0) {
                    variant.addAll(0, keyspaceSteps(twins.follower().shard(SHARD), history.now()));
                }
                twins.rollBack(variant);
                // Rare steps are seldom kept, because many of them delete data.
                if (random.nextInt(20) == 0) {
                    twins.commit(variant);
                } else {
                    twins.run(steps);
                }
            }
            twins.finish();
            return twins.undoneTypes();
        }
    }

    /** Some of the operations that {@link RandomMixedOperations} generates seldom or never. */
    private List<Step> rareSteps(long now) {
        List<Step> steps = new ArrayList<>();
        for (List<Operation> family : List.of(keyOperations(), queueOperations(), groupOperations())) {
            family.stream()
                    .filter(_ -> random.nextInt(3) == 0)
                    .forEach(operation -> steps.add(new Step(operation, now)));
        }
        if (random.nextInt(10) == 0) {
            long time = now;
            for (Operation operation : topicOperations()) {
                steps.add(new Step(operation, ++time));
            }
        }
        return steps;
    }

    private Bytes name(String kind) {
        return Bytes.utf8(RandomKeyOperations.shardKey() + kind + random.nextInt(3));
    }

    private List<Operation> keyOperations() {
        List<CollectionOperation.Item> items =
                Collections.nCopies(random.nextInt(1, 400), new CollectionOperation.Member(name("m")));
        IdempotentRequestId request = new IdempotentRequestId(new IdempotencySessionId(8, 0), ++requestNumber, 1, 0);
        return List.of(
                new CollectionOperation(CollectionVerb.PUT, ValueType.LIST, name("l"), 0, 0, 0, items),
                new KvOperation.Flush(),
                new IdempotentOperation(new ShardControlOperation.CacheReply(1, name("reply")), request));
    }

    /** The life of an exclusive group, in which each operation depends on the one before. */
    private List<Operation> topicOperations() {
        Bytes topic = name("rare topic");
        Bytes group = name("rare group");
        Bytes member = name("m");
        List<PartitionOffset> offsets = List.of(new PartitionOffset(0, 7));
        return List.of(
                new TopicOperation.CreateTopic(topic, 2),
                new TopicOperation.CreateGroup(group, Source.TOPIC, topic, 2, Strategy.of(0), 1_000),
                new TopicOperation.ResetOffsets(group, offsets),
                new TopicOperation.Commit(group, Bytes.EMPTY, 0, List.of(new PartitionOffset(1, 8))),
                new TopicOperation.Join(group, member, 0, TopicOperation.Join.UNSPECIFIED),
                new TopicOperation.GrowTopic(topic, 3),
                new TopicOperation.GrowGroup(group, 3),
                new TopicOperation.Heartbeat(group, member),
                new TopicOperation.ResumeSessions(),
                new TopicOperation.Leave(group, member),
                new TopicOperation.DeleteGroup(group),
                new TopicOperation.DeleteTopic(topic));
    }

    private List<Operation> queueOperations() {
        Bytes queue = name("q");
        List<Long> ids = LongStream.rangeClosed(1, 100).boxed().toList();
        QueueOutcomeStatus unknown = QueueOutcomeStatus.UNKNOWN;
        List<Receipt> receipts = ids.stream().map(id -> new Receipt(id, 1)).toList();
        return List.of(
                new QueueOperation.Configure(
                        queue, QueueOperation.ConfigureMode.EITHER, Map.of(QueueSetting.OUTCOMES_MAX, 5L)),
                new QueueOperation.Adopt(queue, random.nextInt(1, 20), name("k"), false, queue, queue, 0),
                new QueueOperation.StoreOutcome(
                        queue, name("k"), unknown, 0, 0, 1, 1, 1, queue, List.of(), queue, queue, queue),
                new QueueOperation.Receive(queue, name("c"), 5, 0, false),
                new QueueOperation.Extend(queue, 100, receipts),
                new QueueOperation.Nack(queue, 0, Bytes.EMPTY, receipts),
                new QueueOperation.Reject(queue, Bytes.EMPTY, receipts),
                new QueueOperation.BeginRedrive(queue, 0, Bytes.EMPTY, 0, 0, 0, 1),
                new QueueOperation.EndRedrive(queue),
                new QueueOperation.Redrive(queue, ids),
                new QueueOperation.Remove(queue, false, ids),
                new QueueOperation.Purge(queue, QueueOperation.PurgeScope.READY),
                new QueueOperation.Delete(queue));
    }

    private List<Operation> groupOperations() {
        Bytes room = name("r");
        Bytes group = Bytes.utf8("g" + random.nextInt(3));
        Bytes consumer = Bytes.utf8("c" + random.nextInt(4));
        Selection all = new Selection.Matching(0, Bytes.EMPTY, 0, 0);
        List<Target> targets = IntStream.range(0, 100)
                .<Target>mapToObj(offset -> new Target.Delivery(offset, 0))
                .toList();
        return List.of(
                new SharedGroupOperation.CreateConsumer(room, group, consumer, 10),
                new SharedGroupOperation.Reread(room, group, consumer, 0, 0, 10, 10_000, 10),
                new SharedGroupOperation.Extend(room, group, 100, targets),
                new SharedGroupOperation.Nack(room, group, new SharedGroupOperation.Retry.Never(), consumer, targets),
                new SharedGroupOperation.Redrive(room, group, all, 0, 1),
                new SharedGroupOperation.ControlRedrive(
                        room, group, random.nextBoolean() ? RedriveAction.CANCEL : RedriveAction.RESUME),
                new SharedGroupOperation.Purge(room, group, all, 0, 10),
                new SharedGroupOperation.Delete(room, group),
                new StreamOperation.Delete(room));
    }

    /** The operations of SWAPDB, and of COPY, RENAME and EXPIRE on a room. They have no {@link Operation}. */
    private List<Step> keyspaceSteps(Shard shard, long now) {
        Bytes name = name("r");
        Bytes copyName = name("copy");
        StreamRoom room = shard.streams().roomIndex().of(0).find(name);
        List<Step> steps = new ArrayList<>();
        if (room != null) {
            steps.add(new Step(new StreamOperation.Delete(copyName), now));
            RoomCopier.write(room, copyName, writer, part -> steps.add(Step.ofEncoded(part, now)));
        }
        writer.begin(OperationType.ROOM_MOVE, name("r")).putByte(0).putBytes(name);
        steps.add(Step.ofEncoded(writer.end(), now).inDatabase(1));
        steps.add(Step.ofEncoded(writer.begin(OperationType.ROOM_LEFT, name).end(), now));
        steps.add(Step.swap(0, 1, now));
        steps.add(EngineFixture.withEncoded(new StreamOperation.Delete(copyName), operation -> {
            long key = EncodedOperation.keyAddress(operation);
            writer.begin(OperationType.ROOM_EXPIRE, OperationFlags.HAS_DEADLINE, key, copyName.length(), now + 1, 0);
            return Step.ofEncoded(writer.end(), now).inDatabase(1);
        }));
        steps.add(Step.ofEncoded(
                        writer.begin(OperationType.ROOM_EXPIRED, copyName).end(), now + 1)
                .inDatabase(1));
        return steps;
    }
}
