package io.synap.server.transport.websocket;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.LeaderRequiredException;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ShardGroupTopology;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The forwarded requests of one WebSocket that have no reply yet. The {@link ShardGroupForwarder} adds and sends them,
 * and the links complete them here. Each counts as a running command of the connection, which limits their number and
 * memory. Confined to its event loop.
 */
final class PendingRequests {
    private final WebSocketConnection connection;
    private final RemoteSubscriptions subscriptions;

    /** The requests by their request number, which is the client's order. */
    private final TreeMap<Long, ForwardedRequest> requests = new TreeMap<>();

    /** The request that all later commands wait for: one that may end a subscription, or that runs locally in its turn. */
    private @Nullable ForwardedRequest barrierRequest;

    private long lastUsedNanos = System.nanoTime();

    PendingRequests(WebSocketConnection connection) {
        this.connection = connection;
        this.subscriptions = new RemoteSubscriptions(connection);
    }

    RemoteSubscriptions subscriptions() {
        return subscriptions;
    }

    void add(ForwardedRequest request) {
        WebSocketCommandCall call = request.call;
        requests.put(call.requestNumber(), request);
        if (call.awaitsEarlierRequests() || (request.targetSubscription != null && !call.isFlowControl())) {
            barrierRequest = request;
        }
        subscriptions.reserve(call, request.shard);
    }

    @Nullable
    ForwardedRequest find(long number) {
        return requests.get(number);
    }

    /** Returns a copy of the requests, in the client's order. */
    List<ForwardedRequest> all() {
        return List.copyOf(requests.values());
    }

    boolean isEmpty() {
        return requests.isEmpty();
    }

    long idleNanos(long now) {
        return requests.isEmpty() ? now - lastUsedNanos : 0;
    }

    boolean hasBarrier() {
        return barrierRequest != null;
    }

    boolean hasAnyOn(ForwardingLinkClient link) {
        return hasBefore(Long.MAX_VALUE, pending -> pending.link == link);
    }

    /** Returns whether a pending request with a lower number matches the filter. */
    boolean hasBefore(long number, Predicate<ForwardedRequest> filter) {
        for (ForwardedRequest pending : requests.headMap(number).values()) {
            if (filter.test(pending)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the shards that a request must not access locally, because earlier requests for them are pending. */
    long shardsBefore(long number) {
        long shards = 0;
        for (ForwardedRequest pending : requests.headMap(number).values()) {
            shards |= pending.shards.mask();
        }
        return shards;
    }

    /**
     * Cancels a request that is still queued here, and returns whether it did. A retry is not cancelled here, because
     * its first attempt may have been executed and the leader may hold its result.
     *
     * @throws LeaderRequiredException if the request is in flight or a retry, so that the cancel follows it
     */
    boolean tryCancelQueued(WebSocketCommandCall target, WebSocketCommandCall cancel) {
        ForwardedRequest request = requests.get(target.requestNumber());
        if (request == null) {
            return false;
        }
        if (request.link != null || target.isRetry()) {
            cancel.cancelTargetNumber = target.requestNumber();
            throw new LeaderRequiredException();
        }
        fail(target.requestNumber(), ErrorCode.CANCELLED);
        return true;
    }

    /**
     * Removes a pending request. Also discards the cached read fence (ReadIndex), so that later reads see the request's
     * effect.
     */
    ForwardedRequest removeAndDiscardReadFence(long number) {
        ForwardedRequest request = Objects.requireNonNull(requests.remove(number));
        lastUsedNanos = System.nanoTime();
        connection.pipeline().getOrCreateFailover().discardReadFence();
        if (request == barrierRequest) {
            barrierRequest = null;
        }
        return request;
    }

    /** Called before the reply to a request is delivered. Returns whether to pass it to the client. */
    boolean onReplyStart(long number) {
        WebSocketCommandCall call = Objects.requireNonNull(requests.get(number)).call;
        call.beforeReply(subscriptions.has(number));
        return !call.isResubscription();
    }

    /** Replaces a reply with an error if this node has no memory for it, and returns whether it did. */
    boolean dropReplyIfOverBudget(long number, int bytes) {
        ForwardedRequest request = Objects.requireNonNull(requests.get(number));
        boolean drops = !subscriptions.has(number) && request.call.mustDropForReplyBudget(bytes);
        if (drops) {
            removeAndDiscardReadFence(number).call.refuseForMemory();
        }
        return drops;
    }

    /**
     * Completes a request whose reply has been written to the client's output. Its local call is abandoned, which ends
     * it without a second reply.
     */
    void onReplyComplete(long number) {
        ForwardedRequest request = removeAndDiscardReadFence(number);
        subscriptions.opened(request);
        request.call.abandon();
    }

    /**
     * Fails a request that the other node has cancelled. The reply to the cancel itself follows; if the link is lost
     * before that, this node replies with the same result.
     */
    void onCancelled(long number) {
        fail(number, ErrorCode.CANCELLED);
        requests.tailMap(number).values().stream()
                .filter(pending -> pending.call.cancelTargetNumber == number)
                .findFirst()
                .ifPresent(cancel -> cancel.call.isTargetCancelled = true);
    }

    /** Queues a request again that the other node has returned unexecuted. */
    void onReturned(ForwardingLinkClient link, long number, int shard) {
        ForwardedRequest request = Objects.requireNonNull(requests.get(number));
        if (shard != ShardGroupTopology.LEADER) {
            request.confirmShard(shard, 1L << shard);
        }
        link.closedShardMask |= request.shards.mask();
        if (link.group != ShardGroupTopology.OWN) {
            connection.endpoint().node().groups().reportPossiblyStale(link.group);
        }
        // The delay lets this node learn the shard's owner. It ends as soon as the request has another destination.
        request.scheduleRetry(TimeUnit.MILLISECONDS.toNanos(LeaderTracker.LEADER_POLL_MILLIS));
    }

    /** Fails a pending request with an error reply. */
    void fail(long number, ErrorCode code) {
        if (!connection.isClosing()) {
            subscriptions.ended(number);
            removeAndDiscardReadFence(number).call.refuse(code);
        }
    }

    void abandonAll() {
        requests.values().forEach(pending -> pending.call.abandon());
        requests.clear();
        subscriptions.clear();
        barrierRequest = null;
    }
}
