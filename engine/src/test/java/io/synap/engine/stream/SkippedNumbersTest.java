package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.queue.QueueMessageBlock;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Simulates a shard that lost its last operations, as after a power failure. No data type may reuse the lost versions,
 * IDs or offsets, and log replay must give the same state.
 */
class SkippedNumbersTest {
    /** All bits above the lower 48 are set, and the second number carries into them. */
    private static final long INCARNATION = 31 * Incarnations.MIN - 2;

    private static final Bytes ROOM = RoomEngineFixture.name("room");
    private static final Bytes GROUP = Bytes.utf8("workers");
    private static final Bytes JOBS = RoomEngineFixture.name("jobs");
    private static final Bytes READERS = RoomEngineFixture.name("readers");

    /**
     * Runs operations and returns the client-visible identifiers (such as versions, IDs and receipts), which must be
     * unique.
     */
    private static List<String> work(RoomEngineFixture store, int round) {
        List<String> seen = new ArrayList<>();
        store.apply(new KvOperation.Set(
                RoomEngineFixture.name("key"),
                Bytes.utf8("v" + round),
                new KvOperation.Expiry.None(),
                new KvOperation.Condition.Always(),
                false));
        seen.add("version " + store.outcome.version());
        var _ = store.add("made" + round, "*", "data", "x");
        seen.add("epoch " + store.room("made" + round).epoch());
        seen.add("id " + store.add("room", "*", "data", "v" + round));
        seen.add("offset " + (store.room("room").nextOffset() - 1));
        store.apply(
                new SharedGroupOperation.Read(ROOM, GROUP, Bytes.utf8("c"), 1, Long.MAX_VALUE, false, 0, 10),
                delivery -> seen.add("delivery " + GroupEventDelivery.deliveryNumber(delivery)));
        store.apply(new TopicOperation.Join(READERS, Bytes.utf8("m" + round), 0));
        seen.add("generation " + store.outcome.number());
        store.apply(new QueueOperation.Publish(JOBS, List.of(message())));
        seen.add("message " + store.outcome.itemNumber(0));
        store.apply(
                new QueueOperation.Receive(JOBS, Bytes.utf8("c"), 1, 0, false),
                message -> seen.add(
                        "receipt " + QueueMessageBlock.id(message) + "-" + QueueMessageBlock.deliveryNumber(message)));
        return seen;
    }

    private static QueueOperation.Message message() {
        return new QueueOperation.Message(Bytes.utf8("job"), -1, 0, 0, 0, Bytes.EMPTY, Bytes.EMPTY, List.of());
    }

    private static void prepare(RoomEngineFixture store) {
        store.apply(new QueueOperation.Configure(JOBS, QueueOperation.ConfigureMode.EITHER, Map.of()));
        store.apply(new QueueOperation.Publish(JOBS, List.of(message(), message(), message())));
        store.fill("room", 3);
        store.apply(new SharedGroupOperation.Create(
                ROOM,
                GROUP,
                new SharedGroupOperation.Config(30_000, 4, 1_000, 60_000, false, 100, 100),
                new SharedGroupOperation.Start.First(),
                -1,
                false,
                10));
        store.apply(new TopicOperation.CreateGroup(READERS, Source.ROOM, ROOM, 4, Strategy.RANGE, 30_000));
    }

    @Test
    void versionsAndIdsOfWritesLostInACrashAreNotReused() {
        try (RoomEngineFixture lost = new RoomEngineFixture();
                RoomEngineFixture rest = new RoomEngineFixture()) {
            prepare(lost);
            rest.replay(lost.log);
            rest.now = lost.now;
            List<String> before = work(lost, 1);
            before.addAll(work(lost, 2));
            assertThat(before).doesNotHaveDuplicates();
            rest.apply(new ShardControlOperation.SkipSequences());
            List<String> after = work(rest, 3);
            after.addAll(work(rest, 4));
            assertThat(after).doesNotHaveDuplicates().doesNotContainAnyElementsOf(before);
        }
    }

    private static void assertAllNumbersReach(long incarnation, List<String> seen) {
        assertThat(seen)
                .doesNotHaveDuplicates()
                .filteredOn(line -> !line.startsWith("id ") && !line.startsWith("receipt "))
                .isNotEmpty()
                .allSatisfy(line -> assertThat(Long.parseLong(line.substring(line.indexOf(' ') + 1)))
                        .as(line)
                        .isBetween(incarnation, incarnation + 100));
    }

    @Test
    void allNumbersOfARecoveredShardStartAtItsIncarnation() {
        try (RoomEngineFixture store = new RoomEngineFixture()) {
            prepare(store);
            List<String> before = work(store, 1);
            store.apply(new ShardControlOperation.StartIncarnation(INCARNATION));
            List<String> after = work(store, 2);
            after.addAll(work(store, 3));
            after.addAll(work(store, 4));

            assertAllNumbersReach(INCARNATION, after);
            assertThat(after).doesNotContainAnyElementsOf(before);
        }
    }

    @Test
    void queuesRoomsAndGroupsThatAreCreatedAfterARecoveryStartAtTheIncarnation() throws IOException {
        try (RoomEngineFixture store = new RoomEngineFixture(1);
                RoomEngineFixture restored = new RoomEngineFixture(2)) {
            store.apply(new ShardControlOperation.StartIncarnation(INCARNATION));
            restored.restore(store.image().toByteArray(), store.shard.sequence(), store.now);
            prepare(restored);

            assertAllNumbersReach(INCARNATION, work(restored, 1));
        }
    }

    @Test
    void twoRecoveriesOfOneStateGiveDifferentReceiptsForTheSameMessage() {
        List<String> receipts = new ArrayList<>();
        for (long incarnation : new long[] {Incarnations.MIN, 2 * Incarnations.MIN}) {
            try (RoomEngineFixture store = new RoomEngineFixture()) {
                prepare(store);
                store.apply(new ShardControlOperation.StartIncarnation(incarnation));
                receipts.add(work(store, 1).getLast());
            }
        }
        assertThat(receipts)
                .allMatch(receipt -> receipt.startsWith("receipt 1-"))
                .doesNotHaveDuplicates();
    }

    @Test
    void counterThatIsAboveTheIncarnationSkipsAhead() {
        try (RoomEngineFixture store = new RoomEngineFixture()) {
            store.fill("room", 1);
            store.room("room").nextOffset = INCARNATION + 5;
            store.apply(new ShardControlOperation.StartIncarnation(INCARNATION));

            assertThat(store.room("room").appendOffset()).isEqualTo(INCARNATION + 5 + EpochSequenceNumbers.SKIPPED);
        }
    }

    @Test
    void recoveredQueueDeliversByPriorityAndThenByAge() {
        try (RoomEngineFixture store = new RoomEngineFixture()) {
            store.apply(new ShardControlOperation.StartIncarnation(INCARNATION));
            store.apply(new QueueOperation.Configure(JOBS, QueueOperation.ConfigureMode.EITHER, Map.of()));
            // The second message of each priority becomes ready last, so an index sorts it.
            for (int i = 0; i < 6; i++) {
                int priority = i < 3 ? 1 : 9;
                long delayMillis = i % 3 == 1 ? 100 : 50;
                store.apply(new QueueOperation.Publish(
                        JOBS,
                        List.of(new QueueOperation.Message(
                                Bytes.utf8("job"), priority, delayMillis, 0, 0, Bytes.EMPTY, Bytes.EMPTY, List.of()))));
            }
            store.now += 100;
            store.apply(new ShardControlOperation.ExpireDueItems(10));
            List<Long> ids = new ArrayList<>();
            store.apply(new QueueOperation.Receive(JOBS, Bytes.utf8("c"), 6, 0, false), message -> {
                ids.add(QueueMessageBlock.id(message) - INCARNATION);
                assertThat(QueueMessageBlock.publishedMillis(message)).isEqualTo(store.now - 100);
            });

            assertThat(ids).containsExactly(3L, 4L, 5L, 0L, 1L, 2L);
        }
    }

    @Test
    void gapsOfRecoveriesAreNotCountedAsEvents() {
        long first = Incarnations.MIN + 12_345;
        long second = first + 5_000_000;
        try (RoomEngineFixture store = new RoomEngineFixture()) {
            store.fill("room", 3);
            store.apply(new ShardControlOperation.StartIncarnation(first));
            store.fill("room", 4);
            StreamRoom room = store.room("room");
            assertThat(List.of(0L, 2L, 3L, first + 1))
                    .map(offset -> StreamRoom.countOffsetsFrom(offset, 0, first + 4, 7))
                    .containsExactly(7L, 5L, 4L, 3L);
            store.apply(new ShardControlOperation.StartIncarnation(second));
            store.fill("room", 2);

            assertThat(List.of(0L, 2L, 30L, first + 1, first + 30, second + 1, second + 2))
                    .map(room::countOffsetsFrom)
                    .containsExactly(9L, 7L, 6L, 5L, 2L, 1L, 0L);
            assertThat(List.of(2L, 3L, first + 3, first + 4, second))
                    .map(room::everContained)
                    .containsExactly(true, false, true, false, true);
        }
    }

    @Test
    void sharedGroupThatStartsAtALostOffsetGetsTheNextEvent() {
        try (RoomEngineFixture store = new RoomEngineFixture()) {
            prepare(store);
            store.apply(new ShardControlOperation.StartIncarnation(INCARNATION));
            assertThat(store.apply(new SharedGroupOperation.SetPosition(
                                    ROOM, GROUP, new SharedGroupOperation.Start.At(40), -1))
                            .applied())
                    .isTrue();
            store.fill("room", 1);
            List<Long> deliveries = new ArrayList<>();
            store.apply(
                    new SharedGroupOperation.Read(ROOM, GROUP, Bytes.utf8("c"), 9, Long.MAX_VALUE, false, 0, 10),
                    deliveries::add);

            assertThat(deliveries).hasSize(1);
        }
    }

    @Test
    void correlatedEventsStayInOrderAcrossARecovery() {
        try (RoomEngineFixture store = new RoomEngineFixture()) {
            List<String> appended = new ArrayList<>();
            for (long incarnation : new long[] {Incarnations.MIN, 3 * Incarnations.MIN, INCARNATION}) {
                appended.add(store.add("room", "*", "correlation_id", "order"));
                appended.add(store.add("room", "*", "correlation_id", "order"));
                store.apply(new ShardControlOperation.StartIncarnation(incarnation));
            }
            appended.add(store.add("room", "*", "correlation_id", "order"));
            List<String> found = new ArrayList<>();
            var _ = RoomEngineFixture.withText(
                    "order",
                    (id, length) -> store.shard
                            .streams()
                            .findByCorrelationId(
                                    id, length, 0, 100, (_, event) -> found.add(RoomEngineFixture.idOf(event))));

            assertThat(found).isEqualTo(appended);
        }
    }

    @Test
    void offsetGapLeftByCrashRecoveryIsNotCountedAsEvents() {
        try (RoomEngineFixture store = new RoomEngineFixture()) {
            store.fill("room", 3);
            store.apply(new ShardControlOperation.SkipSequences());
            StreamRoom room = store.room("room");
            assertThat(room.nextOffset()).isEqualTo(3);
            assertThat(room.appendOffset()).isEqualTo(EpochSequenceNumbers.SKIPPED + 3);
            store.fill("room", 2);
            assertThat(store.offsets("room"))
                    .containsExactly(0L, 1L, 2L, EpochSequenceNumbers.SKIPPED + 3, EpochSequenceNumbers.SKIPPED + 4);
            assertThat(List.of(
                            room.everContained(2),
                            room.everContained(3),
                            room.everContained(100),
                            room.everContained(EpochSequenceNumbers.SKIPPED + 3)))
                    .containsExactly(true, false, false, true);
            assertThat(List.of(
                            room.countOffsetsFrom(0),
                            room.countOffsetsFrom(2),
                            room.countOffsetsFrom(EpochSequenceNumbers.SKIPPED + 4)))
                    .containsExactly(5L, 3L, 1L);
        }
    }

    /** Creates a room whose next offset is the second-highest 32-bit value. */
    private static StreamRoom beforeCarry(RoomEngineFixture store) {
        var _ = store.add("room", "1-0", "data", "a");
        var _ = store.trim("room", Trim.By.LENGTH, 0);
        store.room("room").nextOffset = EpochSequenceNumbers.SKIPPED - 2;
        return store.room("room");
    }

    @Test
    void deletedEventAtTheHighest32BitOffsetIsStillKnownToHaveExisted() {
        try (RoomEngineFixture store = new RoomEngineFixture()) {
            StreamRoom room = beforeCarry(store);
            List.of("2-0", "3-0", "4-0").forEach(id -> store.add("room", id, "data", "a"));
            assertThat(store.remove("room", "3-0")).isOne();

            assertThat(room.everContained(EpochSequenceNumbers.SKIPPED - 1)).isTrue();
        }
    }

    @Test
    void offsetGapLeftByCrashRecoveryIsRecognizedWhenOffsetsExceed32Bits() {
        try (RoomEngineFixture store = new RoomEngineFixture()) {
            StreamRoom room = beforeCarry(store);
            store.fill("room", 1);
            store.apply(new ShardControlOperation.SkipSequences());
            store.fill("room", 1);

            assertThat(room.everContained(EpochSequenceNumbers.SKIPPED + 3)).isFalse();
        }
    }

    @Test
    void clientCanContinueItsOwnEventIdSequenceAfterCrashRecovery() {
        try (RoomEngineFixture store = new RoomEngineFixture()) {
            assertThat(store.add("room", "5-1", "data", "a")).isEqualTo("5-1");
            store.apply(new ShardControlOperation.SkipSequences());
            assertThat(store.add("room", "5-2", "data", "b")).isEqualTo("5-2");
        }
    }

    static List<Operation> skips() {
        return List.of(
                new ShardControlOperation.SkipSequences(), new ShardControlOperation.StartIncarnation(INCARNATION));
    }

    @ParameterizedTest
    @MethodSource("skips")
    void skippedNumbersSurviveLogReplayAndSnapshotRestore(Operation skip) throws IOException {
        try (RoomEngineFixture store = new RoomEngineFixture(1);
                RoomEngineFixture replayed = new RoomEngineFixture(2);
                RoomEngineFixture restored = new RoomEngineFixture(3)) {
            prepare(store);
            store.apply(skip);
            work(store, 0);
            store.apply(skip);
            byte[] image = store.image().toByteArray();
            long sequence = store.shard.sequence();
            int logged = store.log.size();
            work(store, 1);
            store.apply(skip);
            work(store, 2);
            replayed.replay(store.log);
            restored.restore(image, sequence, store.now);
            restored.replay(store.log.subList(logged, store.log.size()));
            for (RoomEngineFixture copy : List.of(replayed, restored)) {
                assertThat(copy.shard.sequence()).isEqualTo(store.shard.sequence());
                assertThat(copy.shard.digest()).isEqualTo(store.shard.digest());
            }
        }
    }
}
