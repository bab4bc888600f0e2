package io.synap.replication.raft;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.function.CheckedFunction;
import org.jspecify.annotations.Nullable;

/**
 * Prevents two races in Ratis that could violate Raft's safety. Thread-safe. Decision 59 describes them, and
 * {@code RatisContractTest} verifies the assumptions about Ratis.
 *
 * <p>First, Ratis checks the term of an append under its monitor, but adds the entries to the log outside it, so the
 * term can change in between. This class proxies the Ratis server, and each RPC that can change the term or the log
 * holds one lock until Ratis returns. The entries of an append are in the log by then, though not yet on disk. Ratis
 * itself starts no candidacy during an append.
 *
 * <p>Second, after an RPC has turned a candidate into a follower, its election thread can still overwrite the stored
 * term or declare it the leader. This class detects both cases, and restarts the member.
 */
public final class RaftTermGuard {
    /** Intercepts the RPCs of other members before Ratis handles them; a listener that may block runs outside the lock. An exception fails the RPC. */
    interface Listener {
        void beforeAppend(RaftServer.Division member, AppendEntriesRequestProto request) throws IOException;

        /** Whether {@link #beforeAppend} may wait for the disk or the network. Must not block. */
        default boolean mayBlockAppend(AppendEntriesRequestProto request) {
            return false;
        }

        /** Called when an append is on disk, before its reply is sent. Must not block. */
        default void afterAppend() {}

        /** Returns false to reject a vote or pre-vote request. */
        boolean allowsVote(RequestVoteRequestProto request) throws IOException;

        /** Called before this member sends a vote or pre-vote request. */
        default void beforeVoteRequest() throws IOException {}

        /**
         * Intercepts the reply to this member's vote or pre-vote request. Returns false to turn it into a rejection.
         */
        default boolean countsVote(RequestVoteRequestProto request, RequestVoteReplyProto reply) throws IOException {
            return true;
        }

        /** Called when the leader of this term asks this member to take over. */
        default void beforeTransfer(long term) {}
    }

    /** A transport proxy that passes vote replies to the listeners. */
    interface GuardedTransport extends GrpcServices {
        GrpcServices unguarded();
    }

    @FunctionalInterface
    private interface Rpc<T> {
        T call() throws IOException;
    }

    /** Ratis' request timeout, after which the sender has given up. It is above the election timeout. */
    private static final long WAIT_SECONDS_MAX = 3;

    /** Greater than every term, so that {@link #awaitRpcAndVerifyElected} does not wait while no RPC is running. */
    private static final long NO_RPC_RUNNING = Long.MAX_VALUE;

    private final ReentrantLock lock = new ReentrantLock(true);
    private final Consumer<Throwable> restartAction;
    private volatile List<Listener> listeners = List.of();

    /** Completes when all appends so far are on disk or have failed. Guarded by the lock. */
    private CompletableFuture<?> pendingAppends = CompletableFuture.completedFuture(true);

    /** The member that the last append was for; null before the first one. Guarded by the lock. */
    private RaftServer.@Nullable Division lastAppendedTo;

    /** Fails when the server has closed, and never completes otherwise. */
    private final CompletableFuture<AppendEntriesReplyProto> serverClosed = new CompletableFuture<>();

    /** This member's term when the running {@link #callAndVerifyStoredTerm} began; {@link #NO_RPC_RUNNING} if none is running. */
    private volatile long termAtRpcStart = NO_RPC_RUNNING;

    /** The reason why this member must restart before it takes part in Raft again; normally null. */
    private volatile @Nullable RuntimeException restartReason;

    /**
     * Creates the guard.
     *
     * @param restartAction restarts this member; must not block
     */
    RaftTermGuard(Consumer<Throwable> restartAction) {
        this.restartAction = restartAction;
    }

    /** Called before the Raft server starts. */
    void setListeners(Listener... newListeners) {
        listeners = List.of(newListeners);
    }

    /** Fails a waiting append. Ratis never completes an append that was still queued when its log closed. */
    void onServerClosed() {
        serverClosed.completeExceptionally(new IOException("the server has stopped"));
    }

    /** Returns a proxy of the server that guards incoming RPCs. The transport must call this proxy. */
    public RaftServer wrap(RaftServer server) {
        InvocationHandler handler = (_, method, arguments) -> switch (method.getName()) {
            case "appendEntriesAsync" -> handleAppendEntries(server, (AppendEntriesRequestProto) arguments[0]);
            case "requestVote" -> handleVoteRequest(server, (RequestVoteRequestProto) arguments[0]);
            case "installSnapshot" -> installSnapshot(server, (InstallSnapshotRequestProto) arguments[0]);
            case "startLeaderElection" ->
                handleLeadershipTransfer(server, (StartLeaderElectionRequestProto) arguments[0]);
            default -> delegate(server, method, arguments);
        };
        return (RaftServer)
                Proxy.newProxyInstance(RaftServer.class.getClassLoader(), new Class<?>[] {RaftServer.class}, handler);
    }

    /** Returns a proxy of the transport that filters vote replies. The server must call this proxy. */
    GrpcServices wrap(GrpcServices transport) {
        InvocationHandler handler = (_, method, arguments) -> switch (method.getName()) {
            case "requestVote" -> sendVoteRequest((RequestVoteRequestProto) arguments[0], transport::requestVote);
            case "unguarded" -> transport;
            default -> delegate(transport, method, arguments);
        };
        return (GrpcServices) Proxy.newProxyInstance(
                GuardedTransport.class.getClassLoader(), new Class<?>[] {GuardedTransport.class}, handler);
    }

    /** Sends a vote or pre-vote request. Every listener sees the reply, and each can turn it into a rejection. */
    public RequestVoteReplyProto sendVoteRequest(
            RequestVoteRequestProto request,
            CheckedFunction<RequestVoteRequestProto, RequestVoteReplyProto, IOException> transport)
            throws IOException {
        for (Listener listener : listeners) {
            listener.beforeVoteRequest();
        }
        RequestVoteReplyProto reply = transport.apply(request);
        boolean counts = true;
        for (Listener listener : listeners) {
            counts &= listener.countsVote(request, reply);
        }
        return counts
                ? reply
                : reply.toBuilder()
                        .setServerReply(reply.getServerReply().toBuilder().setSuccess(false))
                        .build();
    }

    private StartLeaderElectionReplyProto handleLeadershipTransfer(
            RaftServer server, StartLeaderElectionRequestProto request) throws IOException {
        listeners.forEach(
                listener -> listener.beforeTransfer(request.getLeaderLastEntry().getTerm()));
        return startElection(server, request);
    }

    /** Makes this member a candidate, without a pre-vote. */
    StartLeaderElectionReplyProto startElection(RaftServer server, StartLeaderElectionRequestProto request)
            throws IOException {
        return withLock(() -> server.startLeaderElection(request));
    }

    private static Object delegate(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    /**
     * Runs the handler of an append, unless it could wait for another RPC, the disk or the network. Returns whether it
     * ran.
     */
    boolean runIfNonBlocking(AppendEntriesRequestProto request, Runnable handler) {
        if (lock.hasQueuedThreads() || !lock.tryLock()) {
            return false;
        }
        try {
            // Without a pending append, the queue of the log worker has room for this one.
            if (lastAppendedTo == null || !pendingAppends.isDone() || !onlyExtendsLog(lastAppendedTo, request)) {
                return false;
            }
            for (Listener listener : listeners) {
                if (listener.mayBlockAppend(request)) {
                    return false;
                }
            }
            handler.run();
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Whether an append has at most one entry, truncates nothing, and keeps the role, term, leader and configuration. */
    private static boolean onlyExtendsLog(RaftServer.Division member, AppendEntriesRequestProto request) {
        DivisionInfo info = member.getInfo();
        if (!info.getLifeCycleState().isRunning()
                || !info.isFollower()
                || info.getLeaderId() == null
                || info.getCurrentTerm() != request.getLeaderTerm()) {
            return false;
        }
        return request.getEntriesCount() == 0
                || (request.getEntriesCount() == 1
                        && request.getEntries(0).hasStateMachineLogEntry()
                        && request.getEntries(0).getIndex()
                                == member.getRaftLog().getFlushIndex() + 1);
    }

    private CompletableFuture<AppendEntriesReplyProto> handleAppendEntries(
            RaftServer server, AppendEntriesRequestProto request) throws IOException {
        // This lookup blocks while the group is being added. Without it, Ratis would append later, on another thread.
        RaftServer.Division member = division(server, request.getServerRequest());
        for (Listener listener : listeners) {
            listener.beforeAppend(member, request);
        }
        long term = request.getLeaderTerm();
        if (request.getEntriesCount() == 0
                && member.getInfo().getLifeCycleState().isRunning()
                && keepsRoleAndTerm(member, term)) {
            // Heartbeats bypass the lock, so that a follower with a slow disk still responds to them.
            return server.appendEntriesAsync(request);
        }
        return withLock(() -> {
            lastAppendedTo = member;
            if (keepsRoleAndTerm(member, term)) {
                return appendInOrder(server, request);
            }
            // This append changes the role or the term. Wait for its reply under the lock, or until the server closes,
            // so that the stored term can be verified.
            return CompletableFuture.completedFuture(callAndVerifyStoredTerm(
                    member,
                    term,
                    () -> IOUtils.getFromFuture(
                            appendInOrder(server, request).applyToEither(serverClosed, reply -> reply),
                            () -> "an append"),
                    reply -> reply.getResult() != AppendResult.NOT_LEADER));
        });
    }

    /**
     * Whether an append leaves this member's role and term unchanged: it is from a stale leader, or this member already
     * follows in that term.
     */
    private static boolean keepsRoleAndTerm(RaftServer.Division member, long leaderTerm) {
        long term = member.getInfo().getCurrentTerm();
        return leaderTerm < term || (leaderTerm == term && member.getInfo().isFollower());
    }

    /**
     * Appends, and delays the reply until all earlier appends have completed, because Ratis acknowledges a duplicate
     * entry at once. The flush index cannot tell whether that entry is on disk: until a truncation is done, it counts
     * the truncated entries.
     */
    private CompletableFuture<AppendEntriesReplyProto> appendInOrder(
            RaftServer server, AppendEntriesRequestProto request) throws IOException {
        CompletableFuture<AppendEntriesReplyProto> reply = server.appendEntriesAsync(request)
                .thenCombine(pendingAppends, (appendReply, _) -> {
                    if (appendReply.getResult() == AppendResult.SUCCESS) {
                        listeners.forEach(Listener::afterAppend);
                    }
                    return appendReply;
                });
        pendingAppends = reply.handle((_, _) -> true);
        return reply;
    }

    private RequestVoteReplyProto handleVoteRequest(RaftServer server, RequestVoteRequestProto request)
            throws IOException {
        RaftServer.Division member = division(server, request.getServerRequest());
        for (Listener listener : listeners) {
            if (!listener.allowsVote(request)) {
                return rejection(member, request.getServerRequest());
            }
        }
        Rpc<RequestVoteReplyProto> vote = () -> server.requestVote(request);
        if (request.getPreVote()) {
            return withLock(vote);
        }
        return withLock(() -> callAndVerifyStoredTerm(
                member,
                request.getCandidateTerm(),
                vote,
                reply -> reply.getServerReply().getSuccess() || member.getInfo().isFollower()));
    }

    private static RequestVoteReplyProto rejection(RaftServer.Division member, RaftRpcRequestProto request) {
        return RequestVoteReplyProto.newBuilder()
                .setTerm(member.getInfo().getCurrentTerm())
                .setServerReply(RaftRpcReplyProto.newBuilder()
                        .setRequestorId(request.getRequestorId())
                        .setReplyId(request.getReplyId())
                        .setRaftGroupId(request.getRaftGroupId())
                        .setCallId(request.getCallId()))
                .build();
    }

    private InstallSnapshotReplyProto installSnapshot(RaftServer server, InstallSnapshotRequestProto request)
            throws IOException {
        RaftServer.Division member = division(server, request.getServerRequest());
        return withLock(() -> callAndVerifyStoredTerm(
                member,
                request.getLeaderTerm(),
                () -> server.installSnapshot(request),
                reply -> reply.getResult() != InstallSnapshotResult.NOT_LEADER));
    }

    /**
     * Runs an RPC that can end a candidacy, and then verifies the stored term. Ratis replies only when the election
     * thread has ended. That thread does not take Ratis' monitor, so until then it can overwrite the stored term and
     * vote with older values.
     *
     * @param isFollowerAfter tests whether this member is a follower after a reply
     */
    private <T> T callAndVerifyStoredTerm(
            RaftServer.Division member, long senderTerm, Rpc<T> rpc, Predicate<T> isFollowerAfter) throws IOException {
        termAtRpcStart = member.getInfo().getCurrentTerm();
        try {
            T reply = rpc.call();
            long term = Math.min(senderTerm, member.getInfo().getCurrentTerm());
            if (isFollowerAfter.test(reply) && isStoredTermBelow(member, term)) {
                throw markRestartRequired("an earlier election has overwritten term " + term + " on disk");
            }
            return reply;
        } finally {
            endRpcAndRestartIfRequired();
        }
    }

    private static boolean isStoredTermBelow(RaftServer.Division member, long term) throws IOException {
        if (member.getRaftLog().loadMetadata().getTerm() >= term) {
            return false;
        }
        // Check again under Ratis' monitor, because another thread may have changed the term and not yet stored it.
        synchronized (member) {
            return member.getRaftLog().loadMetadata().getTerm() < term;
        }
    }

    /**
     * Ends a {@link #callAndVerifyStoredTerm}: wakes {@link #awaitRpcAndVerifyElected}, and triggers the restart if one was required
     * meanwhile.
     */
    private synchronized void endRpcAndRestartIfRequired() {
        termAtRpcStart = NO_RPC_RUNNING;
        notifyAll();
        RuntimeException reason = restartReason;
        if (reason != null) {
            restartAction.accept(reason);
        }
    }

    /**
     * Verifies that this member was really elected in its current term. Must be called before a leader writes its first
     * entry.
     *
     * <p>Ratis does not recheck the term after counting votes, so the thread of an earlier election can make this
     * member the leader of a term that another member has won. The RPC that raised the term returns only when that
     * thread has ended, so this method waits for the RPC. The thread ends within an election timeout, unless it is the
     * caller; then the wait times out.
     *
     * @throws IllegalStateException if the member must not lead; it restarts when that thread has ended
     */
    synchronized void awaitRpcAndVerifyElected(DivisionInfo member) {
        long term = member.getCurrentTerm();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS_MAX);
        try {
            while (term > termAtRpcStart && deadline - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (term > termAtRpcStart || term != member.getCurrentTerm() || restartReason != null) {
            RuntimeException reason = markRestartRequired("an earlier election was still running in term " + term);
            // If an RPC is still running, its end triggers the restart instead.
            if (termAtRpcStart == NO_RPC_RUNNING) {
                restartAction.accept(reason);
            }
            throw reason;
        }
    }

    /**
     * Records that this member must restart, which makes all later locked RPCs fail. Returns the exception to throw.
     */
    private RuntimeException markRestartRequired(String reason) {
        RuntimeException refused = new IllegalStateException(reason);
        restartReason = refused;
        return refused;
    }

    /** Returns Ratis' handle for this server's member of the request's Raft group. */
    private static RaftServer.Division division(RaftServer server, RaftRpcRequestProto request) throws IOException {
        return server.getDivision(ProtoUtils.toRaftGroupId(request.getRaftGroupId()));
    }

    private <T> T withLock(Rpc<T> rpc) throws IOException {
        try {
            if (!lock.tryLock(WAIT_SECONDS_MAX, TimeUnit.SECONDS)) {
                throw new IOException("an earlier Raft RPC has not finished in " + WAIT_SECONDS_MAX + " seconds");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the server is stopping", e);
        }
        try {
            if (restartReason != null) {
                throw new IOException("this member restarts", restartReason);
            }
            return rpc.call();
        } finally {
            lock.unlock();
        }
    }
}
