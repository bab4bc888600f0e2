package io.synap.replication.raft;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static io.synap.replication.raft.ScriptedFollower.RIVAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The test plays the late election thread, for which Ratis delays its reply to an RPC of a later term. */
@Timeout(120)
final class RaftTermGuardTest {
    private static final TermIndex UNKNOWN_ENTRY = TermIndex.valueOf(1, 7);

    private final CompletableFuture<Throwable> restart = new CompletableFuture<>();
    private final CompletableFuture<Boolean> electionEnds = new CompletableFuture<>();
    private final RaftTermGuard guard = new RaftTermGuard(restart::complete);
    private ScriptedFollower member;
    private RaftServer guarded;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        member = new ScriptedFollower(folder);
        InvocationHandler delaying = (_, method, arguments) -> switch (method.invoke(member.ratis, arguments)) {
            case CompletableFuture<?> append -> electionEnds.thenCompose(_ -> append);
            case RequestVoteReplyProto vote -> electionEnds.thenApply(_ -> vote).join();
            case Object other -> other;
        };
        guarded = guard.wrap((RaftServer)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {RaftServer.class}, delaying));
    }

    @AfterEach
    void stop() throws IOException {
        electionEnds.complete(true);
        member.stop();
    }

    private Future<?> receive(Callable<?> rpc) {
        FutureTask<?> reply = new FutureTask<>(rpc);
        Thread.ofPlatform().start(reply);
        awaitTrue(() -> electionEnds.getNumberOfDependents() > 0);
        return reply;
    }

    @Test
    void electionFromAnEarlierTermCannotMakeTheMemberLeaderOfTheCurrentTerm() throws Exception {
        var _ = receive(() -> guarded.appendEntriesAsync(member.append(RIVAL, 2, UNKNOWN_ENTRY))
                .get());

        assertThatThrownBy(() -> guard.awaitRpcAndVerifyElected(member.info()))
                .hasMessageContaining("still running in term 2");

        assertThat(restart).isNotDone();
        electionEnds.complete(true);
        assertThat(restart.get()).hasMessageContaining("still running");
    }

    @Test
    void memberMayBecomeLeaderOnceElectionThreadOfEarlierTermHasEnded() throws Exception {
        Future<?> vote = receive(() -> guarded.requestVote(member.vote(2, UNKNOWN_ENTRY)));

        // The RPC cannot end before the check waits for it.
        synchronized (guard) {
            electionEnds.complete(true);
            guard.awaitRpcAndVerifyElected(member.info());
        }

        assertThat(vote.get()).isNotNull();
        assertThat(restart).isNotDone();
    }

    @Test
    void memberRestartsIfAStaleElectionOverwritesItsPersistedTerm() throws Exception {
        Future<?> vote = receive(() -> guarded.requestVote(member.vote(2, UNKNOWN_ENTRY)));

        member.log().persistMetadata(RaftStorageMetadata.valueOf(1, member.ratis.getId()));
        electionEnds.complete(true);

        assertThatThrownBy(vote::get).hasMessageContaining("has overwritten term 2");
        assertThat(restart).isDone();
        assertThatThrownBy(() -> guarded.requestVote(member.vote(2, UNKNOWN_ENTRY)))
                .hasMessage("this member restarts");
    }

    @Test
    void pendingAppendEntriesRpcFailsWhenRaftServerCloses() {
        Future<?> append = receive(() -> guarded.appendEntriesAsync(member.append(RIVAL, 2, UNKNOWN_ENTRY))
                .get());

        guard.onServerClosed();

        assertThatThrownBy(() -> append.get(10, TimeUnit.SECONDS)).hasMessageContaining("has stopped");
        assertThat(restart).isNotDone();
    }
}
