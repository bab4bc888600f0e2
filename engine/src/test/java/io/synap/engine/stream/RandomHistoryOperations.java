package io.synap.engine.stream;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.RedriveAction;
import io.synap.protocol.oplog.SharedGroupOperation.Retry;
import io.synap.protocol.oplog.SharedGroupOperation.Selection;
import io.synap.protocol.oplog.SharedGroupOperation.Start;
import io.synap.protocol.oplog.SharedGroupOperation.Target;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Field;
import io.synap.protocol.oplog.StreamOperation.NewEvent;
import io.synap.protocol.oplog.StreamOperation.Trim;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/** Random operations that aim at the old events of a room and its groups. */
final class RandomHistoryOperations {
    private final SplittableRandom random;
    private final StreamRoom room;
    private final Bytes name;
    private final Bytes group;
    private final Bytes consumer;

    /** @param room must have events */
    RandomHistoryOperations(SplittableRandom random, StreamRoom room) {
        this.random = random;
        this.room = room;
        this.name = Bytes.of(room.name());
        this.group = Bytes.utf8("g" + random.nextInt(2));
        this.consumer = Bytes.utf8("c" + random.nextInt(2));
    }

    /** Enough events for several chunks. */
    static Operation append(SplittableRandom random, Bytes room) {
        List<NewEvent> events = new ArrayList<>();
        int bytesMax = random.nextInt(4) == 0 ? 20 : 6_000;
        for (int left = random.nextInt(1, bytesMax == 20 ? 200 : 30); left > 0; left--) {
            byte[] data =
                    new byte[random.nextInt(60) == 0 ? random.nextInt(16_300, 140_000) : random.nextInt(bytesMax)];
            random.nextBytes(data);
            List<Field> fields = new ArrayList<>(List.of(new Field(Bytes.utf8("data"), Bytes.of(data))));
            if (random.nextInt(6) == 0) {
                fields.addAll(RoomEngineFixture.fields(
                        random.nextBoolean() ? "correlation_id" : "causation_id", "c" + random.nextInt(8)));
            }
            for (int more = random.nextInt(300) == 0 ? 300 : 0; more > 0; more--) {
                fields.addAll(RoomEngineFixture.fields("f", ""));
            }
            events.add(new NewEvent(RoomEngineFixture.id("*"), fields));
        }
        return new StreamOperation.Append(room, true, Trim.NONE, events);
    }

    Operation next() {
        return switch (random.nextInt(40)) {
            case 0 -> new StreamOperation.TrimRoom(name, trim());
            case 1, 2, 3 -> remove();
            case 4, 5 -> new StreamOperation.Configure(name, StreamOperation.Mode.UPDATE, settings());
            case 6, 7, 8 -> new SharedGroupOperation.Create(name, group, config(), new Start.First(), -1, true, 10);
            case 9 ->
                random.nextInt(4) == 0
                        ? new SharedGroupOperation.Delete(name, group)
                        : new SharedGroupOperation.SetPosition(name, group, new Start.At(offset()), -1);
            case 10, 11 -> new SharedGroupOperation.Reread(name, group, consumer, 0, 0, count(), bytes(), 10);
            case 12, 13, 14 -> claim();
            case 15, 16 ->
                new SharedGroupOperation.AutoClaim(
                        name, group, consumer, random.nextInt(30), 0, 0, count(), bytes(), random.nextInt(5) == 0, 10);
            case 17, 18, 19 -> new SharedGroupOperation.Ack(name, group, pending());
            case 20, 21, 22, 23 ->
                new SharedGroupOperation.Nack(name, group, new Retry.Never(), Bytes.EMPTY, pending());
            case 24 -> new SharedGroupOperation.Nack(name, group, new Retry.After(20), Bytes.EMPTY, pending());
            case 25 ->
                new SharedGroupOperation.Redrive(name, group, new Selection.Matching(0, Bytes.EMPTY, 0, 0), 5, 0);
            case 26, 27, 28 -> new ShardControlOperation.ExpireDueItems(random.nextInt(1, 300));
            case 29 ->
                switch (random.nextInt(20)) {
                    case 0, 1 -> new ShardControlOperation.SkipSequences();
                    case 2 ->
                        new ShardControlOperation.StartIncarnation(
                                random.nextLong(Incarnations.MIN, 30 * Incarnations.MIN));
                    default -> remove();
                };
            default ->
                new SharedGroupOperation.Read(name, group, consumer, count(), bytes(), random.nextInt(5) == 0, 0, 10);
        };
    }

    /** The group operations that {@link #next} lacks. */
    Operation administration() {
        Selection all = new Selection.Matching(0, Bytes.EMPTY, 0, 0);
        Selection some = new Selection.Offsets(deadLetters());
        return switch (random.nextInt(12)) {
            case 0 -> new SharedGroupOperation.Configure(name, group, config());
            case 1 -> new SharedGroupOperation.CreateConsumer(name, group, Bytes.utf8("c" + random.nextInt(9)), 10);
            case 2 -> new SharedGroupOperation.DeleteConsumer(name, group, consumer, random.nextBoolean(), count());
            case 3 -> new SharedGroupOperation.Extend(name, group, count(), pending());
            case 4 -> new SharedGroupOperation.Nack(name, group, new Retry.Released(), Bytes.EMPTY, pending());
            case 5, 6 -> new SharedGroupOperation.Nack(name, group, new Retry.Never(), Bytes.utf8("bad"), pending());
            case 7 -> new SharedGroupOperation.Redrive(name, group, random.nextBoolean() ? all : some, 0, 20);
            case 8 -> new SharedGroupOperation.ControlRedrive(name, group, RedriveAction.CANCEL);
            case 9 -> new SharedGroupOperation.Purge(name, group, random.nextBoolean() ? all : some, 0, 3);
            case 10 -> new SharedGroupOperation.Create(name, group, config(), new Start.First(), -1, true, 10);
            default ->
                new StreamOperation.Configure(
                        name,
                        StreamOperation.Mode.UPDATE,
                        new StreamOperation.Settings(random.nextInt(3) * 20L, null, null, null));
        };
    }

    private List<Long> deadLetters() {
        List<Long> offsets = new ArrayList<>();
        RoomConsumerGroups groups = room.groups();
        for (SharedConsumerGroup each : groups == null ? List.<SharedConsumerGroup>of() : groups.all()) {
            var _ = each.visitDeadLetters(0, 4, entry -> offsets.add(PendingStreamEntry.offset(entry)));
        }
        return offsets;
    }

    private int count() {
        return random.nextInt(1, 40);
    }

    private long bytes() {
        return random.nextInt(1, 200_000);
    }

    /** The offset of an event, more often of an old one. */
    long offset() {
        long offset = room.firstOffset();
        for (long left = random.nextLong(1 + random.nextLong(room.length())); left > 0; left--) {
            offset = room.ceiling(offset + 1);
        }
        return offset;
    }

    private Target.Id id(long offset) {
        long event = room.event(offset);
        return new Target.Id(StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event));
    }

    private Operation remove() {
        List<EventId> ids = new ArrayList<>();
        long offset = offset();
        for (int left = count(); left > 0 && offset >= 0; left--, offset = room.ceiling(offset + 1)) {
            ids.add(new EventId(
                    EventId.Kind.EXPLICIT, id(offset).millis(), id(offset).sequence()));
        }
        return new StreamOperation.Remove(name, ids);
    }

    private Trim trim() {
        long offset = offset();
        boolean approximate = random.nextBoolean();
        long limit = random.nextInt(3) == 0 ? random.nextInt(1, 200) : 0;
        return switch (random.nextInt(5)) {
            case 0 -> new Trim(Trim.By.LENGTH, approximate, room.countLiveEventsFrom(offset), 0, limit);
            case 1 ->
                new Trim(
                        Trim.By.ID, approximate, id(offset).millis(), id(offset).sequence(), limit);
            case 2 -> new Trim(Trim.By.OFFSET, approximate, offset, 0, limit);
            case 3 -> new Trim(Trim.By.BYTES, approximate, room.bytes() - random.nextLong(room.bytes()) / 2, 0, limit);
            default ->
                new Trim(Trim.By.TIME, approximate, StoredStreamEvent.appendTimeMillis(room.event(offset)), 0, limit);
        };
    }

    private StreamOperation.Settings settings() {
        return new StreamOperation.Settings(
                random.nextInt(3) * 250L,
                random.nextInt(3) * 600_000L,
                random.nextInt(3) * 300L,
                false,
                random.nextInt(3) * 100_000L);
    }

    private SharedGroupOperation.Config config() {
        return new SharedGroupOperation.Config(
                random.nextInt(2) * 40L,
                random.nextInt(3),
                0,
                100,
                random.nextInt(4) > 0,
                200,
                random.nextInt(10, 150));
    }

    private Operation claim() {
        List<Target.Id> ids =
                new ArrayList<>(Stream.generate(() -> id(offset())).limit(3).toList());
        visitPending(
                3,
                block ->
                        ids.add(new Target.Id(PendingStreamEntry.idMillis(block), PendingStreamEntry.idNumber(block))));
        return new SharedGroupOperation.Claim(
                name,
                group,
                consumer,
                random.nextInt(20),
                -1,
                -1,
                random.nextBoolean(),
                random.nextInt(5) == 0,
                0,
                0,
                10,
                ids);
    }

    private List<Target> pending() {
        List<Target> targets = new ArrayList<>();
        visitPending(count(), block -> targets.add(new Target.Delivery(PendingStreamEntry.offset(block), 0)));
        return targets;
    }

    private void visitPending(int most, LongConsumer visitor) {
        RoomConsumerGroups groups = room.groups();
        for (SharedConsumerGroup each : groups == null ? List.<SharedConsumerGroup>of() : groups.all()) {
            long offset = Bytes.of(each.name()).equals(group) ? each.pendingEntries.pending.ceiling(0) : -1;
            for (int left = most;
                    left > 0 && offset >= 0;
                    left--, offset = each.pendingEntries.pending.ceiling(offset + 1)) {
                visitor.accept(each.pending(offset));
            }
        }
    }
}
