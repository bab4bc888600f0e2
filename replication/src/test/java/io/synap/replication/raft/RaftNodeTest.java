package io.synap.replication.raft;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.TestNode;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.log.WalOptions;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RaftNodeTest {
    @Test
    void bootstrapRejectsDirectoryWithStandaloneData() throws IOException {
        try (TestNode node = new TestNode(new SimulatedFileStore(), FsyncPolicy.OS, 1);
                ReplicatedLog log = new ReplicatedLog(node.log(), WalOptions.empty(), ShardSequenceVector.ZERO, 0)) {
            node.set(1, "key", new byte[1]);
            assertThatThrownBy(() -> start(1, node, log)).hasMessageContaining("has data from before the cluster");
        }
    }

    @Test
    void portInUseErrorNamesAddressAndSetting(@TempDir Path folder) throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                TestNode node = new TestNode(folder, new DiskFileStore(), TestNode.options(FsyncPolicy.OS), 1);
                ReplicatedLog log = new ReplicatedLog(node.log(), WalOptions.empty(), ShardSequenceVector.ZERO, 0)) {
            assertThatThrownBy(() -> start(taken.getLocalPort(), node, log))
                    .hasMessageContainingAll("127.0.0.1:" + taken.getLocalPort(), "in use", "cluster.nodes");
        }
    }

    /** Ratis hands the leadership to a member with a higher priority by itself, while the lease of the leader still lasts. */
    @Test
    void allMembersHaveTheSameLeaderElectionPriority() {
        List<ClusterMember> members =
                List.of(new ClusterMember("a", "127.0.0.1:1"), new ClusterMember("b", "127.0.0.1:2"));

        assertThat(RaftGroupClient.toRaftPeers(members))
                .extracting(RaftPeer::getPriority)
                .containsExactly(0, 0);
    }

    @Test
    void raftLogIsPreallocatedInStepsThatLeaveItsEntriesIntact(@TempDir Path folder) throws Exception {
        List<ClusterMember> alone = InProcessRaftMember.threeOnFreePorts().subList(0, 1);
        try (InProcessRaftMember member = new InProcessRaftMember(alone, "a", folder)) {
            awaitTrue(() -> member.term > 0);
            Path segment = Objects.requireNonNull(member.entries).resolve(RaftLogSegment.OPEN_PREFIX + 0);
            long firstStep = RaftSegmentPreallocator.FILL_BYTES + RaftSegmentPreallocator.STEP_BYTES;
            assertThat(segment).hasSize(firstStep);

            // All members ignore these entries, which no leader has executed.
            byte[] entry = new byte[RaftSegmentPreallocator.STEP_BYTES / 4];
            Arrays.fill(entry, (byte) 1);
            RaftLog raftLog = divisionOf(member).getRaftLog();
            // Each entry is flushed alone, because Ratis extends the file by the size of all buffered entries.
            for (int i = 1; i <= 5; i++) {
                long index = i;
                member.consensus.propose(entry);
                awaitTrue(() -> raftLog.getFlushIndex() == index);
            }
            assertThat(segment.toFile().length())
                    .isBetween((long) RatisProperties.SEGMENT_BYTES_MAX - RaftSegmentPreallocator.FILL_BYTES, (long)
                            RatisProperties.SEGMENT_BYTES_MAX);

            List<byte[]> stored = new ArrayList<>();
            RaftLogSegment.forEachEntry(
                    segment,
                    each -> stored.add(
                            each.getStateMachineLogEntry().getLogData().toByteArray()));
            assertThat(stored).filteredOn(each -> Arrays.equals(each, entry)).hasSize(5);
        }
    }

    /** Otherwise the close deadlocks if the eviction thread waits for that lock. */
    @Test
    void closeDoesNotDeadlockWithTheThreadThatEvictsTheRaftLogCache(@TempDir Path folder) throws Exception {
        List<ClusterMember> alone = InProcessRaftMember.threeOnFreePorts().subList(0, 1);
        try (InProcessRaftMember member = new InProcessRaftMember(alone, "a", folder)) {
            awaitTrue(() -> member.term > 0);
            RaftServer.Division division = divisionOf(member);
            Thread eviction = Thread.getAllStackTraces().keySet().stream()
                    .filter(each -> each.getName().startsWith(division.getMemberId() + "-cacheEviction"))
                    .findAny()
                    .orElseThrow();
            FutureTask<Boolean> close = new FutureTask<>(() -> {
                member.consensus.close();
                return true;
            });

            try (var _ = ((RaftLogBase) division.getRaftLog()).readLock()) {
                Thread.ofPlatform().start(close);
                assertThat(eviction.join(Duration.ofSeconds(10))).isTrue();
            } finally {
                close.get();
            }
        }
    }

    private static RaftServer.Division divisionOf(InProcessRaftMember member) throws ReflectiveOperationException {
        Field stateMachine = RaftNode.class.getDeclaredField("stateMachine");
        stateMachine.setAccessible(true);
        return ((RaftStateMachine) stateMachine.get(member.consensus)).division();
    }

    private static void start(int port, TestNode node, ReplicatedLog log) throws IOException {
        RaftNode.start(
                        new RaftGroupClient(List.of(new ClusterMember("a", "127.0.0.1:" + port)), null),
                        "a",
                        "127.0.0.1",
                        false,
                        new VoterPromotion(new SimulatedFileStore(), Path.of("data"), false, 0),
                        node.persistence().replicationStorage(1),
                        log,
                        record -> {},
                        new NoOpRoleListener(),
                        appliedIndex -> SimulatedMember.memberStatus(appliedIndex, log))
                .close();
    }
}
