package io.synap.server.data.completion;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.data.stream.InternalRoomWriter;
import io.synap.server.data.stream.RoomSubscriberCounts;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that completion rooms are created by their first event and deleted when unused. */
final class CompletionRoomWriterTest {
    private static final CompletionRoomSettings SETTINGS = new CompletionRoomSettings(3, 10_000, 5_000);

    private final AtomicLong now = new AtomicLong(1_000_000);
    private final Clock clock = ((InstantSource) () -> Instant.ofEpochMilli(now.get())).withZone(ZoneOffset.UTC);
    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 1 << 20));
    private final DataNode node = new DataNode(
            engine,
            null,
            new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION),
            clock,
            new SplittableRandom(1));
    private final RoomSubscriberCounts subscriberCounts = new RoomSubscriberCounts();
    private final CompletionRoomWriter rooms =
            new CompletionRoomWriter(node, StreamLimits.DEFAULTS, SETTINGS, subscriberCounts, operation -> {});

    @AfterEach
    void close() {
        engine.close();
    }

    private void tell(String request, String user) throws InterruptedException {
        OperationRequester requester = new OperationRequester(request, user);
        for (Bytes room : requester.rooms()) {
            rooms.write(
                    room, new OperationCompletionEvent(requester, "backup", "backup", "b", Map.of("files", 1), null));
        }
    }

    private List<String> names() {
        List<String> names = new ArrayList<>();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            for (StreamRoom room : engine.shard(shard).streams().all()) {
                names.add(new String(room.name(), StandardCharsets.UTF_8) + " " + room.length());
            }
        }
        return names.stream().sorted().toList();
    }

    private void run(StreamOperation operation) {
        ShardAccessor access = node.newAccessor();
        OperationBatch batch = new OperationBatch();
        batch.add(operation);
        assertThat(access.batches().writeAll(batch, 0)).isTrue();
    }

    @Test
    void completionEventsAreAppendedToCappedStreamsPerRequestAndPerUser() throws InterruptedException {
        for (int i = 0; i < 5; i++) {
            tell("q" + i, "u");
        }
        tell("", "v");
        assertThat(names())
                .containsExactly(
                        "request_q0 1",
                        "request_q1 1",
                        "request_q2 1",
                        "request_q3 1",
                        "request_q4 1",
                        "user_u 3",
                        "user_v 1");
    }

    @Test
    void cleanupDeletesAutoCreatedStreamOnlyIfEmptyIdleAndWithoutSubscribers() throws InterruptedException {
        tell("q", "u");
        run(new StreamOperation.Configure(Bytes.utf8("user_mine"), Mode.CREATE, SETTINGS_OF_OTHERS));
        run(new StreamOperation.Configure(Bytes.utf8("other"), Mode.CREATE, CompletionRoomSettings.ROOM_SETTINGS));
        assertThat(rooms.removeExpiredEventsAndIdleRooms()).isZero();
        run(new StreamOperation.TrimRoom(Bytes.utf8("request_q"), new Trim(Trim.By.LENGTH, false, 0, 0, 0)));
        run(new StreamOperation.TrimRoom(Bytes.utf8("user_u"), new Trim(Trim.By.LENGTH, false, 0, 0, 0)));
        assertThat(rooms.removeExpiredEventsAndIdleRooms()).isZero();
        now.addAndGet(5_001);
        subscriberCounts.add(Bytes.utf8("user_u"));
        assertThat(rooms.removeExpiredEventsAndIdleRooms()).isEqualTo(1);
        assertThat(names()).containsExactly("other 0", "user_mine 0", "user_u 0");
        subscriberCounts.remove(Bytes.utf8("user_u"));
        assertThat(rooms.removeExpiredEventsAndIdleRooms()).isEqualTo(1);
        assertThat(names()).containsExactly("other 0", "user_mine 0");
    }

    @Test
    void trimmingOldCompletionEventsKeepsApplicationEventsInTheSameStream() throws InterruptedException {
        tell("", "events");
        InternalRoomWriter other = new InternalRoomWriter(new StreamService(node.newAccessor(), 1024));
        for (int i = 0; i < 5; i++) {
            other.execute(() -> other.begin(Bytes.utf8("user_events").toArray(), "signup", Map.of())
                    .append());
        }
        for (int i = 0; i < 20; i++) {
            tell("q", "events");
        }
        now.addAndGet(9_000);
        assertThat(rooms.removeExpiredEventsAndIdleRooms()).isZero();
        assertThat(names()).containsExactly("request_q 3", "user_events 9");
        now.addAndGet(1_001);
        assertThat(rooms.removeExpiredEventsAndIdleRooms()).isEqualTo(1);
        assertThat(names()).containsExactly("user_events 8");
    }

    @Test
    void completionEventsAreNotTrimmedFromAStreamThatAClientCreated() throws InterruptedException {
        run(new StreamOperation.Configure(Bytes.utf8("user_audit"), Mode.CREATE, SETTINGS_OF_OTHERS));
        for (int i = 0; i < 5; i++) {
            tell("", "audit");
        }
        now.addAndGet(10_001);
        assertThat(rooms.removeExpiredEventsAndIdleRooms()).isZero();
        assertThat(names()).containsExactly("user_audit 5");
    }

    @Test
    void cleanupAlsoDeletesIdleStreamsAutoCreatedByOlderServerVersions() throws InterruptedException {
        run(new StreamOperation.Configure(Bytes.utf8("request_a"), Mode.CREATE, CompletionRoomSettings.ROOM_SETTINGS));
        run(new StreamOperation.Configure(
                Bytes.utf8("request_b"), Mode.CREATE, new StreamOperation.Settings(3L, null, 10_000L, null)));
        now.addAndGet(5_001);
        assertThat(rooms.removeExpiredEventsAndIdleRooms()).isEqualTo(2);
    }

    private static final StreamOperation.Settings SETTINGS_OF_OTHERS = new StreamOperation.Settings(0L, 0L, 0L, false);
}
