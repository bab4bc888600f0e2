package io.synap.replication.raft;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static io.synap.replication.raft.ScriptedFollower.LEADER;
import static io.synap.replication.raft.ScriptedFollower.RIVAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.log.ReplicatedLog;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.server.protocol.RaftServerProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.JavaUtils;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Pins the behaviour of Ratis that {@link RaftTermGuard} and the read lease rely on, and the faults that the guard prevents. Check
 * decision 59 if one of these tests fails with another version of Ratis.
 */
@Timeout(120)
final class RatisContractTest {
    private static final TermIndex FIRST = TermIndex.valueOf(1, 0);
    private static final TermIndex SECOND = TermIndex.valueOf(1, 1);
    private static final byte[] ENTRY = {1};

    private ScriptedFollower member;

    @BeforeEach
    void start(@TempDir Path folder, TestInfo test) throws IOException {
        // The tagged tests are those that wait for an election timeout.
        member = new ScriptedFollower(folder, test.getTags().contains("ci"));
        member.ratis.appendEntries(member.append(LEADER, 1, null, ENTRY));
    }

    @AfterEach
    void stop() throws IOException {
        member.stop();
    }

    /** Starts a call, and returns when its thread waits in a method, or has ended. */
    private static <T> Future<T> startUntilIn(String method, Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        Thread thread = Thread.ofPlatform().start(task);
        awaitTrue(() -> task.isDone()
                || Stream.of(thread.getStackTrace())
                        .anyMatch(each -> each.getMethodName().equals(method)));
        return task;
    }

    /** The caller holds the read lock of the log, which stops this append after its term check. */
    private Future<AppendEntriesReplyProto> heldAppend(RaftServer server) {
        return startUntilIn(
                "writeLock",
                () -> server.appendEntriesAsync(member.append(LEADER, 1, FIRST, ENTRY))
                        .get());
    }

    @Test
    void unmodifiedRatisCanAckAnEntryWhileVotingForACandidateThatLacksIt() throws Exception {
        Future<AppendEntriesReplyProto> append;
        try (var _ = member.log().readLock()) {
            append = heldAppend(member.ratis);
            assertThat(member.ratis
                            .requestVote(member.vote(2, FIRST))
                            .getServerReply()
                            .getSuccess())
                    .isTrue();
        }

        assertThat(append.get().getResult()).isEqualTo(AppendResult.SUCCESS);
    }

    @Test
    @Tag("ci")
    void rpcsThatWouldChangeTermOrRoleAreRejectedWhileAnAppendEntriesIsInProgress() throws Exception {
        RaftServer guarded = member.guarded;
        List<Callable<?>> rpcs = List.of(
                () -> guarded.requestVote(member.vote(2, FIRST)),
                () -> guarded.appendEntriesAsync(member.append(RIVAL, 2, FIRST)).get(),
                () -> guarded.appendEntriesAsync(member.append(RIVAL, 2, FIRST, ENTRY))
                        .get(),
                () -> guarded.installSnapshot(InstallSnapshotRequestProto.newBuilder()
                        .setServerRequest(member.header(RIVAL))
                        .setLeaderTerm(2)
                        .build()),
                () -> guarded.startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(member.header(LEADER))
                        .setLeaderLastEntry(FIRST.toProto())
                        .build()));
        Future<AppendEntriesReplyProto> append;
        try (var _ = member.log().readLock()) {
            append = heldAppend(guarded);
            for (Future<?> each :
                    rpcs.stream().map(rpc -> startUntilIn("tryLock", rpc)).toList()) {
                assertThatThrownBy(each::get).hasMessageContaining("an earlier Raft RPC has not finished");
            }
            // They have waited for longer than an election timeout.
            assertThat(member.info().isFollower()).isTrue();
            assertThat(member.info().getCurrentTerm()).isOne();
        }

        assertThat(append.get().getResult()).isEqualTo(AppendResult.SUCCESS);
        assertThat(guarded.requestVote(member.vote(2, FIRST)).getServerReply().getSuccess())
                .isFalse();
    }

    @Test
    void unflushedEntryIsNotAckedYetButAlreadyDeniesVotesToCandidatesLackingIt() throws Exception {
        member.disk = new CompletableFuture<>();

        var reply = member.ratis.appendEntriesAsync(member.append(LEADER, 1, FIRST, ENTRY));

        assertThat(member.log().getLastEntryTermIndex()).isEqualTo(SECOND);
        assertThat(member.ratis
                        .requestVote(member.vote(2, FIRST))
                        .getServerReply()
                        .getSuccess())
                .isFalse();
        assertThat(reply).isNotDone();
        member.disk.complete(null);
        assertThat(reply.get().getMatchIndex()).isOne();
    }

    @Test
    void appendWithStaleTermIsRejected() throws Exception {
        member.ratis.appendEntries(member.append(RIVAL, 2, FIRST, ENTRY));

        AppendEntriesReplyProto reply = member.ratis.appendEntries(member.append(LEADER, 1, FIRST, ENTRY));

        assertThat(reply.getResult()).isEqualTo(AppendResult.NOT_LEADER);
        assertThat(member.log().getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(2, 1));
    }

    @Test
    void resentEntryIsAckedOnlyAfterItHasReplacedTheConflictingEntryOnDisk() throws Exception {
        member.ratis.appendEntries(member.append(LEADER, 1, FIRST, ENTRY));
        member.ratis.appendEntries(member.append(RIVAL, 2, FIRST));
        member.disk = new CompletableFuture<>();
        AppendEntriesRequestProto replacing = member.append(RIVAL, 2, FIRST, ENTRY);
        var _ = member.guarded.appendEntriesAsync(replacing);

        var repeated = member.guarded.appendEntriesAsync(replacing);

        // Ratis alone confirms it, and its flush index agrees.
        assertThat(member.ratis.appendEntries(replacing).getMatchIndex()).isOne();
        assertThat(member.log().getFlushIndex()).isOne();
        assertThat(member.guarded
                        .appendEntriesAsync(member.append(RIVAL, 2, FIRST))
                        .get()
                        .getResult())
                .as("a heartbeat")
                .isEqualTo(AppendResult.SUCCESS);
        assertThat(repeated).isNotDone();
        member.disk.complete(null);
        assertThat(repeated.get().getResult()).isEqualTo(AppendResult.SUCCESS);
    }

    @Test
    @Tag("ci")
    void followerGrantsNoPreVoteUntilTheLeaderLeaseHasExpired() throws Exception {
        RequestVoteRequestProto preVote =
                member.vote(1, FIRST).toBuilder().setPreVote(true).build();
        long begin = System.nanoTime();
        member.ratis.appendEntries(member.append(LEADER, 1, FIRST));

        awaitTrue(() -> JavaUtils.callAsUnchecked(() -> member.ratis.requestVote(preVote))
                .getServerReply()
                .getSuccess());

        assertThat(System.nanoTime() - begin).isGreaterThanOrEqualTo(2 * ReplicatedLog.LEASE_NANOS_MAX);
        assertThat(member.info().getCurrentTerm()).isOne();
    }

    @Test
    void duplicateLeadershipTransferRequestDoesNotStartASecondElection() throws Exception {
        StartLeaderElectionRequestProto request = StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(member.header(LEADER))
                .setLeaderLastEntry(FIRST.toProto())
                .build();

        assertThat(member.ratis.startLeaderElection(request).getServerReply().getSuccess())
                .isTrue();

        assertThat(member.info().getCurrentTerm()).isEqualTo(2);
        assertThat(member.ratis.appendEntries(member.append(LEADER, 1, FIRST)).getResult())
                .isEqualTo(AppendResult.NOT_LEADER);
        member.ratis.appendEntries(member.append(LEADER, 3, FIRST));
        assertThat(member.ratis.startLeaderElection(request).getServerReply().getSuccess())
                .isFalse();
        assertThat(member.info().getCurrentTerm()).isEqualTo(3);
    }

    /** This is why {@link RaftGroupClient#changeMembers} changes only one voter. */
    @Test
    void newLeaderDropsTheOldVotersOfAnUncommittedJointConfiguration(@TempDir Path folder) throws Exception {
        List<RaftPeer> old = RaftGroupClient.toRaftPeers(member.members);
        AppendEntriesRequestProto.Builder joint = member.append(LEADER, 1, FIRST, ENTRY).toBuilder();
        joint.getEntriesBuilder(0)
                .getConfigurationEntryBuilder()
                .addAllOldPeers(ProtoUtils.toRaftPeerProtos(old))
                .addPeers(old.getFirst().getRaftPeerProto());
        member.ratis.appendEntries(joint.build());
        ScriptedFollower voter = new ScriptedFollower(folder, false, member.id, member.members.reversed());
        try {
            voter.disk = new CompletableFuture<>();
            member.ratis.startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                    .setServerRequest(member.header(LEADER))
                    .setLeaderLastEntry(SECOND.toProto())
                    .build());

            // The leader commits alone, although no other old voter has stored an entry.
            var log = member.log();
            awaitTrue(() -> log.getLastCommittedIndex() > SECOND.getIndex());
            assertThat(voter.log().getFlushIndex()).isNegative();
        } finally {
            voter.stop();
        }
    }

    /** The transport never calls the blocking form of the append, and a read index changes nothing. */
    @Test
    void ratisLibraryDeclaresExactlyTheSixExpectedRaftRpcs() {
        assertThat(Stream.of(RaftServerProtocol.class, RaftServerAsynchronousProtocol.class)
                        .flatMap(each -> Stream.of(each.getMethods()))
                        .map(Method::getName))
                .containsExactlyInAnyOrder(
                        "requestVote",
                        "appendEntries",
                        "appendEntriesAsync",
                        "installSnapshot",
                        "startLeaderElection",
                        "readIndexAsync");
    }
}
