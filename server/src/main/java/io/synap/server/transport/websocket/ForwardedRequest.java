package io.synap.server.transport.websocket;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.server.core.command.DeliveryFields;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.command.LeaderForwardingPolicy.Attempt;
import io.synap.server.core.command.LeaderForwardingPolicy.Transport;
import io.synap.server.core.dispatch.RequestShards;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ShardGroupTopology;
import java.nio.charset.StandardCharsets;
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

    /**
     * The shards that the request uses; bit i is shard i. It is 0 if the request is routed by its subscription, or to
     * this group's leader.
     */
    long shards;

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

    /** Whether the request may have spent some of its time on another group, so that its timeout says nothing about this one. */
    boolean hasAwaitedOwner;

    /** Whether the request must not go to this group's leader yet, because a direct request could be executed after it. */
    boolean isHeld;

    ForwardedRequest(WebSocketCommandCall call, int shard, long shards, @Nullable String targetSubscription) {
        this.call = call;
        this.shard = shard;
        this.shards = shards;
        this.targetSubscription = targetSubscription;
        this.deadlineNanos = sentNanos + call.routingNanosLeft;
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
     * Returns whether the request goes to this group's leader, instead of following a shard, a subscription or the
     * request that it cancels.
     */
    boolean isForLeader() {
        return shard == ShardGroupTopology.LEADER && targetSubscription == null && call.cancelTargetNumber == 0;
    }

    /** Returns whether a follower has routed the request to another group, past its own leader. */
    boolean isDirect() {
        return call.directRoute != null && shard != ShardGroupTopology.LEADER;
    }

    /** Routes the request by one shard, or to this group's leader if that is {@link ShardGroupTopology#LEADER}. */
    void routeBy(int routingShard) {
        shard = routingShard;
        shards = routingShard == ShardGroupTopology.LEADER ? 0 : 1L << routingShard;
    }

    /** Returns the shards that the request may use, as far as a follower can tell; bit i is shard i. */
    long possibleShards() {
        return call.possibleShards.mask();
    }

    /** Returns those of the {@link #possibleShards} that the request may write. */
    long writtenShards() {
        CommandSpec command = call.command();
        boolean isRoutedByFollower = isDirect() || (isForLeader() && !call.isForPathSubscription());
        return isRoutedByFollower && command != null && RequestShards.writes(command) ? possibleShards() : 0;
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
            long shardMask = argumentShards(request.call);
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

    /** Returns the mask of the shards that the arguments name, or -1 (all shards) if they are unknown. */
    static long argumentShards(WebSocketCommandCall call) {
        CommandSpec command = call.command();
        if (command == null) {
            return -1L;
        }
        if (!command.needsData()) {
            return 0;
        }
        long shardMask = command.resourceArguments().isEmpty() ? -1L : 0;
        for (CommandSpec.ResourceArgument nameSpec : command.resourceArguments()) {
            JsonNode name = call.payload().find(nameSpec.argument());
            shardMask |= name != null && name.isTextual()
                    ? 1L << HashSlots.shardOf(name.textValue().getBytes(StandardCharsets.UTF_8))
                    : -1L;
        }
        return shardMask;
    }
}
