package io.synap.server.data.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.SharedGroupOperation.Start;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation.Configure;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.oplog.StreamOperationCodec;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class StreamServiceTest {
    private static final int EVENT_BYTES_MAX = 1_000;

    private record Text(long address, int length) implements NativeRange {}

    private final Arena arena = Arena.ofConfined();
    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 1 << 20));
    private final DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION);
    private final DataNode node = new DataNode(
            engine, null, budget, Clock.fixed(Instant.ofEpochMilli(5_000), ZoneOffset.UTC), new SplittableRandom(1));
    private final ShardAccessor access = node.newAccessor();
    private final StreamService streams = new StreamService(access, EVENT_BYTES_MAX);
    private final SharedGroupService groups =
            new SharedGroupService(access, new SharedGroupLimits(2, 10, 1_000, 10_000, 1 << 20));

    @AfterEach
    void close() {
        engine.close();
        arena.close();
    }

    private Text text(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        long address = arena.allocate(Math.max(1, bytes.length)).address();
        RawMemory.copy(bytes, 0, address, bytes.length);
        return new Text(address, bytes.length);
    }

    private StreamService begin(String room) {
        Text name = text(room);
        return streams.beginAppend(name, true);
    }

    private StreamService field(String name, String value) {
        Text nameText = text(name);
        Text valueText = text(value);
        return streams.field(nameText, valueText);
    }

    private StreamRoom open(String room) {
        Text name = text(room);
        @Nullable StreamRoom found = streams.lockAndFindRoom(name);
        streams.unlock();
        if (found == null) {
            throw new AssertionError("no room " + room);
        }
        return found;
    }

    @Test
    void batchAppendAssignsOffsetsAndIds() {
        begin("r").beginEvent();
        field("data", "one");
        streams.beginEvent(EventId.Kind.EXPLICIT, 7_000, 3);
        field("data", "two");
        field("own", "x");
        streams.beginEvent(EventId.Kind.PARTIAL, 7_000, 0);
        List<String> ids = new ArrayList<>();
        OperationOutcome done = streams.append(
                event -> ids.add(StoredStreamEvent.idMillis(event) + "-" + StoredStreamEvent.idNumber(event)));
        assertThat(done.applied()).isTrue();
        assertThat(ids).containsExactly("5000-0", "7000-3", "7000-4");
        assertThat(done.itemNumber(2)).isEqualTo(2);
        StreamEventFieldCursor cursor =
                new StreamEventFieldCursor().of(open("r").event(1));
        assertThat(cursor.seek(StreamEventFieldFormat.DATA)).isTrue();
        assertThat(RawMemory.toArray(cursor.valueAddress(), cursor.valueLength()))
                .isEqualTo("two".getBytes(StandardCharsets.US_ASCII));
        assertThat(StoredStreamEvent.fieldCount(open("r").event(2))).isZero();
    }

    @Test
    void roomIsTrimmedOnAppendAndByExplicitTrim() {
        for (int i = 0; i < 5; i++) {
            begin("r").withTrim(new Trim(Trim.By.LENGTH, false, 3, 0, 0)).beginEvent();
            field("data", "v");
            var _ = streams.append(ShardAccessor.noSink());
        }
        assertThat(open("r").length()).isEqualTo(3);
        Text name = text("r");
        assertThat(streams.trim(name, new Trim(Trim.By.OFFSET, false, 4, 0, 0)).number())
                .isEqualTo(2);
        long millis = StoredStreamEvent.idMillis(open("r").firstEvent());
        long number = StoredStreamEvent.idNumber(open("r").firstEvent());
        OperationOutcome removed = streams.remove(
                name,
                List.of(new EventId(EventId.Kind.EXPLICIT, millis, number), new EventId(EventId.Kind.EXPLICIT, 1, 1)));
        assertThat(removed.number()).isEqualTo(1);
        assertThat(removed.itemError(1)).isEqualTo(ErrorCode.EVENT_NOT_FOUND);
        assertThat(streams.setLastId(name, new StreamIdCodec().set(9_000, 1), 50, new StreamIdCodec().set(8_000, 0))
                        .applied())
                .isTrue();
        assertThat(open("r").entriesAdded()).isEqualTo(50);
    }

    @Test
    void redeclaringACompactedRoomRemovesNothing() {
        for (int i = 0; i < 3; i++) {
            begin("r").beginEvent();
            field("key", "same");
            var _ = streams.append(ShardAccessor.noSink());
        }
        Settings compacted = new Settings(null, null, null, true);
        // An old log can have an operation that enables compaction and spares the existing events.
        Configure sparing = new Configure(Bytes.utf8("r"), Mode.UPDATE, compacted);
        var _ = access.write(StreamOperationCodec.write(sparing, new OperationWriter()), ShardAccessor.noSink());

        for (Mode mode : Mode.values()) {
            var _ = streams.configure(text("r"), mode, new Settings(10L, null, null, true));
            assertThat(open("r").length()).as(mode.name()).isEqualTo(3);
        }

        var _ = streams.configure(text("r"), Mode.UPDATE, new Settings(null, null, null, false));
        var _ = streams.configure(text("r"), Mode.UPDATE, compacted);
        assertThat(open("r").length()).isOne();
    }

    @Test
    void streamIsCreatedWithItsSettingsRejectsANegativeLimitAndCanBeDeleted() {
        Text name = text("r");
        Settings settings = new Settings(10L, null, null, true);
        assertThat(streams.configure(name, Mode.CREATE, settings).number()).isEqualTo(1);
        assertThat(open("r").config()).isEqualTo(new StreamRoom.Config(10, 0, 0, true));
        assertThatThrownBy(() -> streams.configure(name, Mode.UPDATE, new Settings(-1L, null, null, null)))
                .isInstanceOf(SynapException.class);
        assertThat(streams.delete(name).applied()).isTrue();
        assertThat(streams.delete(name).rejection()).isEqualTo(ErrorCode.ROOM_NOT_FOUND);
    }

    @Test
    void appendIsRejectedIfOversizedEmptyOrOutOfMemory() {
        begin("r").beginEvent();
        assertThatThrownBy(() -> field("data", "x".repeat(EVENT_BYTES_MAX + 1)))
                .isInstanceOfSatisfying(
                        SynapException.class,
                        refused -> assertThat(refused.code()).isEqualTo(ErrorCode.MESSAGE_TOO_LARGE));
        StreamService empty = begin("r");
        assertThatThrownBy(() -> empty.append(ShardAccessor.noSink())).isInstanceOf(SynapException.class);
        budget.change(1, EvictionPolicy.NOEVICTION);
        access.refreshClockAndBudget();
        begin("r").beginEvent();
        field("data", "x");
        assertThatThrownBy(() -> streams.append(ShardAccessor.noSink()))
                .isInstanceOfSatisfying(
                        SynapException.class,
                        refused -> assertThat(refused.code()).isEqualTo(ErrorCode.OUT_OF_MEMORY));
    }

    @Test
    void roomNameOver512BytesIsRejected() {
        begin("r".repeat(512)).beginEvent();
        field("data", "x");
        assertThat(streams.append(ShardAccessor.noSink()).applied()).isTrue();
        String tooLong = "r".repeat(513);
        assertRefused(ErrorCode.INVALID_ARGUMENT, () -> begin(tooLong));
        Text name = text(tooLong);
        assertRefused(
                ErrorCode.INVALID_ARGUMENT,
                () -> streams.configure(name, Mode.CREATE, new Settings(null, null, null, null)));
        assertRefused(ErrorCode.INVALID_ARGUMENT, () -> create(tooLong, "g"));
    }

    @Test
    void maximumConsumerGroupCountAppliesToAllStreamsCombined() {
        create("a", "one");
        create("b", "two");
        assertRefused(ErrorCode.LIMIT_REACHED, () -> create("c", "three"));
        assertThat(create("b", "two").rejection()).isEqualTo(ErrorCode.GROUP_EXISTS);
        Text room = text("a");
        assertThat(streams.delete(room).applied()).isTrue();
        assertThat(create("c", "three").applied()).isTrue();
    }

    @Test
    void groupReadAndAckSucceedWhenMemoryIsFull() {
        begin("r").beginEvent();
        field("data", "x");
        streams.append(ShardAccessor.noSink());
        create("r", "g");
        budget.change(1, EvictionPolicy.NOEVICTION);
        access.refreshClockAndBudget();
        Text room = text("r");
        Text group = text("g");
        assertThat(groups.deliveries()
                        .read(room, group, group, 1, false, 0, ShardAccessor.noSink())
                        .number())
                .isEqualTo(1);
        groups.deliveries().beginAck(room, group).addDelivery(0, 0);
        assertThat(groups.deliveries().executeBatch().number()).isEqualTo(1);
        assertRefused(ErrorCode.OUT_OF_MEMORY, () -> create("r", "another"));
    }

    private OperationOutcome create(String room, String group) {
        Text roomText = text(room);
        Text groupText = text(group);
        return groups.create(roomText, groupText, groups.redisGroupConfig(), new Start.First(), -1, true);
    }

    private static void assertRefused(ErrorCode code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        SynapException.class,
                        refused -> assertThat(refused.code()).isEqualTo(code));
    }

    @Test
    void validationErrorNamesTheInvalidArgument() {
        assertThatThrownBy(() -> streams.configure(text("r"), Mode.CREATE, new Settings(-1L, null, null, null)))
                .hasMessage("the maximum of events must be at least 0, not -1");
        assertThatThrownBy(() -> streams.remove(text("r"), List.of()))
                .hasMessage("the number of ids must be from 1 to 65535, not 0");
        assertThatThrownBy(() -> create("r", "g".repeat(1025)))
                .hasMessage("the name of a group or consumer has at most 1024 bytes");
    }
}
