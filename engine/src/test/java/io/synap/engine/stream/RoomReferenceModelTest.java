package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RandomTestSeed;
import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.state.ShardImage;
import io.synap.testoutput.TestEffort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Random histories of rooms, compared with a simple model. Execution, replay and images give the same state. */
final class RoomReferenceModelTest {
    private static final int VERSION_BYTES = 8;

    @Test
    void randomStreamOperationsMatchReferenceModel() {
        SplittableRandom random = RandomTestSeed.random();
        for (int appends : new int[] {30, 60, 90}) {
            RandomRoomOperations history = new RandomRoomOperations(random, 3, appends);
            RoomReferenceModel model = new RoomReferenceModel();
            try (RoomEngineFixture store = new RoomEngineFixture(random.nextLong())) {
                for (int i = 0; i < TestEffort.of(2_000, 6_000); i++) {
                    step(store, model, history, i);
                    if (i % 500 == 0) {
                        assertSame(store, model);
                    }
                    store.shard.streams().reclaimMemory();
                }
                assertSame(store, model);
            }
        }
    }

    private static void step(RoomEngineFixture store, RoomReferenceModel model, RandomRoomOperations history, int i) {
        Operation operation = history.next();
        store.now = history.now;
        model.appendedBytes = new ArrayList<>();
        OperationOutcome outcome =
                store.apply(operation, event -> model.appendedBytes.add(StoredStreamEvent.bytes(event)));
        model.approximated = outcome.number();
        String context = i + ": " + operation.getClass().getSimpleName();
        if (isApproximate(operation)) {
            assertThat(isWithinBounds(operation, model, outcome.number()))
                    .as(context)
                    .isTrue();
        }
        model.begin(history.now);
        if (operation instanceof StreamOperation stream) {
            model.apply(stream);
        } else {
            model.advance();
        }
        assertThat(outcome.rejection()).as(context).isEqualTo(model.rejection);
        assertThat(outcome.applied()).as(context).isEqualTo(model.applied);
        assertThat(outcome.number()).as(context).isEqualTo(model.number);
    }

    private static Trim trimOf(Operation operation) {
        return switch (operation) {
            case StreamOperation.TrimRoom trim -> trim.trim();
            case StreamOperation.Append append -> append.trim();
            default -> Trim.NONE;
        };
    }

    private static boolean isApproximate(Operation operation) {
        return trimOf(operation).approximate();
    }

    /** Whether an approximate trim removed no more events than an exact one. */
    private static boolean isWithinBounds(Operation operation, RoomReferenceModel model, long removed) {
        RoomReferenceModel.ModelRoom room =
                model.rooms.get(((StreamOperation) operation).room().toString());
        Trim trim = trimOf(operation);
        if (room == null || removed == 0) {
            return true;
        }
        if (operation instanceof StreamOperation.Append) {
            // The append adds and replaces events before the trim.
            return trim.limit() == 0 || removed <= trim.limit();
        }
        RoomReferenceModel exact = new RoomReferenceModel();
        RoomReferenceModel.ModelRoom copy = new RoomReferenceModel.ModelRoom();
        copy.items = new ArrayList<>(room.items);
        String name = ((StreamOperation) operation).room().toString();
        exact.rooms.put(name, copy);
        exact.apply(new StreamOperation.TrimRoom(
                ((StreamOperation) operation).room(),
                new Trim(trim.by(), false, trim.bound(), trim.number(), trim.limit())));
        return removed <= exact.number;
    }

    private static void assertSame(RoomEngineFixture store, RoomReferenceModel model) {
        List<String> names = new ArrayList<>();
        store.shard
                .streams()
                .all()
                .forEach(room -> names.add(Bytes.of(room.name()).toString()));
        assertThat(names).isEqualTo(List.copyOf(model.rooms.keySet()));
        model.rooms.forEach((name, expected) -> {
            String shortName = name.substring(RoomEngineFixture.TAG.length());
            StreamRoom room = store.room(shortName);
            assertThat(room.config()).isEqualTo(expected.config);
            assertThat(room.length()).isEqualTo(expected.items.size());
            assertThat(room.bytes()).isEqualTo(expected.bytes());
            assertThat(room.nextOffset()).isEqualTo(expected.nextOffset);
            assertThat(room.entriesAdded()).isEqualTo(expected.entriesAdded);
            assertThat(room.trimmedTo()).isEqualTo(expected.trimmedTo);
            assertThat(RoomReferenceModel.id(room.lastIdMillis(), room.lastIdNumber()))
                    .isEqualTo(expected.lastId);
            assertThat(RoomReferenceModel.id(room.maxDeletedIdMillis(), room.maxDeletedIdNumber()))
                    .isEqualTo(expected.removedId);
            assertThat(room.firstOffset())
                    .isEqualTo(
                            expected.items.isEmpty()
                                    ? expected.nextOffset
                                    : expected.items.getFirst().offset());
            assertEvents(store.events(shortName), expected.items);
            assertFound(room, expected.items);
        });
        for (int c = 0; c < 8; c++) {
            Bytes id = Bytes.utf8("c" + c);
            assertThat(causes(store, "c" + c, true)).isEqualTo(model.causes("correlation_id", id));
            assertThat(causes(store, "c" + c, false)).isEqualTo(model.causes("causation_id", id));
        }
    }

    private static void assertEvents(List<RoomEngineFixture.Seen> seen, List<RoomReferenceModel.Item> items) {
        assertThat(seen).hasSameSizeAs(items);
        for (int i = 0; i < items.size(); i++) {
            RoomReferenceModel.Item item = items.get(i);
            var id = RoomEngineFixture.id(seen.get(i).id());
            assertThat(seen.get(i).offset()).isEqualTo(item.offset());
            assertThat(RoomReferenceModel.id(id.millis(), id.number())).isEqualTo(item.id());
            assertThat(seen.get(i).time()).isEqualTo(item.time());
            assertThat(seen.get(i).fields()).isEqualTo(item.fields());
        }
    }

    private static void assertFound(StreamRoom room, List<RoomReferenceModel.Item> items) {
        long before = -1;
        for (RoomReferenceModel.Item item : items) {
            long event = room.event(item.offset());
            assertThat(StoredStreamEvent.offset(event)).isEqualTo(item.offset());
            long millis = StoredStreamEvent.idMillis(event);
            long number = StoredStreamEvent.idNumber(event);
            assertThat(room.ceilingOfId(millis, number)).isEqualTo(item.offset());
            assertThat(room.floorOfId(millis, number)).isEqualTo(item.offset());
            assertThat(room.ceiling(before + 1)).isEqualTo(item.offset());
            assertThat(room.floor(item.offset() - 1)).isEqualTo(before);
            before = item.offset();
        }
        assertThat(room.ceiling(before + 1)).isEqualTo(-1);
    }

    private static List<String> causes(RoomEngineFixture store, String id, boolean correlation) {
        List<String> found = new ArrayList<>();
        ShardStreamStore rooms = store.shard.streams();
        RoomEventSink sink = (room, event) -> found.add(Bytes.of(room.name()) + " " + StoredStreamEvent.offset(event));
        long after = 0;
        while (after >= 0) {
            long from = after;
            after = RoomEngineFixture.<Long>withText(
                    id,
                    (address, length) -> correlation
                            ? rooms.findByCorrelationId(address, length, from, 5, sink)
                            : rooms.findByCausationId(address, length, from, 5, sink));
        }
        return found;
    }

    @Test
    void operationsRoundTripThroughCodecByteForByte() {
        SplittableRandom random = RandomTestSeed.random();
        RandomRoomOperations history = new RandomRoomOperations(random, 3, 60);
        for (int i = 0; i < 5_000; i++) {
            Operation operation = history.next();
            Operation decoded = RoomEngineFixture.withEncoded(operation, OperationCodec::decode);
            assertThat(decoded).isEqualTo(operation);
            assertThat(RoomEngineFixture.<Bytes>withEncoded(decoded, RoomReferenceModelTest::encoded))
                    .isEqualTo(RoomEngineFixture.<Bytes>withEncoded(operation, RoomReferenceModelTest::encoded));
        }
    }

    private static Bytes encoded(long operation) {
        return Bytes.of(RawMemory.toArray(operation, EncodedOperation.length(operation)));
    }

    @Test
    void replayingStreamOperationsWithADifferentHashSeedProducesTheSameState() {
        SplittableRandom random = RandomTestSeed.random();
        RandomRoomOperations history = new RandomRoomOperations(random, 5, 60);
        try (RoomEngineFixture store = new RoomEngineFixture(1);
                RoomEngineFixture copy = new RoomEngineFixture(2)) {
            run(store, history, 8_000);
            copy.replay(store.log);
            assertSame(store, copy);
        }
    }

    @Test
    void recoveryReproducesLiveStateRegardlessOfTheOrderOfSnapshotEntries() throws IOException {
        SplittableRandom random = RandomTestSeed.random();
        for (int round = 0; round < TestEffort.of(2, 6); round++) {
            RandomRoomOperations history = new RandomRoomOperations(random, 4, 75);
            try (RoomEngineFixture store = new RoomEngineFixture(random.nextLong());
                    RoomEngineFixture copy = new RoomEngineFixture(random.nextLong())) {
                run(store, history, random.nextInt(4_000));
                ByteArrayOutputStream image = new ByteArrayOutputStream();
                int logged = store.log.size();
                try (ShardImage source = store.engine.openImage(store.shard.index())) {
                    long digest = store.shard.digest();
                    do {
                        run(store, history, random.nextInt(300));
                    } while (source.next((address, length) -> RoomEngineFixture.append(image, address, length)));
                    copy.restore(shuffled(image.toByteArray(), random), source.sequence(), source.time());
                    assertThat(copy.shard.digest()).isEqualTo(digest);
                }
                run(store, history, 500);
                copy.replay(store.log.subList(logged, store.log.size()));
                assertSame(store, copy);
                run(copy, history, 500);
                store.replay(copy.log);
                assertSame(store, copy);
            }
        }
    }

    private static void run(RoomEngineFixture store, RandomRoomOperations history, int operations) {
        for (int i = 0; i < operations; i++) {
            Operation operation = history.next();
            store.now = history.now;
            store.apply(operation);
            // Housekeeping may come at any time and is no part of the state.
            store.shard.reclaimMemory();
        }
    }

    private static void assertSame(RoomEngineFixture left, RoomEngineFixture right) {
        assertThat(right.shard.sequence()).isEqualTo(left.shard.sequence());
        assertThat(right.shard.time()).isEqualTo(left.shard.time());
        assertThat(right.shard.digest()).isEqualTo(left.shard.digest());
        assertThat(right.shard.usedBytes()).isEqualTo(left.shard.usedBytes());
        assertThat(right.shard.nextDeadline()).isEqualTo(left.shard.nextDeadline());
        for (int c = 0; c < 8; c++) {
            assertThat(causes(right, "c" + c, true)).isEqualTo(causes(left, "c" + c, true));
        }
    }

    private static byte[] shuffled(byte[] image, SplittableRandom random) {
        List<byte[]> items = new ArrayList<>();
        try (Arena arena = Arena.ofConfined()) {
            long address = arena.allocate(Math.max(1, image.length)).address();
            RawMemory.copy(image, 0, address, image.length);
            for (long at = address; at < address + image.length; ) {
                int length = VERSION_BYTES + EncodedOperation.length(at + VERSION_BYTES);
                items.add(RawMemory.toArray(at, length));
                at += length;
            }
        }
        Collections.shuffle(items, new Random(random.nextLong()));
        ByteArrayOutputStream shuffled = new ByteArrayOutputStream();
        items.forEach(shuffled::writeBytes);
        return shuffled.toByteArray();
    }
}
