package io.synap.replication.replica;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.IdempotentOperation;
import io.synap.protocol.oplog.IdempotentRequestId;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.KvOperation.Condition;
import io.synap.protocol.oplog.KvOperation.Expiry;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.SystemRecordOperation;
import io.synap.protocol.oplog.TopicOperation;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Random requests of clients for all families, on a few names of many shards. Many have no effect. Confined to one thread. */
public final class RandomWorkload {
    private static final int NAMES = 6;
    private static final Bytes GROUP = Bytes.utf8("group");
    private static final Bytes CONSUMER = Bytes.utf8("consumer");

    private final Random random;
    private long events;
    private long requests;

    public RandomWorkload(Random random) {
        this.random = random;
    }

    /** @param now the time of the state, for deadlines */
    public Operation next(long now) {
        Operation operation = switch (random.nextInt(10)) {
            case 0, 1, 2, 3 -> key(now);
            case 4, 5 -> queue();
            case 6 -> room();
            case 7 -> group();
            case 8 -> topic();
            default -> new SystemRecordOperation.Put(name("record"), value(), SystemRecordOperation.ANY_VERSION);
        };
        return random.nextInt(5) == 0 ? inSession(operation) : operation;
    }

    /** A part of a command that sets several keys at once. */
    Operation set(int part) {
        return new KvOperation.Set(name("part" + part), value(), new Expiry.None(), new Condition.Always(), false);
    }

    /** Sometimes a request is sent again. */
    private Operation inSession(Operation operation) {
        long number = random.nextInt(3) == 0 ? Math.max(1, requests - 1) : ++requests;
        return new IdempotentOperation(
                operation,
                new IdempotentRequestId(new IdempotencySessionId(1, 1), number, Math.max(1, number - 20), 0));
    }

    private Bytes name(String kind) {
        return Bytes.utf8(kind + random.nextInt(NAMES));
    }

    private Bytes value() {
        byte[] bytes = new byte[random.nextInt(60) == 0 ? random.nextInt(20_000) : random.nextInt(60)];
        random.nextBytes(bytes);
        return Bytes.of(bytes);
    }

    private Operation key(long now) {
        Bytes key = name("key");
        return switch (random.nextInt(8)) {
            case 0 -> new KvOperation.Delete(key, new Condition.Always(), false, false);
            case 1 -> new KvOperation.Increment(name("counter"), 1 + random.nextInt(9));
            case 2 -> new KvOperation.Append(key, value());
            case 3 -> new KvOperation.Set(key, value(), new Expiry.None(), new Condition.IfAbsent(), false);
            case 4 -> new KvOperation.Set(key, value(), new Expiry.Keep(), new Condition.IfPresent(), true);
            default ->
                new KvOperation.Set(
                        key, value(), new Expiry.At(now + random.nextInt(3_000)), new Condition.Always(), false);
        };
    }

    private Operation queue() {
        Bytes queue = name("queue");
        return switch (random.nextInt(7)) {
            case 0 ->
                new QueueOperation.Configure(
                        queue,
                        QueueOperation.ConfigureMode.EITHER,
                        Map.of(QueueSetting.LEASE_MILLIS, 100L + random.nextInt(2_000)));
            case 1, 2 -> new QueueOperation.Receive(queue, CONSUMER, 1 + random.nextInt(3), 0, false);
            case 3 -> new QueueOperation.Ack(queue, receipts());
            case 4 -> new QueueOperation.Nack(queue, random.nextInt(500), Bytes.utf8("failed"), receipts());
            default ->
                new QueueOperation.Publish(
                        queue,
                        List.of(new QueueOperation.Message(
                                value(),
                                random.nextInt(10),
                                random.nextInt(2) * 300L,
                                0,
                                0,
                                Bytes.EMPTY,
                                Bytes.EMPTY,
                                List.of())));
        };
    }

    private List<QueueOperation.Receipt> receipts() {
        long id = 1L + random.nextInt(20);
        return List.of(
                new QueueOperation.Receipt(id, 1),
                new QueueOperation.Receipt(id + 1, 1),
                new QueueOperation.Receipt(id + 2, 1));
    }

    private Operation room() {
        Bytes room = name("room");
        if (random.nextInt(6) == 0) {
            return new StreamOperation.TrimRoom(
                    room, new StreamOperation.Trim(StreamOperation.Trim.By.LENGTH, false, random.nextInt(10), 0, 0));
        }
        return new StreamOperation.Append(
                room,
                true,
                StreamOperation.Trim.NONE,
                List.of(new StreamOperation.NewEvent(
                        new StreamOperation.EventId(StreamOperation.EventId.Kind.EXPLICIT, ++events, 0),
                        List.of(new StreamOperation.Field(Bytes.utf8("data"), value())))));
    }

    private Operation group() {
        Bytes room = name("room");
        return switch (random.nextInt(5)) {
            case 0 ->
                new SharedGroupOperation.Create(
                        room,
                        GROUP,
                        new SharedGroupOperation.Config(500, 3, 100, 1_000, false, 10, 100, false),
                        new SharedGroupOperation.Start.First(),
                        -1,
                        true,
                        10);
            case 1 ->
                new SharedGroupOperation.Ack(
                        room,
                        GROUP,
                        List.of(new SharedGroupOperation.Target.Id(Math.max(1, events - random.nextInt(20)), 0)));
            default -> new SharedGroupOperation.Read(room, GROUP, CONSUMER, 1 + random.nextInt(4), 50_000, false, 0, 3);
        };
    }

    private Operation topic() {
        Bytes group = name("members");
        Bytes member = name("member");
        return switch (random.nextInt(5)) {
            case 0 -> new TopicOperation.CreateTopic(name("topic"), 3);
            case 1 ->
                new TopicOperation.CreateGroup(
                        group, TopicOperation.Source.TOPIC, name("topic"), 3, TopicOperation.Strategy.of(0), 1_000);
            case 2 -> new TopicOperation.Leave(group, member);
            case 3 -> new TopicOperation.Heartbeat(group, member);
            default -> new TopicOperation.Join(group, member, 1_000, TopicOperation.Join.NON_COOPERATIVE);
        };
    }
}
