package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.TestNode;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalRetentionHolds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the purge index of a Raft log with 150,000 entries. */
final class RaftLogRetentionTest {
    private static final long LAST = 150_000;
    private static final List<RaftPeer> MEMBERS = List.of(
            RaftPeer.newBuilder().setId("a").build(),
            RaftPeer.newBuilder().setId("b").build());

    private final Path folder;

    RaftLogRetentionTest(@TempDir Path folder) throws IOException {
        this.folder = folder;
        Path segments = Files.createDirectories(folder.resolve("group/current"));
        for (long end = 10_000; end <= LAST; end += 10_000) {
            Files.createFile(segments.resolve("log_" + (end - 9_999) + "-" + end));
        }
    }

    private long purgeIndex(boolean servedFullSync, long... commits) {
        return RaftLogRetention.purgeIndex(
                (bytes, entries) -> RaftLogSegment.lastPurgeableIndex(folder, bytes, entries),
                MEMBERS,
                IntStream.range(0, commits.length)
                        .mapToObj(i -> ProtoUtils.toCommitInfoProto(MEMBERS.get(i), commits[i]))
                        .toList(),
                servedFullSync);
    }

    @Test
    void onlyLastSegmentIsRetainedWhenNoMemberLags() {
        assertThat(purgeIndex(false, LAST, LAST)).isEqualTo(140_000);
    }

    @Test
    void entriesForLaggingMemberAreRetainedUpToLimit() {
        assertThat(purgeIndex(false, LAST, 80_000)).isEqualTo(79_999);
        assertThat(purgeIndex(false, LAST, 5)).isEqualTo(50_000);
    }

    @Test
    void logPurgeTreatsAMemberWithAnUnknownCommitIndexAsLagging() {
        assertThat(purgeIndex(false, LAST)).isEqualTo(50_000);
    }

    @Test
    void raftLogIsRetainedForAGracePeriodAfterServingFullSyncToAJoiningMember() throws IOException {
        try (TestNode leader = new TestNode(new SimulatedFileStore(), FsyncPolicy.OS, 1)) {
            WalRetentionHolds holds = leader.log().retentionHolds();
            assertThat(holds.wasHeldWithin(RaftLogRetention.FULL_SYNC_GRACE)).isFalse();
            holds.hold("joiner", 1);
            holds.release("joiner");

            assertThat(purgeIndex(holds.wasHeldWithin(RaftLogRetention.FULL_SYNC_GRACE), LAST, LAST))
                    .isEqualTo(50_000);
            assertThat(holds.wasHeldWithin(Duration.ZERO)).isFalse();
        }
    }
}
