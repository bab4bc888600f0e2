package io.synap.replication.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.TestNode;
import io.synap.replication.files.DiskFiles;
import io.synap.replication.files.SimulatedFiles;
import io.synap.replication.history.SequenceVector;
import io.synap.replication.log.AgreedLog;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.LogOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.protocol.RaftPeer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ConsensusTest {
    @Test
    void noClusterIsFoundedOnOtherData() throws IOException {
        try (TestNode node = new TestNode(new SimulatedFiles(), FsyncPolicy.OS, 1);
                AgreedLog log = new AgreedLog(node.log(), LogOptions.empty(), SequenceVector.ZERO, 0)) {
            node.set(1, "key", new byte[1]);
            assertThatThrownBy(() -> start(1, node, log)).hasMessageContaining("has data from before the cluster");
        }
    }

    @Test
    void aPortThatIsInUseIsReported(@TempDir Path folder) throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                TestNode node = new TestNode(folder, new DiskFiles(), TestNode.options(FsyncPolicy.OS), 1);
                AgreedLog log = new AgreedLog(node.log(), LogOptions.empty(), SequenceVector.ZERO, 0)) {
            assertThatThrownBy(() -> start(taken.getLocalPort(), node, log))
                    .hasMessageContainingAll("127.0.0.1:" + taken.getLocalPort(), "in use", "cluster.nodes");
        }
    }

    /** Ratis hands the leadership to a member with a higher priority by itself, while the lease of the leader still lasts. */
    @Test
    void allMembersHaveTheSamePriority() {
        List<Member> members = List.of(new Member("a", "127.0.0.1:1"), new Member("b", "127.0.0.1:2"));

        assertThat(Group.peers(members)).extracting(RaftPeer::getPriority).containsExactly(0, 0);
    }

    private static void start(int port, TestNode node, AgreedLog log) throws IOException {
        Consensus.start(
                        new Group(List.of(new Member("a", "127.0.0.1:" + port)), null),
                        "a",
                        "127.0.0.1",
                        false,
                        new Seat(new SimulatedFiles(), Path.of("data"), false, 0),
                        node.persistence().source(1),
                        log,
                        record -> {},
                        new SilentOffice(),
                        place -> SimulatedMember.standing(place, log))
                .close();
    }
}
