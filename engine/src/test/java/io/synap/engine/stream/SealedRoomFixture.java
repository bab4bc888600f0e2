package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.stream.RoomEngineFixture.Seen;
import io.synap.engine.tiering.HistoryMergePolicy;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.tiering.HistoryFileId;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/** The rooms of one shard with an {@link InMemoryRunStore}, and a log of encoded operations. Confined to one thread. */
final class SealedRoomFixture implements AutoCloseable {
    record Logged(Bytes operation, long time) {}

    final RoomEngineFixture rooms;
    final InMemoryRunStore store = new InMemoryRunStore();
    final ShardHistory history;
    final List<Logged> log = new ArrayList<>();
    final OperationWriter writer = new OperationWriter();
    private long lastRun;

    SealedRoomFixture(long hashSeed) {
        rooms = new RoomEngineFixture(hashSeed);
        rooms.engine.useHistoryFileStore(store);
        history = rooms.shard.streams().history();
    }

    static byte[] encoded(Operation operation) {
        return RoomEngineFixture.withEncoded(operation, SealedRoomFixture::bytesOf);
    }

    static byte[] bytesOf(long operation) {
        return RawMemory.toArray(operation, EncodedOperation.length(operation));
    }

    /** Passes the address of a copy, and takes over its changes. */
    static void with(byte[] operation, LongConsumer use) {
        try (Arena arena = Arena.ofConfined()) {
            long address = arena.allocate(operation.length).address();
            RawMemory.copy(operation, 0, address, operation.length);
            use.accept(address);
            RawMemory.copy(address, operation, 0, operation.length);
        }
    }

    OperationOutcome apply(Operation operation) {
        return apply(encoded(operation), OperationResultSink.NONE);
    }

    /** Applies an operation, which must not use the cache. */
    OperationOutcome apply(byte[] operation, OperationResultSink sink) {
        int reads = store.reads;
        with(operation, address -> rooms.shard.apply(address, rooms.now, rooms.outcome, sink));
        assertThat(store.reads).isEqualTo(reads);
        if (rooms.outcome.applied()) {
            log.add(new Logged(Bytes.of(operation), rooms.now));
        }
        return rooms.outcome;
    }

    HistoryFileId nextRun() {
        return new HistoryFileId(1, ++lastRun);
    }

    StreamOperation.Seal sealUpTo(StreamRoom room, long lastOffset) {
        long first = room.sealedChunks < room.chunkCount() ? room.chunk(room.sealedChunks).baseOffset : 0;
        return new StreamOperation.Seal(Bytes.of(room.name()), room.epoch(), first, lastOffset, nextRun());
    }

    boolean seal(String room, long lastOffset) {
        return apply(sealUpTo(rooms.room(room), lastOffset)).applied();
    }

    /** Reseals everything that is due; returns the number of runs. */
    int reseal() {
        int count = 0;
        for (StreamRoom room : history.resealable()) {
            StreamOperation.Reseal next;
            while ((next = history.nextReseal(room, Long.MAX_VALUE, nextRun())) != null) {
                assertThat(apply(next).applied()).isTrue();
                assertThat(count++).isLessThan(10_000);
            }
        }
        assertThat(history.resealable()).isEmpty();
        return count;
    }

    /** Seals all events of a room that are in memory. */
    boolean sealWhole(String name) {
        StreamRoom room = rooms.room(name);
        return room.unsealedBytes() > 0
                && apply(history.wholeRoomSeal(room, nextRun())).applied();
    }

    /** Executes the merges that are due; returns their number. */
    int merge(HistoryMergePolicy policy) {
        int count = 0;
        while (history.hasMergeable(policy)) {
            for (ShardHistory.PlannedMerge plan : history.planMerges(policy, _ -> true, _ -> false, this::nextRun)) {
                byte[] operation = encoded(plan.operation());
                with(operation, address -> EncodedOperation.setDatabase(address, plan.database()));
                assertThat(apply(operation, OperationResultSink.NONE).applied()).isTrue();
                assertThat(count++).isLessThan(10_000);
            }
        }
        return count;
    }

    /** The operations that create a copy of a room. */
    List<byte[]> copyOf(String room, Bytes name) {
        List<byte[]> parts = new ArrayList<>();
        RoomCopier.write(rooms.room(room), name, writer, part -> parts.add(bytesOf(part)));
        return parts;
    }

    /** Up to this many events from an offset on, forwards or backwards. */
    List<Seen> read(StreamRoom room, long from, int most, boolean back) {
        List<Seen> events = new ArrayList<>();
        OperationResultSink sink = event -> events.add(RoomEngineFixture.seen(event));
        for (long next = from; next >= 0 && events.size() < most; ) {
            long at = next;
            int left = most - events.size();
            next = store.loading(() -> back
                    ? room.readBackwards(at, 0, left, 50_000, sink)
                    : room.read(at, Long.MAX_VALUE, left, 50_000, sink));
        }
        return events;
    }

    List<Seen> events(String room) {
        return read(rooms.room(room), 0, Integer.MAX_VALUE, false);
    }

    Seen seen(StreamRoom room, long event) {
        return store.loading(() -> RoomEngineFixture.seen(room.withFields(event)));
    }

    /** The events with a correlation_id or a causation_id, as room and event. */
    List<String> search(String id, boolean caused, int most) {
        ShardStreamStore streams = rooms.shard.streams();
        List<String> found = new ArrayList<>();
        RoomEventSink sink = (room, event) -> found.add(Bytes.of(room.name()) + " " + RoomEngineFixture.idOf(event)
                + " " + RoomEngineFixture.seen(event).hashCode());
        for (long place = 0; place >= 0; ) {
            long after = place;
            place = store.loading(() -> RoomEngineFixture.withText(
                    id,
                    (address, length) -> caused
                            ? streams.findByCausationId(address, length, after, most, sink)
                            : streams.findByCorrelationId(address, length, after, most, sink)));
        }
        return found;
    }

    void replay(List<Logged> operations) {
        for (Logged each : operations) {
            with(each.operation().toArray(), address -> {
                long sequence = EncodedOperation.sequenceAfter(rooms.shard.sequence(), address);
                rooms.engine.replay(rooms.shard.index(), sequence, each.time(), address);
            });
        }
    }

    @Override
    public void close() {
        rooms.close();
    }
}
