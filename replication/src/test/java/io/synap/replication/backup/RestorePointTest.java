package io.synap.replication.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.oplog.Incarnations;
import io.synap.replication.AwaitConditions;
import io.synap.replication.FakeStateMachine;
import io.synap.replication.SeededTestRunner;
import io.synap.replication.TestNode;
import io.synap.replication.clock.ClusterTime;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import io.synap.replication.files.ForwardingFileStore;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.undo.UndoOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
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
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Restores a node until a time. Each operation of a {@link TestNode} takes one millisecond. */
final class RestorePointTest {
    private static final long START = Instant.parse("2027-01-04T10:00:00Z").toEpochMilli();
    private static final Path BACKUP = Path.of("/backup");
    private static final Path RESTORED = Path.of("/restored");
    private static final byte[] VALUE = new byte[200];

    /** The state after a record. */
    private record Step(long time, ShardSequenceVector sequences, List<String> content) {}

    private SimulatedFileStore files = new SimulatedFileStore();
    private Clock clock = Clock.fixed(Instant.ofEpochMilli(START), ZoneOffset.ofHours(1));

    private TestNode start(Path directory) throws IOException {
        UndoOptions undo = new UndoOptions(Duration.ofDays(1).toMillis(), 1L << 30, 0);
        TestNode node = new TestNode(
                directory, files, TestNode.options(FsyncPolicy.EVERYSEC).withUndo(undo), clock, clock.millis());
        node.passTime(clock.millis() - 1_000_000);
        return node;
    }

    private void pass(Duration time) {
        clock = Clock.offset(clock, time);
    }

    private BackupReport restore(Path source, long untilMillis, Path target) throws IOException {
        RestorePoint point = RestorePointFinder.find(files, List.of(source), untilMillis, clock)
                .getFirst();
        return new RestorePointCopier(files, point, target, clock, new Random(untilMillis))
                .restore(new FakeStateMachine(), /* allowsIncomplete= */ false);
    }

    /** The keys of the shards that the tests write to. */
    private static List<String> content(TestNode node) {
        return IntStream.range(0, 4)
                .mapToObj(shard -> node.state().content(shard).replaceFirst("^[^{]*", ""))
                .toList();
    }

    private static ShardSequenceVector sequences(TestNode node) {
        return ShardSequenceVector.of(node.state()::sequence);
    }

    private static long write(TestNode node, String key) {
        assertThat(node.awaitSynced(node.set(0, key, VALUE))).isTrue();
        return node.state().time(0);
    }

    @Test
    void everyTimeGivesThePrefixBeforeTheFirstLaterRecord() {
        SeededTestRunner.run(3, seed -> {
            try {
                files = new SimulatedFileStore();
                restoreRandomTimes(new Random(seed));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private void restoreRandomTimes(Random random) throws IOException {
        try (TestNode node = start(TestNode.DIRECTORY)) {
            List<Step> steps = writeRandomly(node, random);
            pass(Duration.ofMinutes(1));
            for (int i = 0; i < 8; i++) {
                long until = steps.get(20 + random.nextInt(steps.size() - 20)).time();
                Step expected = steps.stream()
                        .takeWhile(step -> step.time() <= until)
                        .toList()
                        .getLast();
                Path target = Path.of("/restored" + i);

                assertThat(restore(TestNode.DIRECTORY, until, target).sequences())
                        .isEqualTo(expected.sequences());

                assertThat(new DataDirectoryDoctor(files, clock, random)
                                .examine(target)
                                .isRepairable())
                        .isFalse();
                try (TestNode restored = start(target)) {
                    assertThat(content(restored)).isEqualTo(expected.content());
                    assertThat(restored.persistence().history().id())
                            .isNotEqualTo(node.persistence().history().id());
                }
            }
        }
    }

    /** The times of the shards are out of order, as those of different event loops are. */
    private static List<Step> writeRandomly(TestNode node, Random random) {
        List<Step> steps = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            int shard = random.nextInt(3);
            long lag = random.nextInt(4);
            boolean lags = node.state().time(shard) + lag < node.state().time(3) && random.nextBoolean();
            node.passTime(lags ? -lag : 0);
            long position = lags ? node.set(shard, "k" + i % 7, VALUE) : node.setBoth(shard, 3, "k" + i % 7, VALUE);
            node.passTime(lags ? lag : 0);
            steps.add(new Step(node.state().time(shard), sequences(node), content(node)));
            if (i % 50 == 49) {
                assertThat(node.awaitSynced(position)).isTrue();
                var _ = node.persistence().snapshots().requestSnapshot().join();
            }
        }
        return steps;
    }

    @Test
    void snapshotWithAPartOfARecordAfterTheCutIsNoBase() throws IOException {
        try (TestNode node = start(TestNode.DIRECTORY)) {
            var _ = write(node, "before");
            ShardSequenceVector before = sequences(node);
            CompletableFuture<SnapshotInfo> snapshot;
            Object lock = node.state().lock(3);
            synchronized (lock) {
                snapshot = node.persistence().snapshots().requestSnapshot();
                AwaitConditions.awaitTrue(() -> isAwaited(lock));
                node.passTime(100);
                var _ = write(node, "later");
                node.passTime(-90);
                var _ = node.setBoth(1, 3, "transaction", VALUE);
            }
            assertThat(snapshot.join().sequences().get(1)).isZero();
            assertThat(snapshot.join().sequences().get(3)).isOne();
            pass(Duration.ofMinutes(1));

            BackupReport report = restore(TestNode.DIRECTORY, START + 50, RESTORED);

            assertThat(report.content().base()).isEmpty();
            assertThat(report.sequences()).isEqualTo(before);
        }
        var _ = BackupCreator.create(TestNode.DIRECTORY, files, BACKUP);
        assertThatThrownBy(() -> restore(BACKUP, START + 50, Path.of("/other")))
                .hasMessageContaining("choose a later time");
    }

    private static boolean isAwaited(Object lock) {
        return Arrays.stream(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false))
                .anyMatch(thread -> thread.getLockInfo() != null
                        && thread.getLockInfo().getIdentityHashCode() == System.identityHashCode(lock));
    }

    @Test
    void resultHasNoByteOfALaterRecord() throws IOException {
        try (TestNode node = start(TestNode.DIRECTORY)) {
            long until = write(node, "earlier-key");
            var _ = write(node, "later-key");

            var _ = restore(TestNode.DIRECTORY, until, RESTORED);
        }

        StringBuilder stored = new StringBuilder();
        for (String name : files.list(RESTORED)) {
            stored.append(new String(files.content(RESTORED.resolve(name)), StandardCharsets.ISO_8859_1));
        }
        assertThat(stored.toString()).contains("earlier-key").doesNotContain("later-key");
    }

    @Test
    void windowOfAServerEndsNowAndThatOfABackupWithItsLastRecord() throws IOException {
        long middle;
        try (TestNode node = start(TestNode.DIRECTORY)) {
            node.passTime(999);
            var _ = write(node, "in the snapshot");
            var _ = node.persistence().snapshots().requestSnapshot().join();
            middle = write(node, "middle");
            node.passTime(998);
            var _ = write(node, "last");
        }
        var _ = BackupCreator.create(TestNode.DIRECTORY, files, BACKUP);
        pass(Duration.ofMinutes(1));

        assertThat(restore(BACKUP, middle, RESTORED).sequences().total()).isEqualTo(2);
        assertThat(restore(TestNode.DIRECTORY, START + 5000, Path.of("/idle")).describe())
                .contains("3 operations")
                .endsWith("verified");
        for (long outside : List.of(START + 999, START + 2001)) {
            assertThatThrownBy(() -> restore(BACKUP, outside, Path.of("/refused")))
                    .hasMessageContaining("is outside the window of /backup, which is from"
                            + " 2027-01-04T11:00:01.000+01:00 to 2027-01-04T11:00:02.000+01:00");
        }
        assertThatThrownBy(() -> restore(TestNode.DIRECTORY, START + 61_000, Path.of("/refused")))
                .hasMessageEndingWith("to 2027-01-04T11:01:00.000+01:00");
    }

    @Test
    void timeBeforeAStepOfTheClockMeansTheSameInTheSourceAndInItsResult() throws IOException {
        long until;
        try (TestNode node = start(TestNode.DIRECTORY)) {
            var _ = write(node, "first");
            until = write(node, "second");
            var _ = write(node, "dropped");
        }
        new PersistedClock("", 0, 60_000).write(files, TestNode.DIRECTORY);
        String offsets = "synap-clock-offsets 1\n0 0\n" + (START + 1000) + " 60000\n";
        ChecksummedTextFile.write(files, TestNode.DIRECTORY.resolve("undo"), "CLOCK_OFFSETS", offsets);
        pass(Duration.ofMinutes(2));

        assertThat(restore(TestNode.DIRECTORY, until, RESTORED).sequences().total())
                .isEqualTo(2);
        assertThat(restore(RESTORED, until, Path.of("/again")).sequences().total())
                .isEqualTo(2);
    }

    @Test
    void damageCountsOnlyBeforeTheTime() throws IOException {
        long early;
        long late = 0;
        try (TestNode node = start(TestNode.DIRECTORY)) {
            early = write(node, "early");
            for (int i = 0; i < 20; i++) {
                late = write(node, "late");
            }
        }
        files.flip(WalSegmentNames.path(TestNode.DIRECTORY, 1), 8 * 4000);
        pass(Duration.ofMinutes(1));

        assertThat(restore(TestNode.DIRECTORY, early, RESTORED).sequences().total())
                .isOne();
        long until = late;
        assertThatThrownBy(() -> restore(TestNode.DIRECTORY, until, Path.of("/refused")))
                .hasMessageContaining("is damaged before that time");
    }

    @Test
    void numbersExceedThoseOfALaterCrashAndOfARecoveryWithAClockThatWasAhead() throws IOException {
        TestNode crashing = start(TestNode.DIRECTORY);
        long until = write(crashing, "kept");
        var _ = write(crashing, "dropped");
        files.killProcess();
        crashing.abandon();
        pass(Duration.ofHours(2));
        long used;
        try (TestNode node = start(TestNode.DIRECTORY)) {
            var _ = node.persistence().fork(ReplicationHistory.Cause.PROMOTION);
            var _ = write(node, "dropped");
            used = node.state().sequence(0);
        }
        pass(Duration.ofHours(-1));

        var _ = restore(TestNode.DIRECTORY, until, RESTORED);

        try (TestNode restored = start(RESTORED)) {
            assertThat(content(restored).getFirst()).contains("kept").doesNotContain("dropped");
            assertThat(Incarnations.isRecovered(used)).isTrue();
            assertThat(restored.state().sequence(0)).isGreaterThan(used + 1_000_000);
        }
    }

    @Test
    void restoreThatFillsItsDiskLeavesNoDataAndCanBeRepeated() throws IOException {
        long until;
        try (TestNode node = start(TestNode.DIRECTORY)) {
            var _ = node.persistence().snapshots().requestSnapshot().join();
            until = write(node, "kept");
        }
        pass(Duration.ofMinutes(1));
        files.fillUpFor(path -> path.startsWith(RESTORED) && path.toString().endsWith(".segment"));

        assertThatThrownBy(() -> restore(TestNode.DIRECTORY, until, RESTORED)).hasMessageContaining("No space");

        assertThat(files.list(RESTORED)).contains("UNFINISHED").isSubsetOf("UNFINISHED", "LOCK");
        files.fillUpFor(_ -> false);
        assertThat(restore(TestNode.DIRECTORY, until, RESTORED).isComplete()).isTrue();
    }

    @Test
    void backupsConvertATimeBeforeAStepOfTheClockAsTheirSourceDoes() throws IOException {
        Path exported = Path.of("/exported");
        long until;
        try (TestNode node = start(TestNode.DIRECTORY)) {
            var _ = write(node, "first");
            until = write(node, "second");
            var _ = write(node, "dropped");
            node.persistence().undo().maintain(new ClusterTime(START + 1000, -60_000, -60_000));
            new PersistedClock("", 0, -60_000).write(files, TestNode.DIRECTORY);
            try (BackupExport export = BackupExport.open(node.persistence());
                    BackupReceiver receiver = new BackupReceiver(files, exported)) {
                for (long number = 0; export.read(number).isPresent(); number++) {
                    receiver.write(export.read(number).orElseThrow());
                }
                assertThat(receiver.finish().isComplete()).isTrue();
            }
        }
        var _ = BackupCreator.create(TestNode.DIRECTORY, files, BACKUP);
        pass(Duration.ofMinutes(2));

        assertThat(restore(BACKUP, until, RESTORED).sequences().total()).isEqualTo(2);
        assertThat(restore(exported, until, Path.of("/other")).sequences().total())
                .isEqualTo(2);
    }

    @Test
    void restoreSurvivesThatTheServerDeletesItsFiles() throws IOException {
        try (TestNode node = start(TestNode.DIRECTORY)) {
            long until = 0;
            for (int i = 0; i < 5; i++) {
                until = i == 1 ? write(node, "kept") : until;
                var _ = write(node, "other");
                node.log().requestSegmentRoll();
                var _ = node.persistence().snapshots().requestSnapshot().join();
            }
            pass(Duration.ofMinutes(1));
            List<RestorePoint> points = RestorePointFinder.find(files, List.of(TestNode.DIRECTORY), until, clock);

            node.persistence().undo().clear();

            BackupReport report = new RestorePointCopier(files, points.getFirst(), RESTORED, clock, new Random(1))
                    .restore(new FakeStateMachine(), /* allowsIncomplete= */ false);
            RestorePoint.release(points);
            assertThat(report.content().base()).isPresent();
            assertThat(report.sequences().total()).isEqualTo(2);
        }
    }

    @Test
    void olderBaseReplacesADamagedSnapshot() throws IOException {
        long until;
        Path snapshot;
        try (TestNode node = start(TestNode.DIRECTORY)) {
            var _ = write(node, "in the snapshot");
            snapshot = node.persistence().snapshots().requestSnapshot().join().path(TestNode.DIRECTORY);
            until = write(node, "kept");
        }
        files.flip(snapshot, 8L * new String(files.content(snapshot), StandardCharsets.ISO_8859_1).indexOf("in the"));
        pass(Duration.ofMinutes(1));

        BackupReport report = restore(TestNode.DIRECTORY, until, RESTORED);

        assertThat(report.describe()).contains("2 operations").endsWith("verified");
        assertThat(report.warnings()).singleElement().asString().startsWith(snapshot + " is damaged");
    }

    @Test
    void timeThatPassesDuringTheScanIsStillInTheFuture() throws IOException {
        start(TestNode.DIRECTORY).close();
        AtomicLong nowMillis = new AtomicLong(START);
        Clock moving = ((InstantSource) () -> Instant.ofEpochMilli(nowMillis.get())).withZone(ZoneOffset.UTC);
        FileStore slow = new ForwardingFileStore(files) {
            @Override
            public FileHandle openForReading(Path file) throws IOException {
                nowMillis.addAndGet(1000);
                return super.openForReading(file);
            }
        };

        assertThatThrownBy(() -> RestorePointFinder.find(slow, List.of(TestNode.DIRECTORY), START + 500, moving))
                .hasMessageContaining("is outside the window");
    }
}
