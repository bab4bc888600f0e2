package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Ratis writes and reads the segment files; the test corrupts them as a crash or a faulty disk would. */
final class RaftLogSegmentTest {
    private static final int ENTRIES = 3;
    private static final int LARGEST = (1 << 20) + 16;
    private static final int OTHERS = 100_000;

    @TempDir
    Path folder;

    private Path file;
    /** Whether the entry payloads contain only zeros. */
    private boolean zeros;

    /** The end offset of each entry. */
    private final List<Integer> ends = new ArrayList<>();

    @BeforeEach
    void write() throws IOException {
        ends.clear();
        file = Files.createDirectories(folder.resolve("group/current")).resolve("log_inprogress_0");
        SegmentedRaftLogOutputStream out = new SegmentedRaftLogOutputStream(
                file.toFile(), false, 8 << 20, 4 << 20, ByteBuffer.allocateDirect(2 << 20));
        byte[] written = new byte[0];
        for (int i = 0; i < ENTRIES; i++) {
            byte[] data = new byte[i == 0 ? LARGEST : OTHERS];
            Arrays.fill(data, (byte) (zeros ? 0 : i + 1));
            out.write(LogEntryProto.newBuilder()
                    .setTerm(1)
                    .setIndex(i)
                    .setStateMachineLogEntry(
                            StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(data)))
                    .build());
            out.flush();
            written = Files.readAllBytes(file);
            int end = written.length;
            while (written[end - 1] == 0) {
                end--;
            }
            ends.add(end);
        }
        // A closed file has no unused space at its end, unlike that of a process that was killed.
        out.close();
        Files.write(file, written);
    }

    private int read() throws IOException {
        return LogSegment.readSegmentFile(
                file.toFile(),
                LogSegmentPath.matchLogSegment(file).getStartEnd(),
                SizeInBytes.valueOf(RatisProperties.READ_BYTES_MAX),
                CorruptionPolicy.EXCEPTION,
                null,
                entry -> {});
    }

    private void damage(int from, int to, int value) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        Arrays.fill(bytes, from, to, (byte) value);
        Files.write(file, bytes);
    }

    @Test
    void firstIndexComesFromOldestSegmentFile() throws IOException {
        Path open = Files.move(file, file.resolveSibling("log_inprogress_100"));
        assertThat(RaftLogSegment.firstIndex(folder)).isEqualTo(100);
        Path closed = Files.createFile(file.resolveSibling("log_20-99"));
        assertThat(RaftLogSegment.firstIndex(folder)).isEqualTo(20);
        Files.delete(open);
        Files.delete(closed);
        assertThat(RaftLogSegment.firstIndex(folder)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void repairKeepsIntactSegmentWithLargeEntriesReadable() throws IOException {
        long size = Files.size(file);
        RaftLogSegment.repairOpenSegments(folder, -1);
        assertThat(Files.size(file)).isEqualTo(size);
        assertThat(read()).isEqualTo(ENTRIES);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 4_096, 65_536, OTHERS})
    void repairTruncatesPartiallyWrittenEntry(int written) throws IOException {
        int last = ends.get(ENTRIES - 2);
        damage(last + written, ends.getLast(), 0);
        RaftLogSegment.repairOpenSegments(folder, -1);
        assertThat(Files.size(file)).isEqualTo(last);
        assertThat(read()).isEqualTo(ENTRIES - 1);
    }

    @Test
    void repairDropsTheLastEntryIfItsFirstBytesNeverReachedDisk() throws IOException {
        int last = ends.get(ENTRIES - 2);
        damage(last, last + 8_192, 0);
        RaftLogSegment.repairOpenSegments(folder, -1);
        assertThat(read()).isEqualTo(ENTRIES - 1);
    }

    @Test
    void repairFailsOnCorruptEntryInsteadOfTruncating() throws IOException {
        damage(ends.getFirst() + 10_000, ends.getFirst() + 10_001, 99);
        assertThatThrownBy(() -> RaftLogSegment.repairOpenSegments(folder, -1))
                .isInstanceOf(CorruptDataException.class)
                .hasMessageContaining("log_inprogress_0 at byte " + ends.getFirst());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 5_000, OTHERS - 1})
    void bitFlipIsNotMistakenForTornWrite(int at) throws IOException {
        zeros = true;
        write();
        byte[] bytes = Files.readAllBytes(file);
        bytes[ends.getFirst() + at] ^= 0x10;
        Files.write(file, bytes);

        assertThatThrownBy(() -> RaftLogSegment.repairOpenSegments(folder, -1))
                .isInstanceOf(CorruptDataException.class);
    }

    @Test
    void oldSegmentMayBeDeletedOnceNewerSegmentsHoldEnoughBytesOrEntries() throws IOException {
        for (String name : List.of("log_0-9", "log_10-19", "log_20-29", "log_30-99")) {
            Files.write(file.resolveSibling(name), new byte[100]);
        }

        assertThat(RaftLogSegment.lastPurgeableIndex(folder, 301, 1_000)).isEqualTo(-1);
        assertThat(RaftLogSegment.lastPurgeableIndex(folder, 200, 1_000)).isEqualTo(19);
        assertThat(RaftLogSegment.lastPurgeableIndex(folder, 1_000, 70)).isEqualTo(29);
    }

    @Test
    void tornEntryIsTruncatedOnlyIfNotYetApplied() throws IOException {
        damage(ends.getFirst() + 10_000, ends.getFirst() + 14_096, 0);
        assertThatThrownBy(() -> RaftLogSegment.repairOpenSegments(folder, 1)).isInstanceOf(CorruptDataException.class);
        RaftLogSegment.repairOpenSegments(folder, 0);
        assertThat(read()).isEqualTo(1);
    }

    @Test
    void repairDeletesLogThatEndsBeforeAppliedIndex() throws IOException {
        assertThat(RaftLogSegment.repairOpenSegments(folder, -1)).isEqualTo(ENTRIES - 1);
        RaftLogSegment.repairOpenSegments(folder, ENTRIES - 1);
        assertThat(read()).isEqualTo(ENTRIES);
        assertThat(RaftLogSegment.repairOpenSegments(folder, ENTRIES)).isEqualTo(ENTRIES);
        assertThat(file).doesNotExist();
    }

    /** After a failed sync the file looks complete, but another sync alone would store nothing. */
    @Test
    void repairWritesIntactEntriesAgainInCaseTheirEarlierFsyncFailed() throws IOException {
        byte[] before = Files.readAllBytes(file);
        Files.setLastModifiedTime(file, FileTime.fromMillis(0));
        assertThat(RaftLogSegment.repairOpenSegments(folder, -1)).isEqualTo(ENTRIES - 1);
        assertThat(Files.getLastModifiedTime(file).toMillis()).isPositive();
        assertThat(Files.readAllBytes(file)).isEqualTo(before);
    }

    /** Writes the entries 0 to 8, three for each term and file. */
    private void writeTerms(long... terms) throws IOException {
        Files.delete(file);
        List<String> names = List.of("log_0-2", "log_3-5", "log_inprogress_6");
        for (int i = 0; i < names.size(); i++) {
            Path segment = file.resolveSibling(names.get(i));
            try (SegmentedRaftLogOutputStream out = new SegmentedRaftLogOutputStream(
                    segment.toFile(), false, 4_096, 4_096, ByteBuffer.allocateDirect(4_096))) {
                for (int index = i * ENTRIES; index < (i + 1) * ENTRIES; index++) {
                    out.write(LogEntryProto.newBuilder()
                            .setTerm(terms[i])
                            .setIndex(index)
                            .build());
                }
            }
        }
    }

    private long repairAt(FileStore files, long term, long index) throws IOException {
        return RaftLogSegment.repair(files, folder, new AppliedIndex(term, index, 0, 0, null));
    }

    @ParameterizedTest
    @CsvSource({"6, 3", "6, 5", "6, 7", "6, 8", "2, 4", "4, 4"})
    void raftLogConflictingWithInstalledSnapshotIsDeletedButVoteFileIsKept(long term, long index) throws IOException {
        writeTerms(1, 3, 5);
        Path vote = Files.createFile(file.resolveSibling("raft-meta"));

        assertThat(repairAt(new DiskFileStore(), term, index)).isEqualTo(index);

        assertThat(RaftLogSegment.segmentsAfter(folder, -1)).isEmpty();
        assertThat(vote).exists();
    }

    /** The first case is the bootstrap index, which has no term. */
    @ParameterizedTest
    @CsvSource({"0, 0", "1, 2", "3, 3", "3, 5", "5, 8"})
    void repairKeepsRaftLogThatContainsTheLastAppliedEntry(long term, long index) throws IOException {
        writeTerms(1, 3, 5);
        assertThat(repairAt(new DiskFileStore(), term, index)).isEqualTo(8);
        assertThat(RaftLogSegment.segmentsAfter(folder, -1)).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 4, 5})
    void repairDropsSegmentsConflictingWithSnapshotButKeepsEntriesAppendedAfterIt(long term) throws IOException {
        writeTerms(1, 3, 5);
        for (int start = 0; start < 2; start++) {
            assertThat(repairAt(new DiskFileStore(), term, 5)).isEqualTo(8);
            assertThat(RaftLogSegment.firstIndex(folder)).isEqualTo(6);
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 1, false", "1, 2, true", "3, 4, true", "4, 4, false"})
    void gapOrTermConflictBetweenAppliedIndexAndRaftLogIsDetected(long term, long index, boolean continues)
            throws IOException {
        writeTerms(1, 3, 5);
        Files.delete(file.resolveSibling("log_0-2"));
        assertThat(RaftLogSegment.continuesAfter(folder, new AppliedIndex(term, index, 0, 0, null)))
                .isEqualTo(continues);
    }

    @Test
    void nextRepairCompletesInterruptedSegmentDeletion() throws IOException {
        writeTerms(1, 3, 5);
        FileStore failing = (FileStore)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {FileStore.class}, (_, _, _) -> {
                    throw new IOException("the sync has failed");
                });
        assertThatThrownBy(() -> repairAt(failing, 6, 4)).hasMessage("the sync has failed");
        assertThat(RaftLogSegment.segmentsAfter(folder, -1)).containsExactly(file.resolveSibling("log_3-5"));

        assertThat(repairAt(new DiskFileStore(), 6, 4)).isEqualTo(4);
        assertThat(RaftLogSegment.segmentsAfter(folder, -1)).isEmpty();
    }
}
