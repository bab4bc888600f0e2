package io.synap.replication.raft;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static io.synap.replication.raft.ScriptedFollower.LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two real followers without an election timeout. The test sets their clocks and plays the leader, whose port refuses connections. */
@Tag("ci")
@Timeout(120)
final class EarlyElectionTest {
    private static final TermIndex FIRST = TermIndex.valueOf(1, 0);
    private static final byte[] ENTRY = {1};
    private static final int ROUNDS = 5;

    private ScriptedFollower first;
    private ScriptedFollower last;

    @BeforeEach
    void start(@TempDir Path folder) throws Exception {
        List<ClusterMember> members = InProcessRaftMember.threeOnFreePorts();
        RaftGroupId id = RaftGroupId.randomId();
        first = new ScriptedFollower(folder.resolve("first"), false, id, members);
        last = new ScriptedFollower(folder.resolve("last"), false, id, members.reversed());
        for (ScriptedFollower each : List.of(first, last)) {
            // The wait after the start is over.
            each.nanos.set(FormerLeaderLease.WAIT_NANOS);
            each.guarded.appendEntriesAsync(each.append(LEADER, 1, null, ENTRY)).get();
            each.election.start();
        }
    }

    @AfterEach
    void stop() throws IOException {
        first.stopWith(last);
    }

    /** Sends a heartbeat, and closes the connection. */
    private static void breakStream(ScriptedFollower member) throws Exception {
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        "127.0.0.1",
                        member.ratis.getServerRpc().getInetSocketAddress().getPort())
                .usePlaintext()
                .build();
        try {
            var stream =
                    RaftServerProtocolServiceGrpc.newBlockingV2Stub(channel).appendEntries();
            stream.write(member.append(LEADER, 1, FIRST));
            stream.read();
        } finally {
            channel.shutdownNow();
        }
    }

    private void assertElected(ScriptedFollower winner) throws IOException {
        awaitTrue(winner.info()::isLeaderReady);
        assertThat(winner.info().getCurrentTerm()).isEqualTo(2);
        assertThat((winner == first ? last : first).election.electionsStarted()).isZero();
    }

    private void assertNoElectionDuring(AtomicInteger rounds) throws IOException {
        int end = rounds.get() + ROUNDS;
        awaitTrue(() -> rounds.get() > end || first.election.electionsStarted() > 0);
        assertThat(first.info().getCurrentTerm()).isOne();
    }

    /** Behind a firewall that rejects the members, the leader still serves reads. */
    @Test
    void followersElectANewLeaderWithoutTimeoutWhenTheLeadersPortRefusesConnections() throws Exception {
        breakStream(last);
        awaitTrue(() -> last.election.ownSuspicion().getSuspects());

        breakStream(first);

        assertElected(first);
        assertThat(first.election.formerLeaderLease().remainingNanos(2)).isEqualTo(FormerLeaderLease.WAIT_NANOS);
        assertThat(last.election.formerLeaderLease().remainingNanos(3))
                .as("a rival that wins")
                .isEqualTo(FormerLeaderLease.WAIT_NANOS);
    }

    @Test
    void followerWithAFaultyDiskLetsAHealthyFollowerWinTheElection() throws Exception {
        first.election.declineCandidacyWhen(() -> true);

        breakStream(last);
        breakStream(first);

        assertElected(last);
    }

    @Test
    void followerWithTheNewestLogIsElectedWhenHeartbeatsStop() throws Exception {
        last.guarded.appendEntriesAsync(last.append(LEADER, 1, FIRST, ENTRY)).get();

        awaitTrue(() -> {
            List.of(first, last).forEach(each -> each.nanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(10)));
            return first.election.electionsStarted() + last.election.electionsStarted() > 0;
        });

        assertElected(last);
        assertThat(last.election.formerLeaderLease().remainingNanos(2)).isZero();
    }

    @Test
    void oneFollowerLosingItsConnectionToTheLeaderDoesNotStartAnElection() throws Exception {
        last.nanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
        breakStream(first);
        awaitTrue(() -> first.election.ownSuspicion().getSuspects());

        assertNoElectionDuring(last.asked);
        RequestVoteRequestProto preVote =
                last.vote(1, FIRST).toBuilder().setPreVote(true).build();
        assertThat(last.election.allowsVote(preVote)).isFalse();
        assertThat(last.election.allowsVote(preVote.toBuilder()
                        .setServerRequest(last.header(LEADER))
                        .build()))
                .as("a leader that has stepped down")
                .isTrue();
    }

    @Test
    void followerReportsLeaderAsAliveAgainAfterItsOwnDiskStallEnds() throws Exception {
        first.disk = new CompletableFuture<>();
        var reply = first.guarded.appendEntriesAsync(first.append(LEADER, 1, FIRST, ENTRY));
        awaitTrue(() -> {
            first.nanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(100));
            return first.election.ownSuspicion().getSuspects();
        });

        first.disk.complete(null);
        reply.get();

        assertThat(first.election.ownSuspicion().getSuspects()).isFalse();
    }

    @Test
    void followersSendKeepAliveRpcsToEachOtherWhileLeaderIsHealthy() throws Exception {
        var member = first.ratis.getDivision(first.id);

        awaitTrue(() -> {
            first.nanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
            first.election.beforeAppend(member, first.append(LEADER, 1, FIRST));
            return last.asked.get() > 1;
        });
    }

    @Test
    void leaderElectedByLeadershipTransferNeedNotWaitForTheOldLeadersLeaseToExpire() throws Exception {
        last.guarded.startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(last.header(LEADER))
                .setLeaderLastEntry(FIRST.toProto())
                .build());

        assertElected(last);
        assertThat(last.election.formerLeaderLease().remainingNanos(2)).isZero();
        assertThat(last.election.formerLeaderLease().remainingNanos(3)).isEqualTo(FormerLeaderLease.WAIT_NANOS);
    }
}
