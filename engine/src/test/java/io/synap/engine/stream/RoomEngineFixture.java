package io.synap.engine.stream;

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
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.Append;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Field;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.NewEvent;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.state.ShardImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** The rooms of one shard with a manual clock and a test interface that uses strings. Confined to one thread. */
final class RoomEngineFixture implements AutoCloseable {
    /** Rooms with this part in their names belong to the same shard. */
    static final String TAG = "{t}";

    /** One applied operation. */
    record Logged(Operation operation, long time) {}

    /** An event as text: {@code offset id field=value …}. */
    record Seen(long offset, String id, long time, List<Field> fields) {
        String value(String name) {
            return fields.stream()
                    .filter(field -> field.name().equals(Bytes.utf8(name)))
                    .map(field -> new String(field.value().toArray(), StandardCharsets.ISO_8859_1))
                    .findFirst()
                    .orElse("");
        }
    }

    final StorageEngine engine;
    final Shard shard;
    final OperationOutcome outcome = new OperationOutcome();
    final List<Logged> log = new ArrayList<>();
    /** The ids returned by the last operation. */
    final List<String> ids = new ArrayList<>();

    long now = 1_000_000;

    RoomEngineFixture() {
        this(42);
    }

    RoomEngineFixture(long hashSeed) {
        engine = new StorageEngine(new EngineOptions(hashSeed, LruLfuMode.NONE, 1 << 20));
        shard = engine.shard(withText(TAG, (address, length) -> HashSlots.shardOf(address, length)));
    }

    interface TextUse<T extends @Nullable Object> {
        T with(long address, int length);
    }

    static <T extends @Nullable Object> T withText(String text, TextUse<T> use) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        try (Arena arena = Arena.ofConfined()) {
            long address = arena.allocate(Math.max(1, bytes.length)).address();
            RawMemory.copy(bytes, 0, address, bytes.length);
            return use.with(address, bytes.length);
        }
    }

    static <T> T withEncoded(Operation operation, LongFunction<T> use) {
        try (Arena arena = Arena.ofConfined()) {
            long address =
                    arena.allocate(OperationCodec.encodedLengthMax(operation)).address();
            var _ = OperationCodec.encode(operation, address);
            return use.apply(address);
        }
    }

    OperationOutcome apply(Operation operation) {
        ids.clear();
        return apply(operation, event -> ids.add(idOf(event)));
    }

    OperationOutcome apply(Operation operation, OperationResultSink sink) {
        return withEncoded(operation, address -> {
            shard.apply(address, now, outcome, sink);
            if (outcome.applied()) {
                log.add(new Logged(operation, now));
            }
            return outcome;
        });
    }

    static Bytes name(String room) {
        return Bytes.utf8(TAG + room);
    }

    static List<Field> fields(String... namesAndValues) {
        List<Field> fields = new ArrayList<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            fields.add(new Field(Bytes.utf8(namesAndValues[i]), Bytes.utf8(namesAndValues[i + 1])));
        }
        return fields;
    }

    /** Parses an id in the format of Redis: {@code *}, {@code 5-*} or {@code 5-1}. */
    static EventId id(String text) {
        if (text.equals("*")) {
            return new EventId(EventId.Kind.AUTOMATIC, 0, 0);
        }
        int dash = text.indexOf('-');
        long millis = Long.parseUnsignedLong(text.substring(0, dash));
        String number = text.substring(dash + 1);
        return number.equals("*")
                ? new EventId(EventId.Kind.PARTIAL, millis, 0)
                : new EventId(EventId.Kind.EXPLICIT, millis, Long.parseUnsignedLong(number));
    }

    /** Appends an event with an id; returns the id or the error. */
    String add(String room, String id, String... namesAndValues) {
        OperationOutcome done = append(room, true, Trim.NONE, new NewEvent(id(id), fields(namesAndValues)));
        return done.rejection() != null ? done.rejection().name() : ids.getFirst();
    }

    OperationOutcome append(String room, boolean create, Trim trim, NewEvent... events) {
        return apply(new Append(name(room), create, trim, List.of(events)));
    }

    /** Appends this many events with the values {@code v0}, {@code v1} and so on. */
    void fill(String room, int count) {
        for (int i = 0; i < count; i++) {
            var _ = add(room, "*", "data", "v" + i);
        }
    }

    static Trim trim(Trim.By by, long bound) {
        return new Trim(by, false, bound, 0, 0);
    }

    long trim(String room, Trim.By by, long bound) {
        return apply(new StreamOperation.TrimRoom(name(room), trim(by, bound))).number();
    }

    long remove(String room, String... eventIds) {
        return apply(new StreamOperation.Remove(
                        name(room),
                        Arrays.stream(eventIds).map(RoomEngineFixture::id).toList()))
                .number();
    }

    OperationOutcome configure(String room, Mode mode, Settings settings) {
        return apply(new StreamOperation.Configure(name(room), mode, settings));
    }

    static Settings settings(long eventsMax, long bytesMax, long ageMillisMax, boolean compacted) {
        return new Settings(eventsMax, bytesMax, ageMillisMax, compacted);
    }

    OperationOutcome delete(String room) {
        return apply(new StreamOperation.Delete(name(room)));
    }

    long advance(long most) {
        return apply(new ShardControlOperation.ExpireDueItems(most)).number();
    }

    @Nullable
    StreamRoom find(String room) {
        return RoomEngineFixture.<@Nullable StreamRoom>withText(
                TAG + room, (address, length) -> shard.streams().find(address, length));
    }

    StreamRoom room(String room) {
        StreamRoom found = find(room);
        if (found == null) {
            throw new AssertionError("no room " + room);
        }
        return found;
    }

    /** All events, read in small slices. */
    List<Seen> events(String room) {
        List<Seen> events = new ArrayList<>();
        StreamRoom found = room(room);
        long from = 0;
        while (from >= 0) {
            from = found.read(from, Long.MAX_VALUE, 7, 1000, event -> events.add(seen(event)));
        }
        return events;
    }

    List<Long> offsets(String room) {
        return events(room).stream().map(Seen::offset).toList();
    }

    static String idOf(long event) {
        return Long.toUnsignedString(StoredStreamEvent.idMillis(event)) + "-"
                + Long.toUnsignedString(StoredStreamEvent.idNumber(event));
    }

    static Seen seen(long event) {
        List<Field> fields = new ArrayList<>();
        StreamEventFieldCursor cursor = new StreamEventFieldCursor().of(event);
        while (cursor.next()) {
            try (Arena arena = Arena.ofConfined()) {
                long name = arena.allocate(Math.max(1, cursor.nameLength())).address();
                cursor.copyName(name);
                long value = arena.allocate(Math.max(1, cursor.valueLength())).address();
                cursor.copyValue(0, cursor.valueLength(), value);
                fields.add(new Field(
                        Bytes.of(RawMemory.toArray(name, cursor.nameLength())),
                        Bytes.of(RawMemory.toArray(value, cursor.valueLength()))));
            }
        }
        if (fields.size() != StoredStreamEvent.fieldCount(event)) {
            throw new AssertionError(
                    "event counts " + StoredStreamEvent.fieldCount(event) + " fields of " + fields.size());
        }
        return new Seen(
                StoredStreamEvent.offset(event), idOf(event), StoredStreamEvent.appendTimeMillis(event), fields);
    }

    /** Runs the housekeeping until there is nothing to do. */
    void tidy() {
        for (int i = 0; i < 100_000; i++) {
            if (!shard.streams().reclaimMemory()) {
                return;
            }
        }
        throw new AssertionError("housekeeping does not end");
    }

    static void append(ByteArrayOutputStream image, long address, long length) {
        image.writeBytes(RawMemory.toArray(address, (int) length));
    }

    ByteArrayOutputStream image() throws IOException {
        ByteArrayOutputStream image = new ByteArrayOutputStream();
        try (ShardImage source = engine.openImage(shard.index())) {
            boolean more = true;
            while (more) {
                more = source.next((address, length) -> append(image, address, length));
            }
        }
        return image;
    }

    void restore(byte[] image, long sequence, long time) {
        try (Arena arena = Arena.ofConfined()) {
            long address = arena.allocate(Math.max(1, image.length)).address();
            RawMemory.copy(image, 0, address, image.length);
            engine.restoreItems(shard.index(), address, image.length);
        }
        engine.completeRestore(shard.index(), sequence, time);
        now = time;
    }

    void replay(List<Logged> operations) {
        for (Logged each : operations) {
            var _ = withEncoded(each.operation(), address -> {
                long sequence = EncodedOperation.sequenceAfter(shard.sequence(), address);
                engine.replay(shard.index(), sequence, each.time(), address);
                return true;
            });
        }
    }

    @Override
    public void close() {
        engine.close();
    }
}
