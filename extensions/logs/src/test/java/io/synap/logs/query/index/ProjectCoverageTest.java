package io.synap.logs.query.index;

import static io.synap.protocol.oplog.EpochSequenceNumbers.SKIPPED;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.room.RoomInfo;
import io.synap.client.room.RoomSettings;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ProjectCoverageTest {
    private static ProjectCoverage indexedUpTo(long next) {
        LogIndexCheckpoint indexed = LogIndexCheckpoint.emptyAt(0).withOffsets(0, next);
        return ProjectCoverage.NONE.with(
                new ProjectCoverage.Slice(new LogIndexPartition(Path.of("index"), 0, 0), indexed));
    }

    @Test
    void offsetsSkippedAfterCrashDoNotCountAsIndexLag() {
        RoomInfo room = new RoomInfo(
                "records",
                1,
                605,
                0,
                SKIPPED + 605,
                "1-0",
                0,
                605,
                Instant.EPOCH,
                Optional.empty(),
                RoomSettings.unchanged());

        assertThat(indexedUpTo(590).unindexedEventCount(room)).isEqualTo(15);
        assertThat(indexedUpTo(SKIPPED + 605).unindexedEventCount(room)).isZero();
        assertThat(ProjectCoverage.NONE.unindexedEventCount(room)).isEqualTo(605);
        assertThat(indexedUpTo(SKIPPED + 605).isCaughtUpWith(room)).isTrue();
        // The crash has removed events that are indexed.
        assertThat(indexedUpTo(610).isCaughtUpWith(room)).isFalse();
    }
}
