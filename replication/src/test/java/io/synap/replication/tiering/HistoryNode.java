package io.synap.replication.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.EngineOptions;
import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.engine.stream.StreamRoom;
import io.synap.engine.tiering.HistoryMergePolicy;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.tiering.HistoryFileCacheMissException;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileStore;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupReport;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalOptions;
import io.synap.replication.snapshot.SnapshotOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** The engine with one room, and its persistence. The content of an event follows from its id. Confined to one thread. */
final class HistoryNode implements AutoCloseable {
    static final Path DIRECTORY = Path.of("/data");
    /** Three events fill a chunk, and 30 are enough for a run of five blocks. */
    static final int EVENT_BYTES = 10_000;

    static final int RUN_EVENTS = 30;

    private static final Bytes ROOM = Bytes.utf8("room");
    private static final int SHARD = HashSlots.shardOf(ROOM.toArray());
    private static final long START_MILLIS = 1_700_000_000_000L;

    private final StorageEngine engine = new StorageEngine(new EngineOptions(1, LruLfuMode.NONE, 1 << 20));
    final NodePersistence persistence;
    final DiskHistoryFileStore historyFiles;

    private final FileStore files;
    private final Shard shard = engine.shard(SHARD);
    private final AtomicLong millis = new AtomicLong(START_MILLIS);
    private final Random random;
    private final boolean stepped;

    HistoryNode(FileStore files, long seed) throws IOException {
        this(files, DIRECTORY, true, seed);
    }

    HistoryNode(FileStore files, Path directory, boolean stepped, long seed) throws IOException {
        this.files = files;
        this.stepped = stepped;
        this.random = new Random(seed);
        WalOptions log = new WalOptions(FsyncPolicy.OS, 128 << 10, 16 << 10, 2, 1 << 20, 512 << 10, 1000, stepped);
        PersistenceOptions options = new PersistenceOptions(log, new SnapshotOptions(Long.MAX_VALUE, 0, 0, 3), 1)
                .withHistoryFiles(new HistoryFileStoreOptions(HistoryFileFormat.BLOCK_BYTES, 0));
        InstantSource source = () -> Instant.ofEpochMilli(millis.get());
        Clock clock = source.withZone(ZoneOffset.UTC);
        try {
            persistence = NodePersistence.open(directory, options, files, engine, clock, random);
        } catch (IOException | RuntimeException e) {
            engine.close();
            throw e;
        }
        historyFiles = persistence.historyFiles();
    }

    /** Bytes that only the event with this id contains, one in each character. */
    static String marker(long id) {
        return new String(content(id), 100, 24, StandardCharsets.ISO_8859_1);
    }

    /** Random bytes, which compression keeps; an odd id has zeros in its second half. */
    private static byte[] content(long id) {
        byte[] content = new byte[EVENT_BYTES];
        new Random(id).nextBytes(content);
        Arrays.fill(content, id % 2 == 1 ? EVENT_BYTES / 2 : EVENT_BYTES, EVENT_BYTES, (byte) 0);
        return content;
    }

    void create() throws IOException {
        apply(new StreamOperation.Configure(
                ROOM, StreamOperation.Mode.CREATE, new StreamOperation.Settings(null, null, null, null, 1L)));
    }

    void append(long id) throws IOException {
        var field = new StreamOperation.Field(Bytes.utf8("data"), Bytes.of(content(id)));
        var event = new StreamOperation.NewEvent(new EventId(EventId.Kind.EXPLICIT, id, 0), List.of(field));
        apply(new StreamOperation.Append(ROOM, false, Trim.NONE, List.of(event)));
    }

    /** Appends enough events for a run, and seals them; the file is not written yet in stepped mode. */
    HistoryFileId appendRun() throws IOException {
        if (room() == null) {
            create();
        }
        long last = Objects.requireNonNull(room()).lastIdMillis();
        for (int i = 1; i <= RUN_EVENTS; i++) {
            append(last + i);
        }
        return Objects.requireNonNull(seal());
    }

    /** Null if there are too few events. */
    @Nullable
    HistoryFileId seal() throws IOException {
        var seal = shard.streams().history().nextSeal(Objects.requireNonNull(room()), 0, HistoryFileId.random(random));
        if (seal == null) {
            return null;
        }
        apply(seal);
        return seal.fileId();
    }

    /** Null if no run has removed events. */
    @Nullable
    HistoryFileId reseal() throws IOException {
        var reseal = shard.streams()
                .history()
                .nextReseal(Objects.requireNonNull(room()), Long.MAX_VALUE - 1, HistoryFileId.random(random));
        if (reseal == null) {
            return null;
        }
        apply(reseal);
        return reseal.fileId();
    }

    /** Seals all events in memory. Null if there are none. */
    @Nullable
    HistoryFileId sealWhole() throws IOException {
        StreamRoom room = Objects.requireNonNull(room());
        if (room.unsealedBytes() == 0) {
            return null;
        }
        var seal = shard.streams().history().wholeRoomSeal(room, HistoryFileId.random(random));
        apply(seal);
        return seal.fileId();
    }

    /** Null if no merge is due. */
    @Nullable
    HistoryFileId merge() throws IOException {
        var plans = shard.streams()
                .history()
                .planMerges(HistoryMergePolicy.EAGER, _ -> true, _ -> false, () -> HistoryFileId.random(random));
        if (plans.isEmpty()) {
            return null;
        }
        apply(plans.getFirst().operation());
        return plans.getFirst().operation().fileId();
    }

    void trimTo(int length) throws IOException {
        apply(new StreamOperation.TrimRoom(ROOM, new Trim(Trim.By.LENGTH, false, length, 0, 0)));
    }

    void remove(long id) throws IOException {
        apply(new StreamOperation.Remove(ROOM, List.of(new EventId(EventId.Kind.EXPLICIT, id, 0))));
    }

    private void apply(StreamOperation operation) throws IOException {
        try (FileIoBuffer buffer = new FileIoBuffer(OperationCodec.encodedLengthMax(operation))) {
            int length = OperationCodec.encode(operation, buffer.address());
            persistence.log().awaitCapacity(length + 100);
            long sequence = engine.sequence(SHARD) + 1;
            long time = Math.max(engine.time(SHARD), millis.get());
            engine.replay(SHARD, sequence, time, buffer.address());
            var _ = persistence.log().append(SHARD, sequence, time, buffer.address(), length);
            persistence.log().endBatch();
        }
        var _ = engine.reclaimMemory();
    }

    private @Nullable StreamRoom room() {
        for (StreamRoom room : shard.streams().all()) {
            return room;
        }
        return null;
    }

    /** The number of applied operations. */
    int operations() {
        return (int) EpochSequenceNumbers.count(engine.sequence(SHARD));
    }

    void syncLog() throws IOException {
        persistence.log().awaitSynced(persistence.log().appended());
    }

    /** Lets the store do all its work. */
    void settle() {
        while (historyFiles.step()) {
            // Each step handles one file.
        }
    }

    /** Lets time pass on an idle server. */
    void idle(Duration time, Duration step) {
        for (long passed = 0; passed < time.toMillis(); passed += step.toMillis()) {
            millis.addAndGet(step.toMillis());
            persistence.log().step();
            persistence.snapshots().step();
        }
    }

    void snapshot() throws IOException {
        var _ = await(persistence.snapshots().requestSnapshot());
    }

    BackupReport backup(Path target) throws IOException {
        return backup(target, Duration.ofMinutes(1));
    }

    BackupReport backup(Path target, Duration fileTimeout) throws IOException {
        FutureTask<BackupReport> backup =
                new FutureTask<>(() -> BackupCreator.create(persistence, files, target, fileTimeout, () -> false));
        Thread.ofPlatform().start(backup);
        return await(backup);
    }

    private <T> T await(Future<T> work) throws IOException {
        while (stepped && !work.isDone()) {
            persistence.snapshots().step();
            LockSupport.parkNanos(10_000);
        }
        try {
            return work.get();
        } catch (InterruptedException | ExecutionException e) {
            throw new IOException(e);
        }
    }

    /** The ids of all events, whose content is verified. */
    List<Long> ids() {
        List<Long> ids = new ArrayList<>();
        StreamRoom room = room();
        if (room == null) {
            return ids;
        }
        for (long offset = room.ceiling(0); offset >= 0; offset = room.ceiling(offset + 1)) {
            long id = StoredStreamEvent.idMillis(room.event(offset));
            assertThat(Arrays.equals(value(room, offset), content(id)))
                    .as("the content of event %d", id)
                    .isTrue();
            ids.add(id);
        }
        return ids;
    }

    /** The ids of the events that can be read, whose content is verified. */
    List<Long> readableIds() {
        List<Long> ids = new ArrayList<>();
        StreamRoom room = Objects.requireNonNull(room());
        for (long offset = room.ceiling(0); offset >= 0; offset = room.ceiling(offset + 1)) {
            long id = StoredStreamEvent.idMillis(room.event(offset));
            try {
                assertThat(Arrays.equals(value(room, offset), content(id)))
                        .as("the content of event %d", id)
                        .isTrue();
                ids.add(id);
            } catch (CompletionException e) {
                assertThat(e).hasCauseInstanceOf(IOException.class);
            }
        }
        return ids;
    }

    private byte[] value(StreamRoom room, long offset) {
        try {
            return cachedValue(room, offset);
        } catch (HistoryFileCacheMissException e) {
            try (HistoryFileStore.Pin _ =
                    historyFiles.loadAndPin(e.ranges()).toCompletableFuture().join()) {
                return cachedValue(room, offset);
            }
        }
    }

    private static byte[] cachedValue(StreamRoom room, long offset) {
        StreamEventFieldCursor fields = new StreamEventFieldCursor().of(room.withFields(room.event(offset)));
        assertThat(fields.next()).isTrue();
        return RawMemory.toArray(fields.valueAddress(), fields.valueLength());
    }

    /** Ends a node whose disk has no power. */
    void abandon() {
        try {
            close();
        } catch (IOException expected) {
            // Its files no longer exist.
        }
    }

    @Override
    public void close() throws IOException {
        try (engine) {
            persistence.close();
        } finally {
            persistence.log().freeMemory();
        }
    }
}
