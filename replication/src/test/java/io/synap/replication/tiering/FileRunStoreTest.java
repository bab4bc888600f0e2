package io.synap.replication.tiering;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static io.synap.replication.tiering.HistoryFileFormat.BLOCK_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileRange;
import io.synap.protocol.tiering.HistoryFileStore;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.files.SimulatedFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cache, backpressure and transfers of the store, without an engine. */
class FileRunStoreTest {
    private static final HistoryFileId RUN = new HistoryFileId(1, 1);
    private static final HistoryFileId REWRITTEN = new HistoryFileId(1, 2);
    private static final byte[] CONTENT = content(20 * BLOCK_BYTES + 17);

    @Test
    void concurrentReadsLargerThanTheCacheReturnCorrectData(@TempDir Path directory) throws IOException {
        try (DiskHistoryFileStore store = open(new DiskFileStore(), directory, BLOCK_BYTES, false)) {
            add(store, RUN);
            awaitTrue(() -> store.isStored(RUN));

            IntStream.range(0, 200).parallel().forEach(seed -> {
                Random random = new Random(seed);
                int position = random.nextInt(CONTENT.length);
                int length = random.nextInt(CONTENT.length - position + 1);
                assertThat(Arrays.equals(
                                load(store, RUN, position, length), 0, length, CONTENT, position, position + length))
                        .as("seed %d", seed)
                        .isTrue();
            });
            awaitTrue(() -> store.stats().cacheBytes() <= BLOCK_BYTES);
            assertThat(store.stats().diskBytes())
                    .isEqualTo(Files.size(store.path(RUN)))
                    .isLessThan(CONTENT.length);
        }
    }

    @Test
    void batchOfSmallFilesSurvivesAPowerCutAndTakesOnlyItsSizeInTheCache() throws IOException {
        SimulatedFileStore disk = new SimulatedFileStore();
        List<HistoryFileId> ids = IntStream.range(0, 16)
                .mapToObj(number -> new HistoryFileId(2, number))
                .toList();
        try (DiskHistoryFileStore store = stepped(disk, 0)) {
            ids.forEach(id -> store.add(id, 100, address -> RawMemory.copy(CONTENT, 0, address, 100)));
            var _ = store.step();
            assertThat(ids).allMatch(store::isStored);
            disk.cutPower();
        }
        disk.restorePower(new Random(1));

        try (DiskHistoryFileStore store = stepped(disk, BLOCK_BYTES)) {
            for (HistoryFileId id : ids) {
                store.retain(id, 100);
                assertThat(load(store, id, 0, 100)).isEqualTo(Arrays.copyOf(CONTENT, 100));
            }
            assertThat(store.stats().cacheBytes()).isEqualTo(1600);
        }
    }

    @Test
    void onlySequentialReadsTriggerReadAhead() throws IOException {
        try (DiskHistoryFileStore store = stepped(new SimulatedFileStore(), 64 << 20)) {
            add(store, RUN);
            var _ = store.step();

            load(store, RUN, 10 * BLOCK_BYTES, 100);
            assertThat(store.stats().cacheBytes()).isEqualTo(BLOCK_BYTES);
            load(store, RUN, 11 * BLOCK_BYTES, 100);
            assertThat(read(store, RUN, CONTENT.length - 100, 100)).endsWith(CONTENT[CONTENT.length - 1]);
        }
    }

    @Test
    void pinnedByteRangeStaysReadableWhileItsSegmentFileIsFlushedOrRewritten() throws IOException {
        try (DiskHistoryFileStore store = stepped(new SimulatedFileStore(), 0)) {
            add(store, RUN);
            try (HistoryFileStore.Pin _ = pin(store, RUN, 0, 100)) {
                var _ = store.step();
                assertThat(read(store, RUN, 0, 100)).isEqualTo(Arrays.copyOf(CONTENT, 100));
            }
            store.addCopyWithErasedRanges(
                    REWRITTEN,
                    RUN,
                    CONTENT.length,
                    List.of(
                            new HistoryFileRange(RUN, 200, 3 * BLOCK_BYTES),
                            new HistoryFileRange(RUN, 3 * BLOCK_BYTES + 300, 5)));
            try (HistoryFileStore.Pin _ = pin(store, REWRITTEN, 0, 100)) {
                var _ = store.step();
                assertThat(store.isStored(REWRITTEN)).isTrue();
                assertThat(read(store, REWRITTEN, 0, 100)).isEqualTo(Arrays.copyOf(CONTENT, 100));
            }

            byte[] erased = CONTENT.clone();
            Arrays.fill(erased, 200, 200 + 3 * BLOCK_BYTES, (byte) 0);
            Arrays.fill(erased, 3 * BLOCK_BYTES + 300, 3 * BLOCK_BYTES + 305, (byte) 0);
            assertThat(Arrays.mismatch(load(store, REWRITTEN, 0, erased.length), erased))
                    .isEqualTo(-1);
            assertThat(store.stats().cacheBytes()).isZero();
        }
    }

    @Test
    void oversizedReadFailsWithAnErrorThatNamesTheCacheSizeSetting() throws IOException {
        try (DiskHistoryFileStore store = stepped(new SimulatedFileStore(), 0)) {
            assertThatThrownBy(() -> pin(store, RUN, 0, 300 << 20)).hasMessageContaining("cache_bytes");
        }
    }

    @Test
    void walReplayDoesNotHangWhenTheDiskIsTooFullForSegmentFiles() throws IOException {
        SimulatedFileStore files = new SimulatedFileStore();
        try (DiskHistoryFileStore store = stepped(files, 0)) {
            int length = (int) DiskHistoryFileStore.UNWRITTEN_BYTES_MAX;
            store.add(RUN, length, address -> RawMemory.fill(address, length, (byte) 1));
            AtomicBoolean woken = new AtomicBoolean();
            store.whenReplayCapacity(() -> woken.set(true));
            assertThat(woken).isFalse();

            files.fillUpFor(_ -> true);
            store.awaitRecoveryCapacity();
            assertThat(woken).isTrue();
            assertThat(store.unwrittenBytes()).isEqualTo(length);

            files.fillUpFor(_ -> false);
            var _ = store.step();
            assertThat(store.unwrittenBytes()).isZero();
        }
    }

    @Test
    void runtimeExceptionDuringWriteIsReportedAndRetried() throws IOException {
        SimulatedFileStore files = new SimulatedFileStore();
        try (DiskHistoryFileStore store = stepped(files, 0)) {
            add(store, RUN);
            store.retain(RUN, CONTENT.length);
            files.failSyncs(_ -> {
                throw new IllegalStateException("no buffer");
            });

            assertThatThrownBy(() -> store.openForSending(RUN))
                    .isInstanceOf(IOException.class)
                    .hasMessageContainingAll(RUN.toString(), "no buffer");
            assertThat(store.hasDiskSpace()).isFalse();

            files.failSyncs(_ -> false);
            var _ = store.step();
            assertThat(store.isStored(RUN)).isTrue();
        }
    }

    @Test
    void concurrentReadsOfAnUnreadableFileDownloadItsReplacementOnlyOnce() throws IOException {
        SimulatedFileStore files = new SimulatedFileStore();
        try (DiskHistoryFileStore sender = stepped(new SimulatedFileStore(), 0);
                DiskHistoryFileStore store = stepped(files, 0)) {
            add(sender, RUN);
            byte[] file;
            try (OutgoingHistoryFile outgoing = sender.openForSending(RUN)) {
                file = new byte[(int) outgoing.size()];
                assertThat(outgoing.read(0, file, 0, file.length)).isEqualTo(file.length);
            }
            AtomicInteger repairs = new AtomicInteger();
            CompletableFuture<Void> repaired = new CompletableFuture<>();
            store.setRepairAction(_ -> {
                repairs.incrementAndGet();
                return repaired;
            });
            store.retain(RUN, CONTENT.length);
            var first = store.loadAndPin(List.of(new HistoryFileRange(RUN, 0, 100)));
            var second = store.loadAndPin(List.of(new HistoryFileRange(RUN, 5, 100)));
            assertThat(store.missingOrDamagedFiles()).containsExactly(RUN);

            assertThatThrownBy(() -> receive(store, RUN, Arrays.copyOf(file, file.length - 1)))
                    .isInstanceOf(CorruptDataException.class);
            assertThatThrownBy(() -> receive(store, REWRITTEN, file)).hasMessageContaining("wrong name");
            assertThat(files.list(HistoryNode.DIRECTORY.resolve(HistoryFolder.NAME)))
                    .isEmpty();
            receive(store, RUN, file);
            repaired.complete(null);

            assertThat(repairs).hasValue(1);
            assertThat(store.missingOrDamagedFiles()).isEmpty();
            assertThat(read(store, RUN, 0, 105)).isEqualTo(Arrays.copyOf(CONTENT, 105));
            first.toCompletableFuture().join().close();
            second.toCompletableFuture().join().close();
        }
    }

    @Test
    void startupFsyncsAFileRenameThatTheCrashedProcessLeftUnsynced() throws IOException {
        for (int seed = 0; seed < 8; seed++) {
            SimulatedFileStore files = new SimulatedFileStore().syncingDirectoriesSeparately();
            try (DiskHistoryFileStore killed = stepped(files, 0)) {
                files.failSyncs(path -> path.endsWith(HistoryFolder.NAME));
                add(killed, RUN);
                var _ = killed.step();
                files.failSyncs(_ -> false);
            }
            try (DiskHistoryFileStore store = stepped(files, 0)) {
                assertThat(store.isStored(RUN)).isTrue();
                files.restorePower(new Random(seed * 7919L));
                assertThat(files.exists(store.path(RUN))).isTrue();
            }
        }
    }

    private static DiskHistoryFileStore stepped(FileStore files, long cacheBytes) throws IOException {
        return open(files, HistoryNode.DIRECTORY, cacheBytes, true);
    }

    private static DiskHistoryFileStore open(FileStore files, Path directory, long cacheBytes, boolean stepped)
            throws IOException {
        return DiskHistoryFileStore.open(
                files, directory, new HistoryFileStoreOptions(cacheBytes, 0), stepped, Clock.systemUTC());
    }

    /** Every other block is compressible. */
    private static byte[] content(int length) {
        byte[] content = new byte[length];
        new Random(1).nextBytes(content);
        for (int at = 0; at + BLOCK_BYTES < length; at += 2 * BLOCK_BYTES) {
            Arrays.fill(content, at + 1000, at + BLOCK_BYTES, (byte) 7);
        }
        return content;
    }

    private static void add(DiskHistoryFileStore store, HistoryFileId fileId) {
        store.add(fileId, CONTENT.length, address -> RawMemory.copy(CONTENT, 0, address, CONTENT.length));
        store.retain(fileId, CONTENT.length);
    }

    private static void receive(DiskHistoryFileStore store, HistoryFileId fileId, byte[] file) throws IOException {
        try (IncomingHistoryFile incoming = store.beginReceiving(fileId)) {
            incoming.write(file, 0, file.length);
            incoming.commit();
        }
    }

    private static HistoryFileStore.Pin pin(
            DiskHistoryFileStore store, HistoryFileId fileId, int position, int length) {
        return store.loadAndPin(List.of(new HistoryFileRange(fileId, position, length)))
                .toCompletableFuture()
                .join();
    }

    private static byte[] load(DiskHistoryFileStore store, HistoryFileId fileId, int position, int length) {
        try (HistoryFileStore.Pin _ = pin(store, fileId, position, length)) {
            return read(store, fileId, position, length);
        }
    }

    private static byte[] read(DiskHistoryFileStore store, HistoryFileId fileId, int position, int length) {
        try (FileIoBuffer buffer = new FileIoBuffer(length + 1)) {
            assertThat(store.readIfInMemory(fileId, position, length, buffer.address()))
                    .isTrue();
            return RawMemory.toArray(buffer.address(), length);
        }
    }
}
