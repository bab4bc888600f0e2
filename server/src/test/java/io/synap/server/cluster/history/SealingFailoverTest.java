package io.synap.server.cluster.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataNode;
import io.synap.server.data.stream.SmallSealedRooms;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a promoted server seals and merges what its predecessor has left, without a further append. */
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
    void promotedReplicaMergesTheSmallFilesThatAFullDiskHasLeft() throws IOException {
        try (var primary = TestServer.restarting(folder.resolve("one"));
                var replica = TestServer.restarting(folder.resolve("two"), "replication.follow=" + primary.address())) {
            replica.awaitCopyOf(primary);
            fillDisk(primary.node());
            try (RespClient client = new RespClient(primary.respPort())) {
                sealSmallFiles(primary.node(), client, 0, 4);
            }
            replica.awaitCopyOf(primary);
            assertThat(primary.node().history().merger().dueShards()).isZero();
            assertThat(replica.node().engine().historyFiles()).hasSize(4);

            assertThat(replica.redis("REPLICAOF", "NO", "ONE")).isEqualTo("OK");

            Eventually.until(() -> replica.node().engine().historyFiles().size() == 1);
            assertThat(replica.redis("XRANGE", "r", "-", "+")).isEqualTo(smallEvents(4));
        }
    }

    @Test
    @Tag("nightly")
    void allMembersStoreTheFilesThatSuccessiveLeadersMerge() throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            for (int events = 4; events <= 12; events += 4) {
                TestServer leader = cluster.member(cluster.leader());
                long mergesBefore = leader.node().history().merger().merges();
                try (RespClient client = new RespClient(leader.respPort())) {
                    assertThat(client.call("AUTH", ThreeVoterCluster.KEY)).isEqualTo("OK");
                    sealSmallFiles(leader.node(), client, events - 4, events);
                    Eventually.until(() -> leader.node().history().merger().merges() > mergesBefore);
                    assertThat(client.call("XRANGE", "r", "-", "+")).isEqualTo(smallEvents(events));
                }
                cluster.transferTo(cluster.followers().getFirst());
            }

            for (String member : ThreeVoterCluster.VOTERS) {
                DataNode node = cluster.node(member);
                Eventually.until(() -> {
                    var files = cluster.node(cluster.leader())
                            .engine()
                            .historyFiles()
                            .keySet();
                    return node.engine().historyFiles().keySet().equals(files)
                            && files.stream().allMatch(store(node)::isStored);
                });
            }
        }
    }

    private static void sealSmallFiles(DataNode node, RespClient client, int from, int to) throws IOException {
        for (int number = from; number < to; number++) {
            assertThat(client.call("XADD", "r", number + "-1", "v", "event " + number))
                    .isEqualTo(number + "-1");
            SmallSealedRooms.sealWhole(node, "r");
        }
    }

    private static List<?> smallEvents(int count) {
        return IntStream.range(0, count)
                .mapToObj(number -> List.of(number + "-1", List.of("v", "event " + number)))
                .toList();
    }

    @Test
    @Tag("nightly")
    void streamEventsLeftInMemoryByOldLeaderAreMovedToDiskOnAllMembers() throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            String first = cluster.leader();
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
