package io.synap.replication;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.doctor.IntegrityReport;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalEndState;
import io.synap.replication.log.WalWatermark;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests bit flips and missing files: startup never loads wrong data silently, and always succeeds after a repair. */
final class DataCorruptionTest {
    private static final Path DIRECTORY = TestNode.DIRECTORY;
    private static final Random RANDOM = new Random(7);

    /**
     * Creates a data directory with a few WAL segments and, optionally, two snapshots. The server is then closed or
     * killed.
     */
    private static SimulatedFileStore directory(boolean snapshots, boolean closed) throws IOException {
        SimulatedFileStore files = new SimulatedFileStore();
        TestNode node = new TestNode(files, FsyncPolicy.ALWAYS, 1);
        for (int i = 0; i < 60; i++) {
            long position = node.set(i % 3, "key" + i, new byte[i * 7]);
            if (i % 10 == 9) {
                node.awaitSynced(position);
            }
            if (snapshots && (i == 20 || i == 40)) {
                node.persistence().snapshots().requestSnapshot().join();
            }
        }
        node.awaitSynced(node.log().appended());
        if (closed) {
            node.close();
        } else {
            files.killProcess();
            node.abandon();
        }
        return files;
    }

    private static String content(TestNode node) {
        StringBuilder all = new StringBuilder();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            all.append(node.state().content(shard)).append('\n');
        }
        return all.toString();
    }

    private static String undamaged(SimulatedFileStore files) throws IOException {
        try (TestNode node = new TestNode(files.copy(), FsyncPolicy.OS, 2)) {
            return content(node);
        }
    }

    private static DataDirectoryDoctor doctor(SimulatedFileStore files) {
        return new DataDirectoryDoctor(files, Clock.systemUTC(), RANDOM);
    }

    private static List<String> names(SimulatedFileStore files) throws IOException {
        return files.list(DIRECTORY).stream()
                .filter(name -> !name.equals("LOCK") && !name.equals(WalWatermark.NAME))
                .toList();
    }

    @Test
    void bitFlipInAnyFileIsDetected() throws IOException {
        for (boolean snapshots : new boolean[] {false, true}) {
            for (boolean closed : new boolean[] {false, true}) {
                SimulatedFileStore files = directory(snapshots, closed);
                String expected = undamaged(files);
                for (String name : names(files)) {
                    long bits = files.content(DIRECTORY.resolve(name)).length * 8L;
                    // Most bits at the start, and steps after that which cover every field.
                    for (long bit = 0; bit < bits; bit += bit < 600 ? 29 : TestEffort.of(14_783, 3701)) {
                        flipOne(files.copy(), DIRECTORY.resolve(name), bit, expected);
                    }
                }
            }
        }
    }

    private static void flipOne(SimulatedFileStore files, Path file, long bit, String expected) throws IOException {
        files.flip(file, bit);
        String where = file + " bit " + bit;
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, bit)) {
            if (!content(node).equals(expected)) {
                assertThat(node.persistence().recovery().endState()).as(where).isInstanceOf(WalEndState.Torn.class);
            }
        } catch (UnusableDataDirectoryException e) {
            assertThat(e).as(where).hasMessageContaining("./synap doctor --data /data --repair");
            assertThat(doctor(files).examine(DIRECTORY).isDamaged()).as(where).isTrue();
            repairAndStart(files, where);
        }
    }

    private static String repairAndStart(SimulatedFileStore files, String where) throws IOException {
        IntegrityReport report = doctor(files).repair(DIRECTORY);
        long kept = report.plan().keptSequences().total();
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 3)) {
            assertThat(node.persistence().recovery().sequences().total())
                    .as(where)
                    .isEqualTo(kept);
            node.set(1, "after the repair", new byte[1]);
        }
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 4)) {
            assertThat(IntStream.range(0, HashSlots.SHARDS)
                            .mapToLong(node.state()::operations)
                            .sum())
                    .isEqualTo(kept + 1);
            return content(node);
        }
    }

    @Test
    void missingRequiredFileFailsStartupUntilRepaired() throws IOException {
        for (boolean snapshots : new boolean[] {false, true}) {
            SimulatedFileStore files = directory(snapshots, true);
            for (String name : names(files)) {
                SimulatedFileStore damaged = files.copy();
                damaged.delete(DIRECTORY.resolve(name));
                damaged.syncDirectory(DIRECTORY);
                assertThat(doctor(damaged).examine(DIRECTORY).isDamaged())
                        .as(name)
                        .isTrue();
                boolean fallback = snapshots && isBehindTheNewestSnapshot(files, name);
                if (!fallback) {
                    assertThatThrownBy(() -> new TestNode(damaged, FsyncPolicy.OS, 2))
                            .as(name)
                            .isInstanceOf(UnusableDataDirectoryException.class);
                }
                repairAndStart(damaged, name);
            }
        }
    }

    /** Whether the file is kept only as a fallback, so that startup does not read it. */
    private static boolean isBehindTheNewestSnapshot(SimulatedFileStore files, String name) throws IOException {
        SimulatedFileStore without = files.copy();
        without.delete(DIRECTORY.resolve(name));
        try (TestNode node = new TestNode(without, FsyncPolicy.OS, 2)) {
            return content(node).equals(undamaged(files));
        } catch (UnusableDataDirectoryException e) {
            return false;
        }
    }

    @Test
    void repairToolRecoversAllDataWhenTheNewestSnapshotIsCorrupt() throws IOException {
        SimulatedFileStore files = directory(true, true);
        String expected = undamaged(files);
        String newest = names(files).stream()
                .filter(n -> n.endsWith(".snapshot"))
                .toList()
                .getLast();
        files.flip(DIRECTORY.resolve(newest), 64 * 8 + 100);
        assertThatThrownBy(() -> new TestNode(files, FsyncPolicy.OS, 2))
                .isInstanceOf(UnusableDataDirectoryException.class)
                .hasMessageContaining(newest);
        IntegrityReport report = doctor(files).repair(DIRECTORY);
        assertThat(report.plan().lost()).isZero();
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 3)) {
            assertThat(content(node)).isEqualTo(expected);
        }
    }

    @Test
    void repairLosesNoWritesWhenSequenceNumbersExceed32Bits() throws IOException {
        SimulatedFileStore files = new SimulatedFileStore();
        try (TestNode node = new TestNode(files, FsyncPolicy.ALWAYS, 1)) {
            node.execute(0, new ShardControlOperation.LoadMigrationChunks(EpochSequenceNumbers.SKIPPED - 2));
            node.persistence().snapshots().requestSnapshot().join();
            for (int i = 0; i < 30; i++) {
                node.awaitSynced(node.set(0, "key" + i, new byte[4_000]));
                if (i == 25) {
                    node.persistence().snapshots().requestSnapshot().join();
                }
            }
        }
        String expected = undamaged(files);
        files.delete(DIRECTORY.resolve(usedSegments(files).getFirst()));

        IntegrityReport report = doctor(files).repair(DIRECTORY);

        assertThat(report.isDamaged()).isTrue();
        assertThat(report.plan().lost()).isZero();
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 3)) {
            assertThat(node.state().operations(0)).isEqualTo(28);
            assertThat(content(node)).isEqualTo(expected);
        }
    }

    @Test
    void tornWalTailIsTruncatedAndNextStartupSucceeds() throws IOException {
        SimulatedFileStore files = directory(false, false);
        // As after a power cut, which the watermark need not survive.
        WalWatermark.delete(files, DIRECTORY);
        Path last = DIRECTORY.resolve(usedSegments(files).getLast());
        byte[] content = files.content(last);
        int end = content.length;
        while (content[end - 1] == 0) {
            end--;
        }
        for (int cut = end - 700; cut < end; cut += TestEffort.of(3, 1)) {
            SimulatedFileStore torn = files.copy();
            try (var file = torn.open(last)) {
                file.setSize(cut);
                file.sync();
            }
            long kept;
            try (TestNode node = new TestNode(torn, FsyncPolicy.ALWAYS, 2)) {
                kept = node.persistence().recovery().sequences().total();
                assertThat(kept).isBetween(40L, 60L);
            } catch (UnusableDataDirectoryException e) {
                // The removed part contains a record that a later mark shows to have been synced.
                continue;
            }
            try (TestNode node = new TestNode(torn, FsyncPolicy.ALWAYS, 3)) {
                assertThat(node.persistence().recovery().sequences().total()).isEqualTo(kept);
            }
        }
    }

    @Test
    void startupAfterACrashFailsIfTheLastAcknowledgedWriteIsCorrupt() throws IOException {
        SimulatedFileStore files = new SimulatedFileStore();
        TestNode node = new TestNode(files, FsyncPolicy.ALWAYS, 1);
        node.awaitSynced(node.set(0, "key", new byte[100]));
        Path segment = DIRECTORY.resolve(usedSegments(files).getFirst());
        long acknowledged = node.log().syncedFilePosition().offset();
        awaitTrue(() -> node.log().writtenFilePosition().offset() > acknowledged);
        files.killProcess();
        node.abandon();
        files.flip(segment, (acknowledged - 20) * 8);
        assertThatThrownBy(() -> new TestNode(files, FsyncPolicy.ALWAYS, 2))
                .isInstanceOf(UnusableDataDirectoryException.class)
                .hasMessageContaining("already durable");
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void startupFailsIfFsyncedRecordsAreMissingFromTheEndOfTheWal(boolean closed, boolean zeroed) throws IOException {
        SimulatedFileStore files = new SimulatedFileStore();
        TestNode node = new TestNode(files, FsyncPolicy.ALWAYS, 1);
        node.awaitSynced(node.set(0, "kept", new byte[100]));
        long boundary = node.log().syncedFilePosition().offset();
        node.awaitSynced(node.set(0, "lost", new byte[100]));
        if (closed) {
            node.close();
        } else {
            files.killProcess();
            node.abandon();
        }
        for (long cut : new long[] {boundary, boundary + 60}) {
            SimulatedFileStore damaged = files.copy();
            try (var file = damaged.open(DIRECTORY.resolve(usedSegments(files).getLast()))) {
                long size = file.size();
                file.setSize(cut);
                file.setSize(zeroed ? size : cut);
            }

            assertThatThrownBy(() -> new TestNode(damaged, FsyncPolicy.ALWAYS, 2))
                    .hasMessageContaining("already durable");
            repairAndStart(damaged, "cut at " + cut);
        }
    }

    private static List<String> usedSegments(SimulatedFileStore files) throws IOException {
        return names(files).stream()
                .filter(name -> name.endsWith(".segment"))
                .filter(name -> {
                    byte[] bytes = files.content(DIRECTORY.resolve(name));
                    return bytes.length > 1024 && bytes[1024] != 0;
                })
                .toList();
    }

    @Test
    void doctorReportsNoDamageForIntactDirectory() {
        for (boolean snapshots : new boolean[] {false, true}) {
            try {
                SimulatedFileStore files = directory(snapshots, true);
                IntegrityReport report = doctor(files).examine(DIRECTORY);
                assertThat(report.isDamaged()).as(report.describe()).isFalse();
                assertThat(report.describe()).contains("Nothing to repair");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Test
    void doctorReportsNumberOfOperationsThatRepairWouldLose() throws IOException {
        SimulatedFileStore files = directory(false, true);
        files.flip(DIRECTORY.resolve(usedSegments(files).getFirst()), 3000 * 8);
        IntegrityReport report = doctor(files).examine(DIRECTORY);
        assertThat(report.describe())
                .contains("checksum of the record does not match")
                .contains("already durable")
                .containsPattern("would lose [1-9]\\d* known operations? \\( shard 0: ");
    }
}
