package io.synap.replication.consensus;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Makes the term check of a Raft RPC and its action one step. Thread-safe. Decision 59 has the schedules, and
 * {@code RatisContractTest} pins what this class assumes of Ratis.
 *
 * <p>Ratis checks the term of an append under its monitor, and adds the entries to the log outside it. So each RPC that can change the
 * term or the log holds one lock until Ratis returns. The entries of an append are in the log by then, though not yet on disk. Ratis
 * itself starts no candidacy during an append.
 */
final class TermGuard {
    @FunctionalInterface
    private interface Rpc<T> {
        T call() throws IOException;
    }

    /** Ratis' request timeout: the sender has given up by then. */
    private static final long LOCK_SECONDS_MAX = 3;

    private static final long NO_TERM = Long.MAX_VALUE;

    private final ReentrantLock lock = new ReentrantLock(true);
    private final Consumer<Throwable> restart;

    /** Completes when all appends so far are on disk or have failed. Guarded by the lock. */
    private CompletableFuture<?> appended = CompletableFuture.completedFuture(true);

    /** The term at the start of the running RPC, if that RPC can wait for an election thread. */
    private volatile long rpcTerm = NO_TERM;

    /** Why this member was not allowed to lead. Guarded by this. */
    private @Nullable RuntimeException refusal;

    /** @param restart restarts this member; must not wait */
    TermGuard(Consumer<Throwable> restart) {
        this.restart = restart;
    }

    /** The server as the transport must call it. */
    RaftServer around(RaftServer server) {
        InvocationHandler handler = (_, method, arguments) -> switch (method.getName()) {
            case "appendEntriesAsync" -> append(server, (AppendEntriesRequestProto) arguments[0]);
            case "requestVote" -> vote(server, (RequestVoteRequestProto) arguments[0]);
            case "installSnapshot" -> installSnapshot(server, (InstallSnapshotRequestProto) arguments[0]);
            case "startLeaderElection" ->
                locked(() -> server.startLeaderElection((StartLeaderElectionRequestProto) arguments[0]));
            default -> delegate(server, method, arguments);
        };
        return (RaftServer)
                Proxy.newProxyInstance(RaftServer.class.getClassLoader(), new Class<?>[] {RaftServer.class}, handler);
    }

    private static Object delegate(RaftServer server, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(server, arguments);
        } catch (InvocationTargetException failed) {
            throw failed.getTargetException();
        }
    }

    private CompletableFuture<AppendEntriesReplyProto> append(RaftServer server, AppendEntriesRequestProto request)
            throws IOException {
        // This waits for a group that is being added. Ratis would append later, on another thread.
        DivisionInfo member = info(server, request.getServerRequest());
        if (request.getEntriesCount() == 0) {
            // A follower with a slow disk still answers its leader's heartbeats.
            boolean keepsRole = member.isFollower()
                    && member.getLifeCycleState().isRunning()
                    && request.getLeaderTerm() <= member.getCurrentTerm();
            return keepsRole ? server.appendEntriesAsync(request) : locked(() -> server.appendEntriesAsync(request));
        }
        return locked(() -> {
            // Ratis confirms an entry that it receives twice at once. The flush index cannot tell whether it is on
            // disk: until a truncation is done, it counts the truncated entries.
            CompletableFuture<AppendEntriesReplyProto> reply =
                    server.appendEntriesAsync(request).thenCombine(appended, (own, _) -> own);
            appended = reply.handle((_, _) -> true);
            return reply;
        });
    }

    private RequestVoteReplyProto vote(RaftServer server, RequestVoteRequestProto request) throws IOException {
        Rpc<RequestVoteReplyProto> vote = () -> server.requestVote(request);
        return request.getPreVote() ? locked(vote) : endingCandidacy(info(server, request.getServerRequest()), vote);
    }

    private InstallSnapshotReplyProto installSnapshot(RaftServer server, InstallSnapshotRequestProto request)
            throws IOException {
        return endingCandidacy(info(server, request.getServerRequest()), () -> server.installSnapshot(request));
    }

    /** Runs an RPC that can end a candidacy. Ratis returns from it only when the thread of that election has ended. */
    private <T> T endingCandidacy(DivisionInfo member, Rpc<T> rpc) throws IOException {
        return locked(() -> {
            rpcTerm = member.getCurrentTerm();
            try {
                return rpc.call();
            } finally {
                restartIfRefused();
            }
        });
    }

    private synchronized void restartIfRefused() {
        rpcTerm = NO_TERM;
        if (refusal != null) {
            restart.accept(refusal);
        }
    }

    /**
     * Must be called before a leader writes its first entry. Ratis does not check the term again after it has counted the votes. So the
     * late thread of an earlier election can make this member the leader of a term that another member has won.
     *
     * @throws IllegalStateException if such a thread may be running; this member restarts when it has ended
     */
    synchronized void ensureElected(long term) {
        if (term > rpcTerm) {
            refusal =
                    new IllegalStateException("an election of term " + rpcTerm + " was still running in term " + term);
            throw refusal;
        }
    }

    private static DivisionInfo info(RaftServer server, RaftRpcRequestProto request) throws IOException {
        return server.getDivision(ProtoUtils.toRaftGroupId(request.getRaftGroupId()))
                .getInfo();
    }

    private <T> T locked(Rpc<T> rpc) throws IOException {
        try {
            if (!lock.tryLock(LOCK_SECONDS_MAX, TimeUnit.SECONDS)) {
                throw new IOException("an earlier Raft RPC has not finished in " + LOCK_SECONDS_MAX + " seconds");
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new IOException("the server is stopping", stopping);
        }
        try {
            return rpc.call();
        } finally {
            lock.unlock();
        }
    }
}
