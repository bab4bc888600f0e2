package io.synap.server.core.dispatch;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.command.RequestRoute;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.ShardNotServedException;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@link RequestRoute} of a request that runs on this node, and reroutes a request whose handler cannot run
 * here. Confined to one event loop.
 *
 * <p>If a handler fails because the role has changed or another group serves its shard, the request is retried or handed
 * back to its transport for forwarding, provided that it has changed nothing.
 *
 * <p>A <em>prerequisite</em> is a write that the leader must execute before a handler can run on this follower.
 */
final class RequestRouter {
    /**
     * The maximum attempts to request a prerequisite write from the leader; a failover can lose one. After that the
     * whole request is forwarded, so that the leader reports why it refuses.
     */
    private static final int PREREQUISITE_ATTEMPTS_MAX = 2;

    private final DataNode node;
    private final ShardAccessor access;
    private final ReplyScheduler scheduler;

    /**
     * The active long polls. They must be retried when this node steps down, because they do not notice that
     * themselves.
     */
    final Set<LongPoll> polls = new LinkedHashSet<>();

    RequestRouter(DataNode node, ShardAccessor access, ReplyScheduler scheduler) {
        this.node = node;
        this.access = access;
        this.scheduler = scheduler;
    }

    private MemberLinks links() {
        return Objects.requireNonNull(node.leaderTracker()).links();
    }

    /** Throws unless the handler can run now: the request must wait for its read fence, or needs the leader. */
    void applyRoute(PendingReply reply, RequestRoute route) {
        reply.setRunsOnNonLeader(route == RequestRoute.LOCAL || route == RequestRoute.FENCED);
        if (route == RequestRoute.FENCED) {
            suspendUntilFenced(reply);
        } else if (route == RequestRoute.FORWARDED) {
            throw new LeaderRequiredException();
        }
    }

    private void suspendUntilFenced(PendingReply reply) {
        CompletableFuture<Long> fence = reply.getOrStartReadFence(links());
        if (!fence.isDone()) {
            throw new HandlerSuspendedException(fence, /* survivesDisconnect= */ false);
        }
        if (fence.isCompletedExceptionally()) {
            throw new SynapException(ErrorCode.NO_LEADER);
        }
        access.setReadTime(fence.join());
    }

    /** Whether a long poll has to continue on the leader. */
    boolean hasLostLeadership(PendingReply reply) {
        CommandSpec command = reply.command();
        return node.isNonLeaderMember()
                && command != null
                && !reply.runsOnNonLeader()
                && reply.route(command) == RequestRoute.FORWARDED;
    }

    /**
     * Forwards or retries a request whose handler has thrown. If neither is possible, fails the request and returns
     * false.
     */
    boolean reroute(PendingReply reply, RuntimeException failure) {
        if (failure instanceof ShardNotServedException notServed) {
            return forwardToShardOwner(reply, notServed);
        }
        // Ask the leader for the prerequisite if there is one. Otherwise, or after too many attempts, forward the whole
        // request. LEADER is a pseudo shard number for this group's leader.
        if (failure instanceof LeaderRequiredException leaderRequired
                && (leaderRequired.prerequisite == null || reply.runsOnNonLeader())) {
            return requestPrerequisite(reply, leaderRequired.prerequisite)
                    || forwardOrFail(reply, ShardGroupTopology.LEADER, leaderRequired);
        }
        if (failure instanceof SynapException refusal && isCausedByRoleChange(reply, refusal.code())) {
            // Restart the handler once, so that it is routed for the current role; the completed future schedules that
            // at once. Otherwise forward the request.
            if (!reply.effects().mayHaveChanged() && !reply.rerouted && !reply.isDeferred()) {
                reply.rerouted = true;
                scheduler.restartAfterSuspension(
                        reply,
                        new HandlerSuspendedException(
                                CompletableFuture.completedFuture(null), /* survivesDisconnect= */ false));
                return true;
            }
            return forwardOrFail(reply, ShardGroupTopology.LEADER, refusal);
        }
        ReplyScheduler.fail(reply, failure);
        return false;
    }

    /**
     * Like {@link #reroute}, for a request that runs in slices over several event loop iterations. Earlier slices may
     * have written, so it is rerouted only if it is safe to retry, or if it is a read whose shard has migrated.
     */
    boolean rerouteSlices(PendingReply reply, SlicedReplyWriter slices, RuntimeException failure) {
        boolean shardMigrated = failure instanceof ShardNotServedException;
        if (slices.isSafeToRetry() || (shardMigrated && !reply.writes())) {
            return reroute(reply, failure);
        }
        ReplyScheduler.fail(reply, shardMigrated ? new SynapException(ErrorCode.SHARD_MOVING) : failure);
        return false;
    }

    /**
     * Handles the failure of asynchronous work that a request awaited. Reroutes the request only if its command is
     * known not to have executed; otherwise fails it and returns false.
     */
    boolean rerouteAwaited(PendingReply reply, Throwable failure) {
        if (failure instanceof UnexecutedCommandException unexecuted) {
            // Reset the accessor, which other commands have used in the meantime.
            access.beginCommand();
            return reroute(reply, unexecuted.refusal);
        }
        ReplyScheduler.fail(reply, failure);
        return false;
    }

    /**
     * Whether the error means that the node's role changed between routing and execution: a network client's request
     * was routed here, but the node then refused it as starting or read-only.
     */
    private boolean isCausedByRoleChange(PendingReply reply, ErrorCode code) {
        return (code == ErrorCode.STARTING || code == ErrorCode.READ_ONLY)
                && LeaderForwardingPolicy.servesOwnClients(node)
                && !reply.authState().isInProcess();
    }

    /**
     * Requests a prerequisite write from the leader, and retries the handler after a read fence. Returns false if there
     * is no prerequisite or no attempt left.
     */
    private boolean requestPrerequisite(PendingReply reply, @Nullable Consumer<MemberLink> prerequisite) {
        if (prerequisite == null || reply.leaderWriteAttempts++ >= PREREQUISITE_ATTEMPTS_MAX) {
            return false;
        }
        MemberLink link = links().toLeader();
        if (link != null) {
            prerequisite.accept(link);
        }
        scheduler.restartAfterSuspension(
                reply, new HandlerSuspendedException(links().fence(), /* survivesDisconnect= */ false));
        return true;
    }

    private boolean forwardToShardOwner(PendingReply reply, ShardNotServedException notServed) {
        // These errors are final: a copy of a group has no group to forward to, and an outdated group gets no requests.
        boolean isFinal =
                notServed.code() == ErrorCode.CLUSTER_REFUSED || notServed.code() == ErrorCode.FEATURE_NOT_READY;
        SynapException refusal = isFinal ? notServed : access.forwardingRefusal(notServed.shard());
        // The receiver can split some commands that span groups.
        if (refusal != null
                && !(refusal.code() == ErrorCode.CROSS_SLOT && CommandScatter.SPLIT.contains(reply.commandName()))) {
            ReplyScheduler.fail(reply, refusal);
            return false;
        }
        return forwardOrFail(reply, notServed.shard(), notServed);
    }

    private boolean forwardOrFail(PendingReply reply, int shard, SynapException fallbackError) {
        scheduler.endSlice();
        if (reply.tryForward(shard)) {
            return true;
        }
        ReplyScheduler.fail(reply, fallbackError.code() == ErrorCode.MOVED ? movedError(shard) : fallbackError);
        return false;
    }

    private SynapException movedError(int shard) {
        return new SynapException(
                ErrorCode.MOVED,
                "group " + node.groups().owner(shard) + " of the cluster serves shard " + shard
                        + ", and this request cannot be forwarded; connect to that group");
    }
}
