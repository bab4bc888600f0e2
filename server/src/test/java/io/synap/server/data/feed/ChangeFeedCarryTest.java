package io.synap.server.data.feed;

import static io.synap.protocol.oplog.EpochSequenceNumbers.SKIPPED;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.files.DiskFileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.server.cluster.replica.ShardSequenceJump;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The change feed while a shard passes 2^32 operations. */
@Timeout(60)
final class ChangeFeedCarryTest {
    @Test
    void cursorsAndLagStayCorrectWhenTheSequenceExceeds32Bits(@TempDir Path folder) throws IOException {
        ChangeFeedLimits limits = new ChangeFeedLimits(10, 2, 4 << 10);
        try (ChangeFeedFixture node = new ChangeFeedFixture(folder, new DiskFileStore(), FsyncPolicy.OS, limits)) {
            ShardSequenceJump.to(SKIPPED - 900, "hot", node.node, node.kept.log());
            ChangeFeedPosition start = node.feed.latestPosition();
            var _ = node.feed.subscribe(start, ChangeFeedFixture.EVERYTHING, new ChangeFeedTest.Taker());
            for (int i = 0; i < 1_000; i++) {
                node.set("hot", "v" + i);
            }

            assertThat(node.readAll(start, ChangeFeedFixture.EVERYTHING)).hasSize(1_000);
            assertThat(node.feed.lagOperations()).isBetween(500L, 1_000L);
        }
    }
}
