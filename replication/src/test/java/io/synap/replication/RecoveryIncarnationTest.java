package io.synap.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.oplog.OperationType;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.files.FeatureLevelFile;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.snapshot.StorageManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A backup is taken, the original crashes and writes on, and the backup is restored. */
final class RecoveryIncarnationTest {
    private static final Path BACKUP = Path.of("/backup");
    private static final Path RESTORED = Path.of("/restored");
    private static final int SHARD = 3;

    private final SimulatedFileStore files = new SimulatedFileStore();
    private Instant now = Instant.parse("2027-01-04T10:00:00Z");
    private long backedUpVersion;
    private long lostVersion;

    @BeforeEach
    void backUpAndWriteOn() throws IOException {
        try (TestNode original = start(TestNode.DIRECTORY, FsyncPolicy.EVERYSEC)) {
            backedUpVersion = write(original);
        }
        BackupCreator.create(TestNode.DIRECTORY, files, BACKUP);
        crash(start(TestNode.DIRECTORY, FsyncPolicy.EVERYSEC));
        try (TestNode original = start(TestNode.DIRECTORY, FsyncPolicy.EVERYSEC)) {
            lostVersion = write(original);
        }
    }

    /** Each step takes two seconds. */
    private Clock tick() {
        now = now.plusSeconds(2);
        return Clock.fixed(now, ZoneOffset.UTC);
    }

    private TestNode start(Path directory, FsyncPolicy policy) throws IOException {
        return new TestNode(directory, files, TestNode.options(policy), tick(), now.getEpochSecond());
    }

    private void restore(Path directory) throws IOException {
        BackupRestorer.restore(BACKUP, directory, files, tick(), new Random(now.getEpochSecond()));
    }

    private static long write(TestNode node) {
        node.awaitSynced(node.set(SHARD, "lock", new byte[1]));
        return node.state().sequence(SHARD);
    }

    private void crash(TestNode node) {
        files.killProcess();
        node.abandon();
    }

    @Test
    void crashWithoutARecoveryKeepsSmallNumbersAndTheFeatureLevel() throws IOException {
        assertThat(lostVersion).isEqualTo(EpochSequenceNumbers.SKIPPED + 2);
        assertThat(FeatureLevelFile.readIfPresent(files, TestNode.DIRECTORY)).isZero();
    }

    @Test
    void secondRestoreExceedsTheFirstOneAndItsCrashes() throws IOException {
        restore(RESTORED);
        long version = lostVersion;
        for (int crashes = 0; crashes < 3; crashes++) {
            TestNode first = start(RESTORED, FsyncPolicy.EVERYSEC);
            assertThat(write(first)).isGreaterThan(version + 1_000_000);
            version = write(first);
            crash(first);
        }
        restore(Path.of("/again"));

        try (TestNode second = start(Path.of("/again"), FsyncPolicy.EVERYSEC)) {
            assertThat(write(second)).isGreaterThan(version + 1_000_000);
        }
        assertThat(FeatureLevelFile.readIfPresent(files, RESTORED)).isEqualTo(OperationType.FEATURE_LEVEL_MIN);
    }

    @ParameterizedTest
    @EnumSource(FsyncPolicy.class)
    void crashBeforeTheIncarnationIsLoggedDoesNotUndoTheRecovery(FsyncPolicy policy) throws IOException {
        restore(RESTORED);
        files.failSyncs(path -> {
            boolean isLevel = path.toString().contains(FeatureLevelFile.NAME);
            if (isLevel) {
                files.killProcess();
            }
            return isLevel;
        });
        assertThatThrownBy(() -> start(RESTORED, policy)).isInstanceOf(IOException.class);
        files.failSyncs(_ -> false);

        try (TestNode restored = start(RESTORED, policy)) {
            assertThat(IntStream.range(0, HashSlots.SHARDS).mapToLong(restored.state()::sequence))
                    .allMatch(sequence -> sequence > lostVersion + 1000 * EpochSequenceNumbers.SKIPPED);
        }
    }

    @Test
    void powerCutAtAnyStepOfTheFirstStartDoesNotUndoTheRecovery() throws IOException {
        boolean isCut = true;
        for (int steps = 1; isCut; steps++) {
            Path directory = Path.of("/restored" + steps);
            restore(directory);
            files.cutPowerAfter(steps);
            try {
                start(directory, FsyncPolicy.ALWAYS).close();
            } catch (IOException e) {
                assertThat(files.hasPower()).as("%s", e).isFalse();
            }
            isCut = !files.hasPower();
            files.restorePower(new Random(steps));

            try (TestNode restored = start(directory, FsyncPolicy.ALWAYS)) {
                assertThat(IntStream.range(0, HashSlots.SHARDS).mapToLong(restored.state()::sequence))
                        .as("after %d steps", steps)
                        .allMatch(Incarnations::isRecovered);
            }
        }
    }

    @Test
    void manifestKnowsWhichVersionsWereLost() throws IOException {
        restore(RESTORED);
        try (TestNode restored = start(RESTORED, FsyncPolicy.EVERYSEC)) {
            long version = write(restored);
            StorageManifest manifest = restored.persistence().manifest().manifest();

            assertThat(manifest.isLostSequence(SHARD, backedUpVersion, version)).isFalse();
            assertThat(manifest.isLostSequence(SHARD, lostVersion, version)).isTrue();
            assertThat(manifest.isLostSequence(SHARD, version, version)).isFalse();
        }
    }
}
