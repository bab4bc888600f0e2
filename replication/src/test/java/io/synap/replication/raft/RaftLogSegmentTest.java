package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.corruption.CorruptDataException;
import java.io.IOException;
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
import org.junit.jupiter.params.provider.ValueSource;

/** Ratis writes and reads the files; the test changes them as a process that ends, or a disk, would. */
final class RaftLogSegmentTest {
    private static final int ENTRIES = 3;
    private static final int LARGEST = (1 << 20) + 16;
    private static final int OTHERS = 100_000;

    @TempDir
    Path folder;

    private Path file;
    /** Whether the entries contain nothing else. */
    private boolean zeros;

    /** Where each entry ends. */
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
    void theLogBeginsWithItsOldestFile() throws IOException {
        Path open = Files.move(file, file.resolveSibling("log_inprogress_100"));
        assertThat(RaftLogSegment.firstIndex(folder)).isEqualTo(100);
        Path closed = Files.createFile(file.resolveSibling("log_20-99"));
        assertThat(RaftLogSegment.firstIndex(folder)).isEqualTo(20);
        Files.delete(open);
        Files.delete(closed);
        assertThat(RaftLogSegment.firstIndex(folder)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void theEndOfAFileWithLargeEntriesCanBeRead() throws IOException {
        long size = Files.size(file);
        RaftLogSegment.repair(folder, -1);
        assertThat(Files.size(file)).isEqualTo(size);
        assertThat(read()).isEqualTo(ENTRIES);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 4_096, 65_536, OTHERS})
    void anEntryThatWasNotWrittenToItsEndIsRemoved(int written) throws IOException {
        int last = ends.get(ENTRIES - 2);
        damage(last + written, ends.getLast(), 0);
        RaftLogSegment.repair(folder, -1);
        assertThat(Files.size(file)).isEqualTo(last);
        assertThat(read()).isEqualTo(ENTRIES - 1);
    }

    @Test
    void anEntryWhoseBeginningWasNotWrittenIsRemoved() throws IOException {
        int last = ends.get(ENTRIES - 2);
        damage(last, last + 8_192, 0);
        RaftLogSegment.repair(folder, -1);
        assertThat(read()).isEqualTo(ENTRIES - 1);
    }

    @Test
    void anEntryThatChangedIsNotRemoved() throws IOException {
        damage(ends.getFirst() + 10_000, ends.getFirst() + 10_001, 99);
        assertThatThrownBy(() -> RaftLogSegment.repair(folder, -1))
                .isInstanceOf(CorruptDataException.class)
                .hasMessageContaining("log_inprogress_0 at byte " + ends.getFirst());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 5_000, OTHERS - 1})
    void aFlippedBitIsNotTakenForAnIncompleteEntryWhateverItContains(int at) throws IOException {
        zeros = true;
        write();
        byte[] bytes = Files.readAllBytes(file);
        bytes[ends.getFirst() + at] ^= 0x10;
        Files.write(file, bytes);

        assertThatThrownBy(() -> RaftLogSegment.repair(folder, -1)).isInstanceOf(CorruptDataException.class);
    }

    @Test
    void filesAreOldWhenEnoughBytesOrEntriesFollow() throws IOException {
        for (String name : List.of("log_0-9", "log_10-19", "log_20-29", "log_30-99")) {
            Files.write(file.resolveSibling(name), new byte[100]);
        }

        assertThat(RaftLogSegment.lastPurgeableIndex(folder, 301, 1_000)).isEqualTo(-1);
        assertThat(RaftLogSegment.lastPurgeableIndex(folder, 200, 1_000)).isEqualTo(19);
        assertThat(RaftLogSegment.lastPurgeableIndex(folder, 1_000, 70)).isEqualTo(29);
    }

    @Test
    void onlyAnEntryThatWasNotAppliedCanBeIncomplete() throws IOException {
        damage(ends.getFirst() + 10_000, ends.getFirst() + 14_096, 0);
        assertThatThrownBy(() -> RaftLogSegment.repair(folder, 1)).isInstanceOf(CorruptDataException.class);
        RaftLogSegment.repair(folder, 0);
        assertThat(read()).isEqualTo(1);
    }

    @Test
    void entriesBeforeACopyAreRemovedIfTheNextOneIsMissing() throws IOException {
        assertThat(RaftLogSegment.repair(folder, -1)).isEqualTo(ENTRIES - 1);
        RaftLogSegment.repair(folder, ENTRIES - 1);
        assertThat(read()).isEqualTo(ENTRIES);
        assertThat(RaftLogSegment.repair(folder, ENTRIES)).isEqualTo(ENTRIES);
        assertThat(file).doesNotExist();
    }

    /** After a failed sync the file looks complete, but another sync alone would store nothing. */
    @Test
    void entriesThatMayNotBeOnTheDiskAreWrittenAgain() throws IOException {
        byte[] before = Files.readAllBytes(file);
        Files.setLastModifiedTime(file, FileTime.fromMillis(0));
        assertThat(RaftLogSegment.repair(folder, -1)).isEqualTo(ENTRIES - 1);
        assertThat(Files.getLastModifiedTime(file).toMillis()).isPositive();
        assertThat(Files.readAllBytes(file)).isEqualTo(before);
    }
}
