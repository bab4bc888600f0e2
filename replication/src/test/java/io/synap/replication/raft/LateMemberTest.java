package io.synap.replication.raft;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static io.synap.replication.raft.ScriptedFollower.LEADER;
import static io.synap.replication.raft.ScriptedFollower.RIVAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.synap.replication.files.DiskFileStore;
import io.synap.replication.replica.UnsupportedVersionException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.IOUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Member a has started with one entry while no other member answered. Member c starts later. */
@Tag("ci")
final class LateMemberTest extends NoOpRoleListener {
    private static final TermIndex FIRST = TermIndex.valueOf(1, 0);

    private final List<Throwable> failures = new ArrayList<>();
    private RaftGroupClient group;
    private MembershipMonitor monitor;
    private ScriptedFollower member;
    private ScriptedFollower late;

    @BeforeEach
    void start(@TempDir Path folder, @TempDir Path lateFolder) throws IOException {
        List<ClusterMember> members = InProcessRaftMember.threeOnFreePorts();
        member = new ScriptedFollower(folder, false, RaftGroupId.randomId(), members);
        member.ratis.appendEntries(member.append(LEADER, 1, null, new byte[1]));
        group = new RaftGroupClient(members, null);
        group.setClusterId(member.id);
        group.pool().open();
        DiskFileStore files = new DiskFileStore();
        monitor = new MembershipMonitor(
                group,
                member.ratis,
                new VoterPromotion(files, folder, false, 0),
                this,
                new MemberStateMachine(files, folder, true, null));
        member.guard.setListeners(monitor);
        monitor.runStartupSafetyChecks(0);
        late = new ScriptedFollower(lateFolder, false, member.id, members.reversed());
    }

    @AfterEach
    void stop() throws IOException {
        group.pool().close();
        member.stopWith(late);
    }

    @Override
    public void onFailure(Throwable reason) {
        failures.add(reason);
    }

    @Test
    void memberThatLostAcknowledgedLogEntriesRejectsVoteAndAppendRequests() throws IOException {
        late.matchIndexes.acknowledge("a", 1);

        assertThatThrownBy(() -> member.guarded.appendEntriesAsync(member.append(LEADER, 1, FIRST)))
                .as("b cannot be asked")
                .isInstanceOf(IOException.class);
        assertThatThrownBy(() -> member.guarded.requestVote(member.vote(2, FIRST)))
                .isInstanceOf(MemberDataQuarantine.RolledBackException.class)
                .isIn(failures);
        assertThatThrownBy(() -> member.guarded.appendEntriesAsync(member.append(RIVAL, 2, FIRST)))
                .isIn(failures);
        assertThat(member.info().getCurrentTerm()).isOne();
    }

    @Test
    void candidateMissingEntriesItOnceAcknowledgedIsDeniedTheVote() throws IOException {
        late.matchIndexes.acknowledge("c", 1);

        assertThat(member.guarded
                        .requestVote(member.vote(2, FIRST))
                        .getServerReply()
                        .getSuccess())
                .isFalse();
        assertThat(member.guarded
                        .requestVote(member.vote(2, TermIndex.valueOf(1, 1)))
                        .getServerReply()
                        .getSuccess())
                .isTrue();
    }

    @Test
    void memberNeitherVotesForNorFollowsAVersionBelowTheMinimum() throws IOException {
        late.levelMax = UnsupportedVersionException.LEVEL_MIN - 1;

        assertThatThrownBy(() -> member.guarded.requestVote(member.vote(2, FIRST)))
                .isInstanceOf(IOException.class);
        assertThatThrownBy(() -> member.guarded.appendEntriesAsync(member.append(RIVAL, 2, FIRST)))
                .isInstanceOf(IOException.class);
        assertThat(member.info().getCurrentTerm()).isOne();

        late.levelMax = UnsupportedVersionException.LEVEL_MIN;
        assertThat(member.guarded
                        .requestVote(member.vote(2, FIRST))
                        .getServerReply()
                        .getSuccess())
                .isTrue();
    }

    @Test
    void memberDoesNotStartBesideAVersionBelowTheMinimum() {
        late.levelMax = UnsupportedVersionException.LEVEL_MIN - 1;

        assertThatThrownBy(() -> monitor.runStartupSafetyChecks(0))
                .hasMessageContainingAll("c runs a version of Synap before 1.2", "upgrade all servers to 1.2 first");
    }

    @Test
    void preVoteAfterTheRollbackCheckConfirmsTheCandidate() throws IOException {
        var preVote = member.vote(1, FIRST).toBuilder().setPreVote(true).build();
        var _ = member.guarded.requestVote(preVote);
        assertThat(late.matchIndexExchanges).as("the rollback check").hasValue(1);

        var _ = member.guarded.requestVote(preVote);

        awaitTrue(() -> late.matchIndexExchanges.get() == 2);
    }

    @Test
    void restartedFollowerAsksLeaderOnlyOnceAtATimeWhetherItLostLogEntries() throws Exception {
        List<Thread> retries = new ArrayList<>();
        Queue<Throwable> refusals = new ConcurrentLinkedQueue<>();
        try (ServerSocket silent = new ServerSocket(group.member("b").port(), 10, InetAddress.getLoopbackAddress())) {
            for (int i = 0; i < 4; i++) {
                retries.add(Thread.ofPlatform()
                        .start(() -> refusals.add(catchThrowable(() -> {
                            var _ = member.guarded.appendEntriesAsync(member.append(LEADER, 1, FIRST));
                        }))));
            }
            for (Thread each : retries) {
                each.join();
            }

            silent.accept().close();
            silent.setSoTimeout(1);
            assertThatThrownBy(silent::accept, "a second connection").isInstanceOf(SocketTimeoutException.class);
        }
        assertThat(refusals)
                .hasSize(4)
                .allSatisfy(cause -> assertThat(IOUtils.object2Bytes(cause)).isNotEmpty());
    }

    @Test
    void raftClientIsCachedUntilRpcFailsOrMembershipChanges() throws IOException {
        assertThat(group.fetchClusterIds("a")).containsOnlyKeys("c");
        RaftClient first = call(client -> client);
        assertThat(call(client -> client)).isSameAs(first);

        assertThatThrownBy(() -> call(_ -> {
                    throw new IOException("reset");
                }))
                .hasMessage("reset");
        RaftClient second = call(client -> client);
        assertThat(second).isNotSameAs(first);

        group.setMembers(RaftGroupClient.toRaftPeers(group.otherMembers("b")));
        assertThat(call(client -> client)).isNotSameAs(second);
    }

    private RaftClient call(RaftGroupClient.ClientRpc<RaftClient> rpc) throws IOException {
        return group.pool()
                .call(
                        group.raftGroup(),
                        late.ratis.getId(),
                        () -> group.newRatisClient("c", RaftGroupClient.RPC_TIMEOUT),
                        rpc);
    }
}
