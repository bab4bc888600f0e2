package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.IdempotentOperation;
import io.synap.protocol.oplog.IdempotentRequestId;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Field;
import io.synap.protocol.oplog.StreamOperation.NewEvent;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.StreamOperation.Trim;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The accounted size covers the real memory, so the memory budget works for every kind of data. */
final class AccountedMemoryTest {
    private static final int BATCH = 1_000;
    /** Memory is mapped in chunks of 4 MiB, and 8 MiB are kept as a reserve. */
    private static final long KEPT_BYTES = 12 << 20;

    private static final Bytes QUEUE = Bytes.utf8("queue");
    private static final Bytes ROOM = Bytes.utf8("room");
    private static final Bytes GROUP = Bytes.utf8("group");

    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.LRU, 1 << 20));
    private final Shard shard = engine.shard(0);
    private final OperationOutcome outcome = new OperationOutcome();
    private final Arena arena = Arena.ofConfined();
    private final long scratch = arena.allocate(1 << 20).address();

    @AfterEach
    void close() {
        arena.close();
        engine.close();
    }

    private void apply(Operation operation) {
        var _ = OperationCodec.encode(operation, scratch);
        shard.apply(scratch, 1_000_000, outcome, OperationResultSink.NONE);
        assertThat(outcome.applied()).isTrue();
    }

    private void assertAccounted() {
        while (engine.reclaimMemory()) {
            // Continue until everything is freed.
        }
        assertThat(engine.reservedBytes())
                .isBetween((long) (0.9 * engine.usedBytes()), (long) (1.1 * engine.usedBytes()) + KEPT_BYTES);
    }

    private void append(int count, String... fields) {
        for (int i = 0; i < count; i += BATCH) {
            List<NewEvent> events = new ArrayList<>();
            for (int j = i; j < i + BATCH; j++) {
                List<Field> all = new ArrayList<>();
                all.add(new Field(Bytes.utf8("data"), Bytes.of(new byte[20])));
                for (String field : fields) {
                    all.add(new Field(Bytes.utf8(field), Bytes.utf8("value " + j)));
                }
                events.add(new NewEvent(new EventId(EventId.Kind.AUTOMATIC, 0, 0), all));
            }
            apply(new StreamOperation.Append(ROOM, true, Trim.NONE, events));
        }
    }

    @Test
    void reportedMemoryMatchesAllocatedMemoryForKeysWithTtl() {
        for (int i = 0; i < 200_000; i++) {
            apply(new KvOperation.Set(
                    Bytes.utf8("key " + i),
                    Bytes.of(new byte[50]),
                    new KvOperation.Expiry.At(2_000_000 + i),
                    new KvOperation.Condition.Always(),
                    false));
        }
        assertAccounted();
    }

    @Test
    void reportedMemoryMatchesAllocatedMemoryForLeasedQueueMessages() {
        apply(new QueueOperation.Configure(QUEUE, QueueOperation.ConfigureMode.CREATE, Map.of()));
        QueueOperation.Message message =
                new QueueOperation.Message(Bytes.of(new byte[100]), -1, 0, 0, 0, Bytes.EMPTY, Bytes.EMPTY, List.of());
        for (int i = 0; i < 150; i++) {
            apply(new QueueOperation.Publish(QUEUE, Collections.nCopies(BATCH, message)));
            apply(new QueueOperation.Receive(QUEUE, Bytes.utf8("c"), BATCH, 60_000, false));
        }
        assertAccounted();
    }

    @Test
    void reportedMemoryMatchesAllocatedMemoryForOneByteStreamEvents() {
        EventId next = new EventId(EventId.Kind.AUTOMATIC, 0, 0);
        NewEvent event = new NewEvent(next, List.of(new Field(Bytes.utf8("data"), Bytes.utf8("x"))));
        for (int i = 0; i < 3_000; i++) {
            apply(new StreamOperation.Append(ROOM, true, Trim.NONE, Collections.nCopies(BATCH, event)));
        }
        assertAccounted();
    }

    @Test
    void reportedMemoryMatchesAllocatedMemoryForCachedResultsOfIdempotentRequests() {
        for (int i = 1; i <= 9_000; i++) {
            for (int number = 1; number <= 60; number++) {
                IdempotentRequestId requestId = new IdempotentRequestId(new IdempotencySessionId(i, 0), number, 1, 0);
                apply(new IdempotentOperation(new KvOperation.Increment(QUEUE, 1), requestId));
            }
        }
        assertAccounted();
    }

    @Test
    void reportedMemoryMatchesAllocatedMemoryForEventsWithCorrelationAndCausationIds() {
        append(150_000, "correlation_id", "causation_id");
        assertAccounted();
    }

    @Test
    void reportedMemoryMatchesAllocatedMemoryForCompactedStream() {
        apply(new StreamOperation.Configure(ROOM, StreamOperation.Mode.CREATE, new Settings(null, null, null, true)));
        append(200_000, "key");
        assertAccounted();
    }

    @Test
    void reportedMemoryMatchesAllocatedMemoryForConsumerGroupWithScatteredUnackedEvents() {
        append(BATCH);
        apply(new SharedGroupOperation.Create(
                ROOM,
                GROUP,
                new SharedGroupOperation.Config(60_000, 3, 0, 0, false, 100, 1_000_000),
                new SharedGroupOperation.Start.First(),
                -1,
                false,
                10));
        for (int i = 0; i < 1_000_000; i += BATCH) {
            apply(new SharedGroupOperation.Read(ROOM, GROUP, Bytes.utf8("c"), BATCH, 1 << 30, false, 0, 10));
            List<SharedGroupOperation.Target> done = new ArrayList<>();
            for (int offset = i; offset < i + BATCH; offset++) {
                if (offset % 16 != 0) {
                    done.add(new SharedGroupOperation.Target.Delivery(offset, offset + 1));
                }
            }
            apply(new SharedGroupOperation.Ack(ROOM, GROUP, done));
            apply(new StreamOperation.TrimRoom(ROOM, new Trim(Trim.By.LENGTH, false, 0, 0, 0)));
            append(BATCH);
        }
        assertAccounted();
    }

    @Test
    void memoryUseOfManySmallConsumerGroupsIsNotUnderreported() {
        append(BATCH);
        for (int i = 0; i < 10_000; i++) {
            Bytes group = Bytes.utf8("group " + i);
            apply(new SharedGroupOperation.Create(
                    ROOM,
                    group,
                    new SharedGroupOperation.Config(60_000, 3, 0, 0, false, 100, 1_000_000),
                    new SharedGroupOperation.Start.First(),
                    -1,
                    false,
                    10_000));
            apply(new SharedGroupOperation.Read(ROOM, group, Bytes.utf8("c"), 10, 1 << 30, false, 0, 10));
        }
        while (engine.reclaimMemory()) {
            // Continue until everything is freed.
        }
        // The rest is on the heap.
        assertThat(engine.reservedBytes()).isLessThan(engine.usedBytes());
    }
}
