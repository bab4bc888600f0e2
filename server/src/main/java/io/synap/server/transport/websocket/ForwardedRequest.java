package io.synap.server.transport.websocket;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.command.DeliveryFields;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.command.LeaderForwardingPolicy.Attempt;
import io.synap.server.core.command.LeaderForwardingPolicy.Transport;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ShardGroupTopology;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A WebSocket request that is forwarded to the leader or to another shard group, and has no reply yet. It is either
 * queued, or in flight on a link (the internal connection to that node). This class also holds the rules for which
 * requests may overtake each other, and which are safe to retry after a failover. Confined to its event loop.
 */
final class ForwardedRequest {
    static final long ROUTING_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(LeaderTracker.LEADER_WAIT_MILLIS_MAX);

    final WebSocketCommandCall call;

    /** The shard that determines the destination, or {@link ShardGroupTopology#LEADER}. */
    int shard;

    /** The shards that the request is known to use; none for a request about a subscription. */
    CommandShards shards = CommandShards.NONE;

    /** Whether a handler has found the {@link #shard}, on this node or on one that has returned the request. */
    boolean isShardConfirmed;

    /** The group that gets the request, or {@link ShardGroupTopology#OWN}. It can change while the request is queued. */
    int group = ShardGroupTopology.OWN;

    /** The name of the existing subscription that the request refers to and is routed by; null for none. */
    final @Nullable String targetSubscription;

    /** The link on which the request is in flight; null while it waits to be sent. */
    @Nullable
    ForwardingLinkClient link;

    /** The time at which the request was sent, or the earliest time at which it may be sent. */
    long sentNanos = System.nanoTime();

    /**
     * The deadline for finding a node that executes the request. Time in flight extends it, because a request can
     * long-poll on the other node.
     */
    long deadlineNanos;

    ForwardedRequest(WebSocketCommandCall call, @Nullable String targetSubscription) {
        this.call = call;
        this.shard = call.routingShard;
        this.targetSubscription = targetSubscription;
        this.deadlineNanos = sentNanos + call.routingNanosLeft;
    }

    /** Routes the request by the shard for which a handler has refused it. Only that shard's group executes it now. */
    void confirmShard(int refusedShard, long usedShards) {
        shard = refusedShard;
        shards = new CommandShards(shards.mask() | usedShards, /* isExact= */ true);
        isShardConfirmed = true;
    }

    /**
     * Saves the remaining routing timeout in the call, in case this node reroutes it. A long poll is exempt, because it
     * can outlast many failovers.
     */
    void saveRemainingTimeout() {
        // Waiting for earlier requests, or for the target of a cancel, does not count towards the timeout.
        if (!call.mayWait() && !call.awaitsEarlierRequests() && call.cancelTargetNumber == 0) {
            call.routingNanosLeft = deadlineNanos - System.nanoTime();
        }
    }

    /**
     * Returns whether the request goes to this group's leader, whose handler has not seen it yet. Such requests keep their
     * order among each other, whatever their shards are.
     */
    boolean isForLeader() {
        return group == ShardGroupTopology.OWN
                && !isShardConfirmed
                && targetSubscription == null
                && call.cancelTargetNumber == 0;
    }

    /** Returns the shards for which later requests must follow this one. A long poll holds up only those that it names. */
    long blockedShards() {
        return isSequential() ? shards.possibleShards() : shards.mask();
    }

    /**
     * Returns whether the request waits for the long polls on other links. One for several groups does not, because each
     * group can always have one. One that this group's leader will return does not either, because it then follows them.
     */
    boolean awaitsLongPolls(ShardGroupTopology topology) {
        long mask = shards.mask();
        return shards.isExact()
                && mask != 0
                && topology.isInOneGroup(mask)
                && (!isForLeader() || topology.owner(Long.numberOfTrailingZeros(mask)) == topology.ownGroup());
    }

    /**
     * Returns whether later commands of the connection must see the call's effect. They may overtake a blocking
     * command, as on a standalone server.
     */
    static boolean writes(WebSocketCommandCall call) {
        CommandSpec command = call.command();
        return command == null
                || ((command.mayWrite() || command.permission() != Permission.READ)
                        && !call.mayWait()
                        && call.subscriptionName() == null);
    }

    /**
     * Returns whether a standalone server would reply to this request before it starts the next one. That excludes
     * commands that wait, and log analysis reads, which run on other threads.
     */
    boolean isSequential() {
        CommandSpec command = call.command();
        return command == null || writes(call) || (!call.mayWait() && command.family() != CommandFamily.LOGS);
    }

    /**
     * Returns whether a later read must not overtake this request. That includes a blocking pop, which executes at once
     * if there is an element.
     */
    boolean mustPrecede(CommandSpec read) {
        CommandSpec command = call.command();
        return command == null
                || !call.mayWait()
                || (command.mayBlock() && command.writes() && command.domain() == read.domain());
    }

    boolean isDelayed(long now) {
        return now - sentNanos < 0;
    }

    /** Detaches the request from its link, so that it is sent again after a delay. */
    void scheduleRetry(long delayNanos) {
        long now = System.nanoTime();
        link = null;
        deadlineNanos += now - sentNanos;
        sentNanos = now + delayNanos;
    }

    /**
     * Returns the requests of a lost link that must not be retried. A request is retried if it is idempotent or has an
     * idempotency sequence number, unless a later write to the same shard was in flight: that write may have been
     * committed, and the retry would then run out of order. If both have sequence numbers, the next leader checks their
     * order itself. Subscription requests and leased receives are safe regardless of order.
     *
     * @param inFlight the requests in the client's order
     */
    static List<ForwardedRequest> findNonRetryable(List<ForwardedRequest> inFlight) {
        List<ForwardedRequest> nonRetryable = new ArrayList<>();
        long laterWriteShards = 0;
        long laterUnsequencedWriteShards = 0;
        for (ForwardedRequest request : inFlight.reversed()) {
            long shardMask = request.call.shards().possibleShards();
            boolean isSequenced = request.call.hasSequenceNumber();
            boolean mayBeReordered = (shardMask & (isSequenced ? laterUnsequencedWriteShards : laterWriteShards)) != 0
                    && !request.call.mayWait();
            boolean isRecoverable = request.isAboutSubscription() || request.isLeasedReceive();
            if (!mayRetry(
                    request.call.command(),
                    isRecoverable,
                    isSequenced,
                    mayBeReordered,
                    request.call.failoverRetries())) {
                nonRetryable.add(request);
            }
            if (writes(request.call)) {
                laterWriteShards |= shardMask;
                laterUnsequencedWriteShards |= isSequenced ? 0 : shardMask;
            }
        }
        return nonRetryable.reversed();
    }

    private boolean isAboutSubscription() {
        return targetSubscription != null || call.subscriptionName() != null;
    }

    /**
     * Returns whether the request is a blocking receive with leases. It is safe to retry, because lost deliveries are
     * redelivered when their leases expire.
     */
    private boolean isLeasedReceive() {
        CommandSpec command = call.command();
        // A receive command is recognized by its no_ack argument. It uses leases unless the request sets that argument.
        JsonNode noAck = call.payload().find(DeliveryFields.NO_ACK);
        return command != null
                && command.mayBlock()
                && (noAck == null || !noAck.asBoolean(true))
                && command.argumentSchema().fields().stream()
                        .anyMatch(field -> field.name().equals(DeliveryFields.NO_ACK.name()));
    }

    static boolean mayRetry(
            @Nullable CommandSpec command,
            boolean isRecoverable,
            boolean isSequenced,
            boolean mayBeReordered,
            int retries) {
        Attempt attempt = isSequenced ? Attempt.NUMBERED : Attempt.PLAIN;
        if (isRecoverable) {
            attempt = Attempt.TRANSIENT;
        } else if (mayBeReordered) {
            attempt = Attempt.OVERTAKEN;
        }
        return LeaderForwardingPolicy.mayRetry(Transport.WEBSOCKET, command, attempt, retries);
    }
}
