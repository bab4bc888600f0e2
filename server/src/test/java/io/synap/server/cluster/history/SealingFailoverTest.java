package io.synap.server.cluster.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a promoted server seals the events that its predecessor left unsealed, without a further append. */
@Timeout(120)
class SealingFailoverTest {
    private static final String LARGE = "x".repeat(200_000);

    @TempDir
    Path folder;

    private static DiskHistoryFileStore store(DataNode node) {
        return Objects.requireNonNull(node.history().store());
    }

    private static void fillDisk(DataNode node) {
        store(node).setOptions(new HistoryFileStoreOptions(1 << 20, Long.MAX_VALUE / 2));
        Eventually.until(() -> !store(node).hasDiskSpace());
    }

    @Test
    void promotedReplicaFinishesOffloadingStreamEventsToDisk() throws IOException {
        try (var primary = TestServer.restarting(folder.resolve("one"));
                var replica = TestServer.restarting(folder.resolve("two"), "replication.follow=" + primary.address())) {
            replica.awaitCopyOf(primary);
            fillDisk(primary.node());
            for (int i = 1; i <= 4; i++) {
                assertThat(primary.redis("XADD", "r", i + "-0", "v", LARGE)).isEqualTo(i + "-0");
            }
            assertThat(primary.redis("SCONFIGURE", "r", "MEMORYBYTES", "1")).isEqualTo("EXISTS");
            replica.awaitCopyOf(primary);
            assertThat(replica.node().engine().historyFiles()).isEmpty();

            assertThat(replica.redis("REPLICAOF", "NO", "ONE")).isEqualTo("OK");

            Eventually.until(() -> store(replica.node()).stats().files() > 0);
            assertThat(replica.redis("XRANGE", "r", "1", "1")).isEqualTo(List.of(List.of("1-0", List.of("v", LARGE))));
        }
    }

    @Test
    @Tag("nightly")
    void streamEventsLeftInMemoryByOldLeaderAreMovedToDiskOnAllMembers() throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            String first = cluster.leader();
            Eventually.until(() -> cluster.node(first).featureLevel().allows(FeatureLevel.HISTORY));
            ThreeVoterCluster.VOTERS.forEach(each -> fillDisk(cluster.node(each)));
            var _ = cluster.request(first, "PUT", "/streams/r", "{}").join();
            for (int i = 0; i < 4; i++) {
                var _ = cluster.request(first, "POST", "/streams/r/events", "{'data':'" + LARGE + "'}")
                        .join();
            }
            assertThat(cluster.request(first, "PUT", "/streams/r", "{'retention':{'memory_bytes':1}}")
                            .join()
                            .body())
                    .contains("\"sealed_bytes\":0");

            cluster.transferTo(cluster.followers().getFirst());
            ThreeVoterCluster.VOTERS.forEach(
                    each -> store(cluster.node(each)).setOptions(HistoryFileStoreOptions.defaults()));

            for (String member : ThreeVoterCluster.VOTERS) {
                Eventually.until(() -> store(cluster.node(member)).stats().files() > 0);
            }
        }
    }
}
