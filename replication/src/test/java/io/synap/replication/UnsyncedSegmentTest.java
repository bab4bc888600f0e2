package io.synap.replication;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static io.synap.replication.TestNode.DIRECTORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.backup.BackupCreator;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.doctor.IntegrityReport;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.segment.WalSegmentNames;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A segment starts exactly where a snapshot ends, and the log has not been synced since. */
final class UnsyncedSegmentTest {
    private static final int POWER_CUTS = 40;

    private final Random random = new Random(1);

    @Test
    void serverRecoversFromPowerLossRightAfterStartingANewWalSegment() throws IOException {
        for (int cut = 0; cut < POWER_CUTS; cut++) {
            SimulatedFileStore files = new SimulatedFileStore();
            TestNode node = stepped(files);
            // With this size, the next mark lies in two sectors.
            node.set(3, "a", new byte[369]);
            snapshot(node);
            node.set(4, "b", new byte[7_000]);
            node.log().step();
            assertThat(node.log().writtenFilePosition().segment()).isEqualTo(2);

            assertSurvivesPowerCut(node, files);
        }
    }

    @Test
    void oldWalSegmentIsNotDeletedUntilItsSuccessorIsFsynced() throws IOException {
        for (int cut = 0; cut < POWER_CUTS; cut++) {
            SimulatedFileStore files = new SimulatedFileStore();
            TestNode node = stepped(files);
            node.set(3, "a", new byte[1]);
            snapshot(node);
            node.log().requestSegmentRoll();
            node.log().step();
            snapshot(node);

            assertSurvivesPowerCut(node, files);
        }
    }

    @Test
    void corruptWalSegmentAlreadyCoveredBySnapshotDoesNotPreventStartup() throws IOException {
        SimulatedFileStore files = new SimulatedFileStore();
        TestNode node = stepped(files);
        node.set(3, "a", new byte[1_000]);
        node.log().step();
        long withinTheValue = node.log().writtenFilePosition().offset() - 500;
        node.log().requestSegmentRoll();
        node.log().step();
        snapshot(node);
        files.killProcess();
        node.abandon();
        files.flip(WalSegmentNames.path(DIRECTORY, 1), 8 * withinTheValue);

        try (TestNode after = stepped(files)) {
            assertThat(after.state().operations(3)).isOne();
        }
    }

    @Test
    void onlineBackupRightAfterWalRolloverContainsWritesOfPreviousSegment() throws IOException {
        SimulatedFileStore files = new SimulatedFileStore();
        Path backup = Path.of("/backup");
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            node.awaitSynced(node.set(3, "a", new byte[1]));
            node.log().requestSegmentRoll();
            awaitTrue(() -> node.log().writtenFilePosition().segment() == 2);
            BackupCreator.create(node.persistence(), files, backup);
        }
        try (TestNode copy = new TestNode(backup, files, TestNode.options(FsyncPolicy.OS), 2)) {
            assertThat(copy.state().operations(3)).isOne();
        }
    }

    private TestNode stepped(SimulatedFileStore files) throws IOException {
        PersistenceOptions usual = TestNode.options(FsyncPolicy.EVERYSEC);
        PersistenceOptions options = new PersistenceOptions(usual.log().inSteps(), usual.snapshots(), 1);
        return new TestNode(DIRECTORY, files, options, random.nextLong());
    }

    private static void snapshot(TestNode node) {
        var taken = node.persistence().snapshots().requestSnapshot();
        node.persistence().snapshots().step();
        assertThat(taken).isCompleted();
    }

    private void assertSurvivesPowerCut(TestNode node, SimulatedFileStore files) throws IOException {
        files.cutPower();
        node.abandon();
        files.restorePower(random);
        try (TestNode after = stepped(files)) {
            assertThat(after.state().operations(3)).isOne();
        }
        IntegrityReport report = new DataDirectoryDoctor(files, Clock.systemUTC(), random).examine(DIRECTORY);
        assertThat(report.isDamaged()).as(report.describe()).isFalse();
    }
}
