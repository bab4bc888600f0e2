package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.EngineOptions;
import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.protocol.oplog.SharedGroupOperation.Retry;
import io.synap.protocol.oplog.SharedGroupOperation.Start;
import io.synap.protocol.oplog.SharedGroupOperation.Target;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.state.ShardImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A room and its groups with a manual clock and a short test interface. All applied operations are recorded for replay.
 * Confined to one thread.
 */
final class SharedGroupFixture implements AutoCloseable {
    /** An item that a sink received. */
    record Out(
            long offset,
            long deliveryNumber,
            int deliveries,
            boolean gone,
            boolean cursor,
            boolean event,
            long deadline) {
        /** The offset, the number of deliveries if it is more than one, and anything unusual. */
        @Override
        public String toString() {
            String count = deliveries > 1 ? "x" + deliveries : "";
            return (cursor ? "next " : "") + offset + (cursor ? "" : count) + (gone ? " gone" : "");
        }
    }

    private record Logged(Operation operation, long time) {}

    static final Bytes ROOM = Bytes.utf8("room");
    static final Bytes GROUP = Bytes.utf8("g");
    static final Config PLAIN = Config.withoutLeases(1_000);
    /** Leases of one second, three deliveries, no delays, dead letters. */
    static final Config LEASED = new Config(1_000, 3, 0, 0, false, 100, 1_000);

    final StorageEngine engine;
    final Shard shard;
    final OperationOutcome outcome = new OperationOutcome();
    final List<Out> out = new ArrayList<>();
    long now = 1_000_000;
    private final List<Logged> log = new ArrayList<>();

    SharedGroupFixture() {
        this(42);
    }

    SharedGroupFixture(long hashSeed) {
        engine = new StorageEngine(new EngineOptions(hashSeed, LruLfuMode.NONE, 1 << 20));
        shard = withEncoded(new StreamOperation.Delete(ROOM), SharedGroupFixture::shardOf, engine);
    }

    private static int shardOf(long operation) {
        return HashSlots.shardOf(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
    }

    private static Shard withEncoded(Operation operation, LongFunction<Integer> index, StorageEngine engine) {
        return engine.shard(withEncoded(operation, index));
    }

    private static <T> T withEncoded(Operation operation, LongFunction<T> use) {
        try (Arena memory = Arena.ofConfined()) {
            long address =
                    memory.allocate(OperationCodec.encodedLengthMax(operation)).address();
            int length = OperationCodec.encode(operation, address);
            assertThat(OperationCodec.decode(address)).isEqualTo(operation);
            assertThat(EncodedOperation.isWellFormed(address, length)).isTrue();
            return use.apply(address);
        }
    }

    OperationOutcome apply(Operation operation) {
        return withEncoded(operation, address -> {
            out.clear();
            shard.lock();
            try {
                shard.apply(
                        address,
                        now,
                        outcome,
                        operation instanceof SharedGroupOperation ? this::collect : OperationResultSink.NONE);
            } finally {
                shard.unlock();
            }
            if (outcome.applied()) {
                log.add(new Logged(operation, now));
            }
            return outcome;
        });
    }

    private void collect(long delivery) {
        long event = GroupEventDelivery.event(delivery);
        if (event != 0) {
            assertThat(StoredStreamEvent.offset(event)).isEqualTo(GroupEventDelivery.offset(delivery));
            assertThat(StoredStreamEvent.idMillis(event)).isEqualTo(GroupEventDelivery.idMillis(delivery));
            assertThat(StoredStreamEvent.idNumber(event)).isEqualTo(GroupEventDelivery.idNumber(delivery));
        }
        out.add(new Out(
                GroupEventDelivery.offset(delivery),
                GroupEventDelivery.deliveryNumber(delivery),
                GroupEventDelivery.deliveries(delivery),
                GroupEventDelivery.isRemoved(delivery),
                GroupEventDelivery.isCursor(delivery),
                event != 0,
                GroupEventDelivery.deadline(delivery)));
    }

    /** Appends an event with the id {@code millis-0}. */
    void append(long... millis) {
        for (long each : millis) {
            var fields = List.of(new StreamOperation.Field(Bytes.utf8("data"), Bytes.utf8("event " + each)));
            var id = new EventId(EventId.Kind.EXPLICIT, each, 0);
            apply(new StreamOperation.Append(
                    ROOM, true, StreamOperation.Trim.NONE, List.of(new StreamOperation.NewEvent(id, fields))));
            assertThat(outcome.applied()).isTrue();
        }
    }

    /** Appends this many events with the ids 1-0, 2-0 and so on, which is the offset plus one. */
    void appendMany(int count) {
        StreamRoom present = findRoom();
        long next = present == null ? 0 : present.nextOffset();
        append(LongStream.range(next, next + count).map(offset -> offset + 1).toArray());
    }

    void removeEvent(long millis) {
        apply(new StreamOperation.Remove(ROOM, List.of(new EventId(EventId.Kind.EXPLICIT, millis, 0))));
        assertThat(outcome.number()).isEqualTo(1);
    }

    /** Trims the room to this many events. */
    void trimTo(long length) {
        apply(new StreamOperation.TrimRoom(
                ROOM, new StreamOperation.Trim(StreamOperation.Trim.By.LENGTH, false, length, 0, 0)));
    }

    OperationOutcome create(Config config, Start start) {
        return apply(new SharedGroupOperation.Create(ROOM, GROUP, config, start, -1, true, 10));
    }

    /** Creates the group at the start of the room. */
    void create(Config config) {
        create(config, new Start.First());
        assertThat(outcome.applied()).isTrue();
    }

    /** Reads for a consumer; returns the events. */
    String read(String consumer, int count) {
        apply(new SharedGroupOperation.Read(ROOM, GROUP, Bytes.utf8(consumer), count, Long.MAX_VALUE, false, 0, 10));
        return got();
    }

    /** Reads a consumer's pending events again; returns them. */
    String reread(String consumer, long afterMillis) {
        apply(new SharedGroupOperation.Reread(
                ROOM, GROUP, Bytes.utf8(consumer), afterMillis, 0, 100, Long.MAX_VALUE, 10));
        return got();
    }

    String got() {
        return String.join(", ", out.stream().map(Out::toString).toList());
    }

    /** Acknowledges events with the ids {@code millis-0}; returns how many. */
    long ack(long... millis) {
        List<Target> ids = LongStream.of(millis)
                .mapToObj(each -> (Target) new Target.Id(each, 0))
                .toList();
        return apply(new SharedGroupOperation.Ack(ROOM, GROUP, ids)).number();
    }

    OperationOutcome ack(Out delivery) {
        return apply(new SharedGroupOperation.Ack(ROOM, GROUP, List.of(receipt(delivery))));
    }

    OperationOutcome nack(Out delivery, Retry retry, String error) {
        return apply(new SharedGroupOperation.Nack(ROOM, GROUP, retry, Bytes.utf8(error), List.of(receipt(delivery))));
    }

    OperationOutcome extend(Out delivery, long leaseMillis) {
        return apply(new SharedGroupOperation.Extend(ROOM, GROUP, leaseMillis, List.of(receipt(delivery))));
    }

    static Target receipt(Out delivery) {
        return new Target.Delivery(delivery.offset(), delivery.deliveryNumber());
    }

    /** Advances the clock and processes what is due; returns how much that was. */
    long pass(long millis) {
        now += millis;
        long done = 0;
        while (shard.nextDeadline() <= now) {
            done += apply(new ShardControlOperation.ExpireDueItems(10)).number();
        }
        return done;
    }

    @Nullable
    StreamRoom findRoom() {
        return withEncoded(new StreamOperation.Delete(ROOM), address -> new StreamRoom[] {
            shard.streams().find(EncodedOperation.keyAddress(address), EncodedOperation.keyLength(address))
        })[0];
    }

    StreamRoom room() {
        return Objects.requireNonNull(findRoom());
    }

    @Nullable
    SharedConsumerGroup findGroup() {
        RoomConsumerGroups groups = room().groups();
        if (groups != null) {
            for (SharedConsumerGroup group : groups.all()) {
                if (Arrays.equals(group.name(), GROUP.toArray())) {
                    return group;
                }
            }
        }
        return null;
    }

    SharedConsumerGroup group() {
        return Objects.requireNonNull(findGroup());
    }

    GroupConsumer consumer(String name) {
        for (GroupConsumer consumer : group().consumers()) {
            if (Arrays.equals(consumer.name(), Bytes.utf8(name).toArray())) {
                return consumer;
            }
        }
        throw new AssertionError("no consumer " + name);
    }

    /** The pending events: offset, consumer, number of deliveries. */
    String pending() {
        List<String> lines = new ArrayList<>();
        var _ = group().visitPending(null, 0, Integer.MAX_VALUE, pending -> {
            GroupConsumer holder = group().holder(pending);
            String who = holder != null
                    ? Bytes.of(holder.name()).toString()
                    : PendingStreamEntry.isDelayed(pending) ? "later" : "nobody";
            return lines.add(
                    PendingStreamEntry.offset(pending) + " " + who + " x" + PendingStreamEntry.deliveries(pending));
        });
        return String.join(", ", lines);
    }

    /** The dead letters: offset, reason. */
    String dead() {
        List<String> lines = new ArrayList<>();
        var _ = group().visitDeadLetters(
                        0,
                        Integer.MAX_VALUE,
                        dead -> lines.add(PendingStreamEntry.offset(dead) + " "
                                + Objects.requireNonNull(PendingStreamEntry.reason(dead))
                                        .text()));
        return String.join(", ", lines);
    }

    /** Checks that replay with another hash seed and an image give the same state. */
    void assertCopies() throws IOException {
        try (SharedGroupFixture replayed = new SharedGroupFixture(7);
                SharedGroupFixture imaged = new SharedGroupFixture(8)) {
            replay(replayed, 0);
            assertSame(replayed);
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (ShardImage image = engine.openImage(shard.index())) {
                while (image.next((address, length) -> bytes.writeBytes(RawMemory.toArray(address, (int) length)))) {
                    assertThat(image.sequence()).isEqualTo(shard.sequence());
                }
                imaged.restore(bytes.toByteArray(), image.sequence(), image.time());
            }
            assertSame(imaged);
        }
    }

    /** The number of applied operations. */
    int logged() {
        return log.size();
    }

    /** Replays the recorded operations, starting with this one. */
    void replay(SharedGroupFixture copy, int from) {
        for (int i = from; i < log.size(); i++) {
            Logged each = log.get(i);
            long sequence = i + 1L;
            var _ = withEncoded(each.operation(), address -> {
                copy.engine.replay(shard.index(), sequence, each.time(), address);
                return true;
            });
        }
    }

    void restore(byte[] items, long sequence, long time) {
        try (Arena arena = Arena.ofConfined()) {
            long address = arena.allocate(Math.max(1, items.length)).address();
            RawMemory.copy(items, 0, address, items.length);
            engine.restoreItems(shard.index(), address, items.length);
        }
        engine.completeRestore(shard.index(), sequence, time);
    }

    void assertSame(SharedGroupFixture copy) {
        assertThat(copy.shard.sequence()).isEqualTo(shard.sequence());
        assertThat(copy.shard.usedBytes()).isEqualTo(shard.usedBytes());
        assertThat(copy.shard.nextDeadline()).isEqualTo(shard.nextDeadline());
        assertThat(copy.shard.digest()).isEqualTo(shard.digest());
    }

    @Override
    public void close() {
        engine.close();
    }
}
