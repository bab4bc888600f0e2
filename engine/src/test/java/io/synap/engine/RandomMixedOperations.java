package io.synap.engine;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.IdempotentOperation;
import io.synap.protocol.oplog.IdempotentRequestId;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.protocol.oplog.SharedGroupOperation.Retry;
import io.synap.protocol.oplog.SharedGroupOperation.Selection;
import io.synap.protocol.oplog.SharedGroupOperation.Start;
import io.synap.protocol.oplog.SharedGroupOperation.Target;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Field;
import io.synap.protocol.oplog.StreamOperation.NewEvent;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.StreamOperation.Trim;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** Operations of all families on one shard, with and without sessions. */
final class RandomMixedOperations {
    private static final int NAMES = 3;

    private final SplittableRandom random;
    private final RandomKeyOperations keys;
    private final RandomTopicOperations topics;
    private final RandomRecordOperations records;
    private long sessionNumber;
    private long events;

    RandomMixedOperations(SplittableRandom random) {
        this.random = random;
        this.keys = new RandomKeyOperations(random, 300, 5_000);
        this.topics = new RandomTopicOperations(random);
        this.records = new RandomRecordOperations(random);
    }

    long now() {
        return keys.now;
    }

    Operation next() {
        keys.now += random.nextInt(100) == 0 ? random.nextInt(900) : random.nextInt(3);
        Operation operation = switch (random.nextInt(11)) {
            case 0, 1 -> keys.next();
            case 2 -> topics.next(random.nextInt(30));
            case 3, 4 -> queue();
            case 5, 6 -> room();
            case 7, 8 -> group();
            case 9 -> records.next(random.nextInt(1_000));
            default -> new ShardControlOperation.ExpireDueItems(1 + random.nextInt(60));
        };
        boolean alone = operation instanceof ShardControlOperation || operation instanceof KvOperation.Flush;
        return alone || random.nextInt(4) > 0 ? operation : inSession(operation);
    }

    /** Usually the next number; sometimes one that was used before. */
    private Operation inSession(Operation operation) {
        long number = random.nextInt(4) == 0 ? Math.max(1, sessionNumber - random.nextInt(20)) : ++sessionNumber;
        IdempotencySessionId session = new IdempotencySessionId(7, random.nextInt(3));
        return new IdempotentOperation(
                operation, new IdempotentRequestId(session, number, Math.max(1, number - 50), 0));
    }

    private Bytes name(String kind) {
        return Bytes.utf8(RandomKeyOperations.shardKey() + kind + random.nextInt(NAMES));
    }

    private Operation queue() {
        Bytes queue = name("q");
        return switch (random.nextInt(12)) {
            case 0 ->
                new QueueOperation.Configure(
                        queue,
                        QueueOperation.ConfigureMode.EITHER,
                        Map.of(
                                QueueSetting.MAX_DEPTH,
                                random.nextInt(2) * 80L,
                                QueueSetting.OVERFLOW,
                                (long) random.nextInt(2),
                                QueueSetting.LEASE_MILLIS,
                                random.nextInt(20, 400) + 0L,
                                QueueSetting.DEAD_LETTERS_MAX,
                                random.nextInt(3) * 20L));
            case 1 -> random.nextInt(30) == 0 ? new QueueOperation.Delete(queue) : receive(queue);
            case 2, 3, 4 -> receive(queue);
            case 5, 6 -> new QueueOperation.Ack(queue, receipts());
            case 7 -> new QueueOperation.Nack(queue, random.nextInt(2) * 100L, Bytes.utf8("failed"), receipts());
            case 8 -> new QueueOperation.BeginRedrive(queue, 0, Bytes.EMPTY, 0, 0, 0, random.nextInt(2) * 50);
            default -> new QueueOperation.Publish(queue, messages());
        };
    }

    private Operation receive(Bytes queue) {
        return new QueueOperation.Receive(queue, Bytes.utf8("c"), 1 + random.nextInt(9), 0, random.nextInt(9) == 0);
    }

    private List<Receipt> receipts() {
        List<Receipt> receipts = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            receipts.add(new Receipt(1 + random.nextInt(1_000), 1));
        }
        return receipts;
    }

    private List<QueueOperation.Message> messages() {
        List<QueueOperation.Message> messages = new ArrayList<>();
        for (int i = random.nextInt(8); i >= 0; i--) {
            messages.add(new QueueOperation.Message(
                    data(),
                    random.nextInt(-1, 10),
                    random.nextInt(5) == 0 ? random.nextInt(300) : 0,
                    random.nextInt(5) == 0 ? 1 + random.nextInt(600) : 0,
                    0,
                    Bytes.EMPTY,
                    random.nextInt(3) == 0 ? Bytes.utf8("k" + random.nextInt(4)) : Bytes.EMPTY,
                    List.of()));
        }
        return messages;
    }

    private Bytes data() {
        return Bytes.of(new byte[random.nextInt(50) == 0 ? random.nextInt(40_000) : random.nextInt(100)]);
    }

    private Operation room() {
        Bytes room = name("r");
        return switch (random.nextInt(14)) {
            case 0 ->
                new StreamOperation.Configure(
                        room,
                        StreamOperation.Mode.EITHER,
                        new Settings(
                                random.nextInt(3) * 100L,
                                random.nextInt(3) * 9_000L,
                                random.nextInt(3) * 400L,
                                random.nextInt(3) == 0),
                        random.nextBoolean());
            case 1 -> random.nextInt(30) == 0 ? new StreamOperation.Delete(room) : append(room);
            case 2 -> new StreamOperation.TrimRoom(room, new Trim(Trim.By.LENGTH, false, random.nextInt(300), 0, 0));
            case 3 -> new StreamOperation.Remove(room, List.of(id(), id(), id()));
            case 4 -> new StreamOperation.SetId(room, events + random.nextInt(-50, 5), 0, -1, 0, 0);
            default -> append(room);
        };
    }

    private EventId id() {
        return new EventId(EventId.Kind.EXPLICIT, Math.max(1, events - random.nextInt(400)), 0);
    }

    private Operation append(Bytes room) {
        List<NewEvent> all = new ArrayList<>();
        for (int i = random.nextInt(12); i >= 0; i--) {
            List<Field> fields = new ArrayList<>(List.of(new Field(Bytes.utf8("data"), data())));
            if (random.nextInt(3) == 0) {
                fields.add(new Field(Bytes.utf8("key"), Bytes.utf8("k" + random.nextInt(20))));
            }
            if (random.nextInt(3) == 0) {
                fields.add(new Field(Bytes.utf8("correlation_id"), Bytes.utf8("c" + random.nextInt(20))));
            }
            all.add(new NewEvent(new EventId(EventId.Kind.EXPLICIT, ++events, 0), fields));
        }
        return new StreamOperation.Append(room, true, Trim.NONE, all);
    }

    private Operation group() {
        Bytes room = name("r");
        Bytes group = Bytes.utf8("g" + random.nextInt(3));
        Bytes consumer = Bytes.utf8("c" + random.nextInt(4));
        return switch (random.nextInt(20)) {
            case 0, 1 -> new SharedGroupOperation.Create(room, group, config(), start(), -1, random.nextBoolean(), 10);
            case 2 -> new SharedGroupOperation.Configure(room, group, config());
            case 3 ->
                random.nextInt(9) == 0
                        ? new SharedGroupOperation.Delete(room, group)
                        : new SharedGroupOperation.SetPosition(room, group, start(), -1);
            case 4 -> new SharedGroupOperation.DeleteConsumer(room, group, consumer, random.nextBoolean(), 20);
            case 5 -> claim(room, group, consumer);
            case 6 -> new SharedGroupOperation.AutoClaim(room, group, consumer, 100, 0, 0, 9, 10_000, false, 3);
            case 7, 8, 9, 10 -> new SharedGroupOperation.Ack(room, group, targets());
            case 11 -> new SharedGroupOperation.Nack(room, group, new Retry.Never(), Bytes.utf8("broken"), targets());
            case 12 ->
                new SharedGroupOperation.Nack(
                        room, group, new Retry.After(random.nextInt(500)), Bytes.EMPTY, targets());
            case 13 ->
                new SharedGroupOperation.Redrive(
                        room, group, new Selection.Matching(0, Bytes.EMPTY, 0, 0), 0, random.nextInt(2) * 50);
            default ->
                new SharedGroupOperation.Read(
                        room, group, consumer, 1 + random.nextInt(20), 50_000, random.nextInt(9) == 0, 0, 3);
        };
    }

    private Operation claim(Bytes room, Bytes group, Bytes consumer) {
        List<Target.Id> ids = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            EventId id = id();
            ids.add(new Target.Id(id.millis(), id.number()));
        }
        boolean force = random.nextBoolean();
        long last = random.nextInt(3) == 0 ? events - random.nextInt(100) : 0;
        return new SharedGroupOperation.Claim(
                room, group, consumer, random.nextInt(200), -1, -1, force, false, Math.max(0, last), 0, 3, ids);
    }

    private Start start() {
        return switch (random.nextInt(3)) {
            case 0 -> new Start.First();
            case 1 -> new Start.Last();
            default -> new Start.AfterId(Math.max(0, events - random.nextInt(300)), 0);
        };
    }

    /** Half of them protect their events, some also their dead letters. */
    private Config config() {
        return new Config(
                random.nextInt(2) * 300L,
                random.nextInt(4),
                random.nextInt(2) * 100L,
                1_000,
                random.nextBoolean(),
                random.nextInt(3) * 20,
                20 + random.nextInt(200),
                random.nextBoolean());
    }

    private List<Target> targets() {
        List<Target> targets = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            EventId id = id();
            targets.add(new Target.Id(id.millis(), id.number()));
        }
        return targets;
    }
}
