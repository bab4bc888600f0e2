package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.Shard;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.stream.RoomEngineFixture.Seen;
import io.synap.engine.tiering.SealCandidates;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.Retry;
import io.synap.protocol.oplog.SharedGroupOperation.Selection;
import io.synap.protocol.oplog.SharedGroupOperation.Start;
import io.synap.protocol.oplog.SharedGroupOperation.Target;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.NewEvent;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.tiering.HistoryFileCacheMissException;
import io.synap.protocol.tiering.HistoryFileId;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests sealing (moving old events to run files on disk), resealing, and references to run files. In these tests a
 * chunk holds 31 events.
 */
final class SealedRoomTest {
    private static final Bytes ROOM = RoomEngineFixture.name("r");
    private static final Bytes GROUP = Bytes.utf8("g");

    private final SealedRoomFixture sealed = new SealedRoomFixture(42);
    private final RoomEngineFixture rooms = sealed.rooms;
    private final InMemoryRunStore store = sealed.store;
    private final ShardHistory history = sealed.history;
    private int added;

    @AfterEach
    void close() {
        sealed.close();
    }

    /** Appends events of 1 KB. The event with offset n has the id {@code n+1}-0 and contains {@code <n>}. */
    private void fill(int count) {
        for (int i = 0; i < count; i++, added++) {
            rooms.add("r", (added + 1) + "-0", "data", "%1000s".formatted("<" + added + ">"));
        }
    }

    private void fillAndSeal(int count) {
        fill(count);
        assertThat(sealed.seal("r", Long.MAX_VALUE)).isTrue();
    }

    private StreamRoom room() {
        return rooms.room("r");
    }

    private String files() {
        return store.files.values().stream()
                .map(file -> new String(file, StandardCharsets.ISO_8859_1).replace(" ", ""))
                .collect(Collectors.joining());
    }

    private static Settings memoryBytes(long bytes) {
        return new Settings(null, null, null, null, bytes);
    }

    private void createGroup() {
        var config = new SharedGroupOperation.Config(0, 0, 0, 0, true, 100, 1_000);
        rooms.apply(new SharedGroupOperation.Create(ROOM, GROUP, config, new Start.First(), -1, true, 10));
    }

    private static Operation groupRead(int count, boolean noAck) {
        return new SharedGroupOperation.Read(ROOM, GROUP, Bytes.utf8("c"), count, Long.MAX_VALUE, noAck, 0, 10);
    }

    @Test
    void operationsOfTieredStorageAreDecodedAsTheyWereEncoded() {
        HistoryFileId fileId = new HistoryFileId(-1, 2);
        Operation plain = new StreamOperation.Configure(ROOM, Mode.EITHER, new Settings(1L, 2L, 3L, true));
        assertThat(RoomEngineFixture.withEncoded(plain, EncodedOperation::valueLength))
                .isEqualTo(27);
        for (Operation each : List.of(
                new StreamOperation.Configure(ROOM, Mode.EITHER, memoryBytes(5)),
                new StreamOperation.Seal(ROOM, 1, 2, 3, fileId),
                new StreamOperation.Reseal(ROOM, 1, 2, fileId, new HistoryFileId(3, 4)))) {
            assertThat(RoomEngineFixture.<Operation>withEncoded(each, OperationCodec::decode))
                    .isEqualTo(each);
        }
    }

    @Test
    void streamOverItsMemoryLimitFreesMemoryByMovingEventsToDisk() {
        AtomicInteger wakes = new AtomicInteger();
        history.onSealDue(wakes::incrementAndGet);
        rooms.configure("r", Mode.CREATE, memoryBytes(1 << 20));
        fill(900);
        assertThat(history.largestSealable()).isSameAs(room());
        assertThat(history.isSealDue()).isFalse();
        assertThat(history.nextSeal(room(), 1 << 20, sealed.nextRun())).isNull();
        fill(12_000);
        assertThat(wakes).hasValue(1);
        long bytes = room().bytes();
        for (Operation seal; (seal = history.nextSeal(room(), 1 << 20, sealed.nextRun())) != null; ) {
            assertThat(sealed.apply(seal).applied()).isTrue();
        }
        assertThat(history.dueRooms()).isEmpty();
        assertThat(history.isSealDue()).isFalse();
        assertThat(history.fileCount()).isEqualTo(3);
        assertThat(room().bytes()).isEqualTo(bytes);
        assertThat(room().unsealedBytes()).isBetween(1L << 19, 1L << 20);
        assertThat(history.sealedBytes()).isEqualTo(bytes - room().unsealedBytes());
        assertThat((double) history.outlineBytes() / history.sealedEvents()).isBetween(2.0, 6.0);
        assertThat(rooms.shard.usedBytes()).isLessThan(1_200_000);
    }

    @Test
    void neitherCompactedStreamsNorTheNewestEventsOfAStreamAreOffloadedToDisk() {
        fill(31);
        assertThat(sealed.seal("r", Long.MAX_VALUE)).isFalse();
        fill(1_000);
        rooms.configure("r", Mode.UPDATE, new Settings(null, null, null, true, 1L));
        assertThat(history.largestSealable()).isNull();
        assertThat(sealed.seal("r", Long.MAX_VALUE)).isFalse();
        assertThat(store.files).isEmpty();
    }

    @Test
    void diskOffloadIsIgnoredIfAlreadyAppliedOrIfTheStreamWasRecreated() {
        fill(200);
        StreamOperation.Seal seal = sealed.sealUpTo(room(), 100);
        assertThat(sealed.apply(seal).applied()).isTrue();
        rooms.trim("r", Trim.By.OFFSET, 93);
        var wider = new StreamOperation.Seal(ROOM, seal.epoch(), seal.firstOffset(), 200, seal.fileId());
        assertThat(sealed.apply(wider).applied()).isFalse();
        rooms.delete("r");
        fill(200);
        assertThat(sealed.apply(seal).applied()).isFalse();
    }

    @Test
    void smallRoomIsSealedWhole() {
        fill(10);
        assertThat(history.largestSealable()).isNull();
        history.setDefaultMemoryBytes(_ -> 1);
        assertThat(history.largestSealable()).isSameAs(room());
        assertThat(history.isSealDue()).isFalse();

        Operation seal = history.wholeRoomSeal(room(), sealed.nextRun());
        assertThat(RoomEngineFixture.<Operation>withEncoded(seal, OperationCodec::decode))
                .isEqualTo(seal);
        assertThat(sealed.apply(seal).applied()).isTrue();

        assertThat(room().unsealedBytes()).isZero();
        assertThat(history.sealableBytes()).isZero();
        assertThat(sealed.events("r")).hasSize(10);
    }

    @Test
    void onlyEventOfARoomCountsAsSealableWithItsWholeSize() {
        history.setDefaultMemoryBytes(_ -> 1);
        rooms.add("r", "1-0", "data", "x".repeat(1 << 20));
        assertThat(history.sealableBytes()).isEqualTo(1L << 20);
        assertThat(history.highestSizeClass()).isLessThan(SealCandidates.REGULAR_FILE_CLASS);

        rooms.add("r", "2-0", "data", "x".repeat(1 << 20));
        assertThat(history.sealableBytes()).isEqualTo(2L << 20);
        assertThat(history.highestSizeClass()).isGreaterThan(SealCandidates.REGULAR_FILE_CLASS);
    }

    @Test
    void expiredEventsDoNotCountAsSealable() {
        rooms.configure("r", Mode.CREATE, new Settings(null, null, 1_000L, null, 1L));
        fill(10);
        assertThat(history.sealableBytes()).isPositive();

        rooms.now += 1_000;

        assertThat(rooms.advance(100)).isEqualTo(10);
        assertThat(history.sealableBytes()).isZero();
    }

    @Test
    void appendStartsANewChunkWhenTheLastChunkIsOffloadedToDisk() {
        fillAndSeal(32);
        rooms.remove("r", "32-0");
        assertThat(StoredStreamEvent.isSealed(room().lastEvent())).isTrue();
        rooms.add("r", "40-0", "data", "small");
        assertThat(room().chunkCount()).isEqualTo(2);
        assertThat(sealed.events("r")).hasSize(32).last().extracting(Seen::id).isEqualTo("40-0");
    }

    @Test
    void readingFieldsOfOnDiskEventThrowsUnlessItWasLoadedFirst() {
        fillAndSeal(100);
        long event = room().event(5);
        assertThat(RoomEngineFixture.idOf(event)).isEqualTo("6-0");
        assertThatThrownBy(() -> new StreamEventFieldCursor().of(event)).hasMessageContaining("not loaded");
        assertThatThrownBy(() -> StoredStreamEvent.fieldCount(event)).hasMessageContaining("not loaded");
        assertThatThrownBy(() -> StoredStreamEvent.copyFields(event, 0)).hasMessageContaining("not loaded");
    }

    @Test
    void rangeReadStopsAtTheFirstEventThatMustBeLoadedFromDisk() {
        fillAndSeal(100);
        assertThat(room().readBackwards(99, 0, 100, Long.MAX_VALUE, OperationResultSink.NONE))
                .isEqualTo(92);
        var _ = sealed.seen(room(), room().event(0));
        assertThat(room().read(0, 99, 100, Long.MAX_VALUE, OperationResultSink.NONE))
                .isEqualTo(8);
        history.forceCacheMisses(true);
        assertThatThrownBy(() -> room().withFields(room().event(0))).isInstanceOf(HistoryFileCacheMissException.class);
    }

    @Test
    void consumerGroupReadChangesNoStateUntilItsEventsAreLoadedFromDisk() {
        fillAndSeal(100);
        createGroup();
        long digest = rooms.shard.digest();
        byte[] read = SealedRoomFixture.encoded(groupRead(50, false));
        var _ = sealed.seen(room(), room().event(0));
        assertThatThrownBy(() -> SealedRoomFixture.with(read, address -> history.stage(address, rooms.now)))
                .isInstanceOf(HistoryFileCacheMissException.class);
        assertThat(rooms.shard.digest()).isEqualTo(digest);
        var _ = store.loading(() -> {
            SealedRoomFixture.with(read, address -> history.stage(address, rooms.now));
            return true;
        });
        // The cache loses the block between the check and the operation.
        var _ = sealed.seen(room(), room().event(80));
        List<Seen> delivered = new ArrayList<>();
        sealed.apply(read, delivery -> delivered.add(RoomEngineFixture.seen(GroupEventDelivery.event(delivery))));
        assertThat(delivered).isEqualTo(sealed.events("r").subList(0, 50));
    }

    @Test
    void consumerGroupReadReturnsNoMoreEventsThanOneDiskLoadFetches() {
        for (int file = 0; file < 6; file++) {
            fillAndSeal(6_000);
        }
        rooms.apply(new SharedGroupOperation.Create(
                ROOM,
                GROUP,
                new SharedGroupOperation.Config(0, 0, 0, 0, true, 100, 40_000),
                new Start.First(),
                -1,
                true,
                10));
        byte[] read = SealedRoomFixture.encoded(groupRead(36_000, false));
        var _ = store.loading(() -> {
            SealedRoomFixture.with(read, address -> history.stage(address, rooms.now));
            return true;
        });
        List<Seen> delivered = new ArrayList<>();
        sealed.apply(read, delivery -> delivered.add(RoomEngineFixture.seen(GroupEventDelivery.event(delivery))));
        assertThat(delivered.size()).isBetween(32_000, 33_600);
        assertThat(read).isEqualTo(SealedRoomFixture.encoded(groupRead(delivered.size(), false)));
        assertThat(delivered).isEqualTo(sealed.read(room(), 0, delivered.size(), false));
    }

    @Test
    void readerHoldingALargeOnDiskEventCanStillReadItAfterStreamDeletion() {
        rooms.add("r", "*", "data", "x".repeat(100_000) + "!");
        rooms.add("r", "*", "data", "last");
        assertThat(sealed.seal("r", 0)).isTrue();
        try (Arena arena = Arena.ofConfined();
                LargeValueHandle handle = store.loading(
                        () -> rooms.shard.streams().retainLarge(room().withFields(room().firstEvent())))) {
            rooms.delete("r");
            rooms.tidy();
            long target = arena.allocate(1).address();
            handle.copy(handle.length() - 1, 1, target);
            assertThat(RawMemory.getByte(target)).isEqualTo((byte) '!');
        }
    }

    @Test
    void rewritingASegmentFileErasesDeletedEventsFromDisk() {
        fillAndSeal(100);
        assertThat(history.hasResealable()).isFalse();
        rooms.trim("r", Trim.By.OFFSET, 2);
        rooms.remove("r", "50-0", "93-0");
        List<Seen> events = sealed.events("r");
        assertThat(history.nextReseal(room(), rooms.now, sealed.nextRun())).isNull();
        assertThat(history.nextReseal(room(), rooms.now + 1, sealed.nextRun())).isNotNull();
        assertThat(sealed.reseal()).isEqualTo(1);
        assertThat(files()).doesNotContain("<0>", "<1>", "<49>", "<92>").contains("<2>", "<48>", "<50>", "<91>");
        assertThat(sealed.events("r")).isEqualTo(events);
    }

    @Test
    void segmentFileOfTrimmedEventsShrinksToJustTheDeadLetteredEvent() {
        fillAndSeal(100);
        createGroup();
        rooms.apply(groupRead(5, true), OperationResultSink.NONE);
        rooms.apply(groupRead(1, false), OperationResultSink.NONE);
        sealed.apply(new SharedGroupOperation.Nack(
                ROOM, GROUP, new Retry.Never(), Bytes.EMPTY, List.of(new Target.Id(6, 0))));
        sealed.apply(groupRead(100, true));
        sealed.apply(new StreamOperation.Configure(ROOM, Mode.UPDATE, new Settings(90L, null, null, null)));
        assertThat(sealed.reseal()).isEqualTo(1);
        assertThat(files()).contains("<5>", "<10>").doesNotContain("<4>", "<6>");
        rooms.trim("r", Trim.By.LENGTH, 1);
        assertThat(history.fileCount()).isZero();
        assertThat(sealed.reseal()).isEqualTo(1);
        assertThat(files()).contains("<5>").doesNotContain("<10>");
        SharedConsumerGroup group =
                Objects.requireNonNull(room().groups()).all().iterator().next();
        assertThat(sealed.seen(room(), group.event(group.deadLetterAt(5))).value("data"))
                .endsWith("<5>");
        sealed.apply(new SharedGroupOperation.Delete(ROOM, GROUP));
        assertThat(store.files).isEmpty();
    }

    /** The dead letter is removed while the room still has events of its run, or when only dead letters are left. */
    @ParameterizedTest
    @CsvSource({"90, 5", "1, 5", "1, 6", "1, 7"})
    void purgedDeadLetterIsErasedFromDiskEvenIfItsSegmentFileWasAlreadyRewritten(long eventsMax, long purged) {
        fillAndSeal(100);
        createGroup();
        rooms.apply(groupRead(5, true), OperationResultSink.NONE);
        rooms.apply(groupRead(3, false), OperationResultSink.NONE);
        List<Target> dead = List.of(new Target.Id(6, 0), new Target.Id(7, 0), new Target.Id(8, 0));
        sealed.apply(new SharedGroupOperation.Nack(ROOM, GROUP, new Retry.Never(), Bytes.EMPTY, dead));
        sealed.apply(groupRead(100, true));
        sealed.apply(new StreamOperation.Configure(ROOM, Mode.UPDATE, new Settings(eventsMax, null, null, null)));
        assertThat(sealed.reseal()).isEqualTo(1);

        sealed.apply(new SharedGroupOperation.Purge(ROOM, GROUP, new Selection.Offsets(List.of(purged)), 0, 1));

        assertThat(sealed.reseal()).isEqualTo(1);
        assertThat(store.files).hasSize(1);
        for (long offset = 5; offset <= 7; offset++) {
            assertThat(files().contains("<" + offset + ">"))
                    .as("event %d", offset)
                    .isEqualTo(offset != purged);
        }
    }

    @Test
    void segmentFilesOfDeletedStreamAreKeptUntilOpenSnapshotCloses() throws IOException {
        fillAndSeal(100);
        Set<HistoryFileId> runs = history.files().keySet();
        try (ShardImage image = rooms.engine.openImage(rooms.shard.index())) {
            assertThat(image.next((_, _) -> {})).isTrue();
            rooms.delete("r");
            rooms.tidy();
            assertThat(history.files()).isEmpty();
            assertThat(store.files).containsOnlyKeys(runs);
        }
        rooms.tidy();
        assertThat(store.files).isEmpty();
    }

    @Test
    void streamCopiedToAnotherShardSharesTheOriginalSegmentFile() {
        fillAndSeal(100);
        List<Seen> events = sealed.events("r");
        Shard other = rooms.engine.shard(RoomEngineFixture.<Integer>withText("other", HashSlots::shardOf));
        assertThat(other).isNotSameAs(rooms.shard);
        for (byte[] part : sealed.copyOf("r", Bytes.utf8("other"))) {
            SealedRoomFixture.with(
                    part, address -> other.apply(address, rooms.now, rooms.outcome, OperationResultSink.NONE));
        }
        assertThat(RoomCopier.bytes(room())).isLessThan(10_000);
        rooms.delete("r");
        StreamRoom copy = other.streams().all().iterator().next();
        assertThat(sealed.read(copy, 0, 100, false)).isEqualTo(events);
        assertThat(rooms.engine.historyFiles())
                .containsOnlyKeys(store.files.keySet())
                .hasSize(1);
    }

    @Test
    void trimmingEventsOnDiskIsNotCountedAsFreeingMemoryForAnAppend() {
        fillAndSeal(100);
        rooms.configure("r", Mode.UPDATE, new Settings(100L, null, null, null));
        NewEvent event = new NewEvent(RoomEngineFixture.id("*"), RoomEngineFixture.fields("data", "x".repeat(500)));
        Operation append = new StreamOperation.Append(ROOM, false, Trim.NONE, List.of(event, event));
        assertThat(RoomEngineFixture.<Long>withEncoded(append, address -> rooms.shard.growth(address, rooms.now)))
                .isGreaterThan(1_000);
    }

    @Test
    void correlationIdHashIsStableInTheOnDiskFormat() {
        long hash = RoomEngineFixture.withText("order-1", (id, length) -> StreamEventFieldCursor.hash(id, length, 0));
        assertThat(SealedHistoryFile.causeKey(StreamEventFieldFormat.CORRELATION_ID, hash))
                .isEqualTo(6318153113607733248L);
    }

    @Test
    void correlationIdSearchFindsEventsAcrossManySegmentFiles() {
        for (int i = 0; i < 1_100; i++) {
            // Ids this far apart are in different chunks.
            rooms.add("r", ((i + 1L) << 32) + "-0", "correlation_id", i % 549 == 0 ? "rare" : "other");
            assertThat(sealed.seal("r", Long.MAX_VALUE)).isEqualTo(i > 0);
        }
        assertThat(sealed.search("rare", false, 10)).hasSize(3);
        assertThat(sealed.search("rare", true, 10)).isEmpty();
        assertThat(store.misses).isEqualTo(3);
    }
}
