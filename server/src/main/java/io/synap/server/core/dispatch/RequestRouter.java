package io.synap.server.core.dispatch;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.LeaderForwardingPolicy;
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

/** Fences the requests that a follower executes, and forwards those for its leader or another shard group. Confined to one event loop. */
final class RequestRouter {
    /** A failover can lose one attempt. After these the leader executes the request, and reports why it refuses. */
    private static final int PREREQUISITES_MAX = 2;

    private final DataNode node;
    private final ShardAccessor access;
    private final ReplyScheduler scheduler;

    /** The long polls, which do not notice by themselves that this node has stopped leading. */
    final Set<LongPoll> polls = new LinkedHashSet<>();

    RequestRouter(DataNode node, ShardAccessor access, ReplyScheduler scheduler) {
        this.node = node;
        this.access = access;
        this.scheduler = scheduler;
    }

    private MemberLinks links() {
        return Objects.requireNonNull(node.leadership()).links();
    }

    /** Returns if the command runs here and now. */
    void route(PendingReply reply, CommandSpec command) {
        if (node.leadership() == null) {
            return;
        }
        RequestRoute route = reply.route(command);
        reply.runsOnMember(route == RequestRoute.LOCAL || route == RequestRoute.FENCED);
        if (route == RequestRoute.FORWARDED) {
            throw new LeaderRequiredException();
        }
        if (route == RequestRoute.FENCED) {
            passFence(reply);
        }
    }

    private void passFence(PendingReply reply) {
        CompletableFuture<Long> fence = reply.fence(links());
        if (!fence.isDone()) {
            throw new HandlerSuspendedException(fence, false);
        }
        if (fence.isCompletedExceptionally()) {
            throw new SynapException(ErrorCode.NO_LEADER);
        }
        access.readAt(fence.join());
    }

    /** Whether a long poll has to continue on the leader. */
    boolean hasLostLeadership(PendingReply reply) {
        CommandSpec command = reply.command();
        return node.isBehindLeader()
                && command != null
                && !reply.runsOnMember()
                && reply.route(command) == RequestRoute.FORWARDED;
    }

    /** Continues a request whose handler has failed, elsewhere or later; false if that is impossible. The reply is an error then. */
    boolean reroute(PendingReply reply, RuntimeException failure) {
        if (failure instanceof ShardNotServedException away) {
            return forward(reply, away);
        }
        if (failure instanceof LeaderRequiredException required
                && (required.prerequisite == null || reply.runsOnMember())) {
            return askLeader(reply, required.prerequisite) || forward(reply, ShardGroupTopology.LEADER, required);
        }
        if (failure instanceof SynapException refusal && isAfterTransfer(reply, refusal.code())) {
            if (!access.hasChanged() && !reply.rerouted && !reply.isDeferred()) {
                reply.rerouted = true;
                scheduler.await(reply, new HandlerSuspendedException(CompletableFuture.completedFuture(null), false));
                return true;
            }
            if (!access.hasChanged()) {
                return forward(reply, ShardGroupTopology.LEADER, refusal);
            }
            ReplyScheduler.fail(reply, new SynapException(ErrorCode.LEADER_LOST));
            return false;
        }
        ReplyScheduler.fail(reply, failure);
        return false;
    }

    /** As {@link #reroute}, for a request whose earlier slices may have changed something. */
    boolean rerouteSlices(PendingReply reply, SlicedReplyWriter slices, RuntimeException failure) {
        boolean hasMoved = failure instanceof ShardNotServedException;
        if (slices.isRepeatable() || (hasMoved && !reply.writes())) {
            return reroute(reply, failure);
        }
        ReplyScheduler.fail(reply, hasMoved ? new SynapException(ErrorCode.SHARD_MOVING) : failure);
        return false;
    }

    /** As {@link #reroute}, for a request whose awaited result is a failure. */
    boolean rerouteAwaited(PendingReply reply, Throwable failure) {
        if (failure instanceof RedisCommandBridge.UnexecutedCommandException unexecuted) {
            // Other commands have used the accessor since.
            access.beginCommand();
            return reroute(reply, unexecuted.refusal);
        }
        ReplyScheduler.fail(reply, failure);
        return false;
    }

    /** The role can change between the routing of a request and its write. */
    private boolean isAfterTransfer(PendingReply reply, ErrorCode code) {
        return (code == ErrorCode.STARTING || code == ErrorCode.READ_ONLY)
                && LeaderForwardingPolicy.servesOwnClients(node)
                && !reply.who().isInProcess();
    }

    private boolean askLeader(PendingReply reply, @Nullable Consumer<MemberLink> prerequisite) {
        if (prerequisite == null || reply.prerequisites++ >= PREREQUISITES_MAX) {
            return false;
        }
        MemberLink link = links().toLeader();
        if (link != null) {
            prerequisite.accept(link);
        }
        scheduler.await(reply, new HandlerSuspendedException(links().fence(), false));
        return true;
    }

    private boolean forward(PendingReply reply, ShardNotServedException away) {
        // A copy of a shard group has no group to wait for.
        SynapException refusal = away.code() == ErrorCode.CLUSTER_REFUSED ? away : access.refusalToRepeat(away.shard());
        if (refusal != null) {
            ReplyScheduler.fail(reply, refusal);
            return false;
        }
        return forward(reply, away.shard(), away);
    }

    private boolean forward(PendingReply reply, int shard, SynapException otherwise) {
        scheduler.endSlice();
        if (reply.forward(shard)) {
            reply.refundQuota();
            return true;
        }
        ReplyScheduler.fail(reply, otherwise.code() == ErrorCode.MOVED ? elsewhere(shard) : otherwise);
        return false;
    }

    private SynapException elsewhere(int shard) {
        return new SynapException(
                ErrorCode.MOVED,
                "group " + node.groups().owner(shard) + " of the cluster serves shard " + shard
                        + ", and this request cannot be passed on; connect to that group");
    }
}
