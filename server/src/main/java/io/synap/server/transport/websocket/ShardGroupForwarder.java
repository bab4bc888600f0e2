package io.synap.server.transport.websocket;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.core.topology.ShardGroupTopology;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the requests and subscriptions of one WebSocket to this group's leader, or to the shard groups that serve
 * them. It has at most one {@link ForwardingLinkClient} for each group. Confined to its event loop.
 *
 * <p>A request is either queued here or in flight on a link. {@link #processRequests} visits the queued requests in the
 * client's order, and sends each one, executes it locally, or leaves it queued. The other node replies, or returns the
 * request unexecuted, which queues it again. Only this side decides where a request goes, so requests cannot loop. A
 * cancel goes where its target went.
 *
 * <p>There is one ordering rule: the requests for a shard are in flight to one group at a time. The next one goes
 * elsewhere, or is executed locally, only when the earlier ones have been replied to or returned. A request whose shards
 * are unknown counts as using all of them. Long polls are the exception, because they may never end: they hold up only
 * the requests that name one of their shards, and no shard of another group.
 *
 * <p>When a link is lost, the requests that are safe to retry are queued again, and the others fail with LEADER_LOST.
 * The next link to a group opens only after the requests of the previous one are settled. A request that finds no node
 * before its deadline fails; if it has waited only for this group's leader, the connection is closed.
 */
final class ShardGroupForwarder {

    /** The key in {@link #links} of the link to this group's leader. It is a marker, not the group's actual number. */
    private static final int OWN_GROUP = ShardGroupTopology.OWN;

    private static final int HTTP_UNAUTHORIZED = 401;
    private static final int HTTP_SERVER_ERROR = 500;
    private static final long IDLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);
    private static final long LEADER_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(LeaderTracker.LEADER_POLL_MILLIS);

    /** The ordering constraints that the pending earlier requests impose on the current request. */
    private static final class Predecessors {
        /** The shards that the earlier requests block which are still queued here. */
        long queuedShards;

        /** Whether an earlier request goes to this group's leader. */
        boolean anyForLeader;

        /**
         * Whether an earlier request must get its reply before a later one starts; see
         * {@link ForwardedRequest#isSequential}.
         */
        boolean anySequential;

        /** Whether an earlier request for this group's leader is still queued here. */
        boolean anyQueuedForLeader;
    }

    final PendingRequests requests;

    private final WebSocketConnection connection;
    private final DataNode node;
    private final ShardGroupTopology topology;
    private final Map<Integer, ForwardingLinkClient> links = new HashMap<>();

    /**
     * The groups for which a request has timed out waiting for a leader. Further requests to them fail at once, so that
     * they do not stall the connection.
     */
    private final Set<Integer> leaderlessGroups = new HashSet<>();

    /** Whether the link to this group's leader is that of a {@linkplain LeaderForwardingPolicy#isRelay relay}. */
    private boolean isRelay;

    private boolean retryScheduled;

    ShardGroupForwarder(WebSocketConnection connection) {
        this.connection = connection;
        this.node = connection.endpoint().node();
        this.topology = node.groups();
        this.requests = new PendingRequests(connection);
        this.isRelay = LeaderForwardingPolicy.isRelay(node);
    }

    /** The link for the subscription of the handshake's URL also relays, because it can be tunnelled to another group. */
    boolean isRelay() {
        return isRelay || connection.pipeline().isPathForwarded();
    }

    /** Whether a link to this group's leader has carried requests, and that leader has announced no handover. */
    boolean hasActiveLeaderLink() {
        ForwardingLinkClient link = links.get(OWN_GROUP);
        return link != null && link.hasCarriedRequest && !link.isDraining();
    }

    /**
     * Queues a request. The next call of {@link #processRequests} sends it.
     *
     * @param shard the shard that the handler could not access, or {@link ShardGroupTopology#LEADER} if none has run
     * @param shards the bit mask of all shards that the handler needs
     */
    void enqueue(WebSocketCommandCall call, int shard, long shards) {
        updateRelay(call);
        ForwardedRequest request =
                new ForwardedRequest(call, requests.subscriptions().takeReferencedName());
        if (request.targetSubscription == null && shard != ShardGroupTopology.LEADER) {
            request.confirmShard(shard, shards);
        } else if (request.isForLeader() && !call.awaitsEarlierRequests()) {
            request.shards = isRelay() ? CommandShards.UNKNOWN : call.shards();
        }
        requests.add(request);
        if (call.mayWait()) {
            connection.pipeline().getOrCreateDeferredCalls().addAwaitingData(call);
        } else if (call.changesAccounts()) {
            connection.pipeline().getOrCreateDeferredCalls().add(call);
        }
        connection.scheduleIteration();
    }

    /** A connection starts or stops relaying only while nothing of it depends on its link to this group's leader. */
    private void updateRelay(WebSocketCommandCall next) {
        if (!requests.isEmpty() || next.isFailoverRetry() || isRelay == LeaderForwardingPolicy.isRelay(node)) {
            return;
        }
        ForwardingLinkClient link = links.get(OWN_GROUP);
        if (link != null) {
            if (mayHaveClientStateOn(link)) {
                return;
            }
            closeUnusedLink(link);
        }
        isRelay = !isRelay;
    }

    /** Sends or executes the waiting requests as far as their order allows. */
    void processRequests() {
        updateLinks();
        for (ForwardingLinkClient link : links.values()) {
            link.replayLoginIfChanged();
            link.inFlightShardMask = 0;
            link.sequentialShardMask = 0;
        }
        long now = System.nanoTime();
        Predecessors predecessors = new Predecessors();
        for (ForwardedRequest pending : requests.all()) {
            if (pending.link == null && !connection.isClosing()) {
                routeQueuedRequest(pending, predecessors, now);
            }
            // A request that was executed locally may have been queued again.
            ForwardedRequest stillPending = requests.find(pending.call.requestNumber());
            if (stillPending != null) {
                addPredecessor(stillPending, predecessors);
            }
        }
        List.copyOf(links.values()).forEach(ForwardingLinkClient::flush);
    }

    /**
     * Closes the links whose former leaders have answered or returned all requests. Opens the leader link if the
     * subscription of the handshake's URL needs it.
     */
    private void updateLinks() {
        closeUnusedLeaderLinkAfterPromotion();
        for (ForwardingLinkClient link : List.copyOf(links.values())) {
            if (link.isDraining() && !requests.hasAnyOn(link)) {
                link.close();
                onLinkLost(link, CloseCode.GOING_AWAY, "");
            }
        }
        if (failover().forwardedPathSubscription() != null
                && !connection.isClosing()
                && getOrOpenLink(OWN_GROUP) == null) {
            scheduleRetry();
        }
    }

    /**
     * A link that was still connecting when this node became the leader has no further use. Its later
     * loss would count as a failover of the transactions that run on this node.
     */
    private void closeUnusedLeaderLinkAfterPromotion() {
        ForwardingLinkClient link = links.get(OWN_GROUP);
        if (link != null
                && !link.hasCarriedRequest
                && !connection.endpoint().isFollower()
                && failover().forwardedPathSubscription() == null) {
            closeUnusedLink(link);
        }
    }

    private void closeUnusedLink(ForwardingLinkClient link) {
        links.remove(link.group);
        link.close();
    }

    private ConnectionFailover failover() {
        return connection.pipeline().getOrCreateFailover();
    }

    /**
     * Adds the ordering constraints of a pending request. If it is still queued, also schedules another routing
     * attempt.
     */
    private void addPredecessor(ForwardedRequest request, Predecessors predecessors) {
        predecessors.anyForLeader |= request.isForLeader();
        predecessors.anySequential |= request.isSequential();
        ForwardingLinkClient link = request.link;
        if (link == null) {
            predecessors.queuedShards |= request.blockedShards();
            predecessors.anyQueuedForLeader |= request.isForLeader();
            scheduleRetry();
        } else {
            link.inFlightShardMask |= request.blockedShards();
            link.sequentialShardMask |= request.isSequential() ? request.blockedShards() : 0;
        }
    }

    /** Decides the next step of a queued request: drop it, fail it, execute it locally, send it, or leave it queued. */
    private void routeQueuedRequest(ForwardedRequest request, Predecessors predecessors, long now) {
        boolean clientDisconnected = connection.isClosedByClientOrDisconnected()
                || connection.closingHandshake().isLingering();
        if (clientDisconnected && (request.call.mayWait() || request.call.subscriptionName() != null)) {
            // The client has disconnected, so nobody would receive the deliveries.
            requests.subscriptions().ended(request.call.requestNumber());
            requests.removeAndDiscardReadFence(request.call.requestNumber())
                    .call
                    .abandon();
        } else if (request.call.cancelTargetNumber != 0) {
            routeCancel(request, now);
        } else if (request.call.awaitsEarlierRequests()) {
            // This is a local command that was queued only to keep its order. It runs once the earlier requests that it
            // must not overtake are done.
            if (connection.endpoint().isFollower() ? !predecessors.anySequential : !predecessors.anyForLeader) {
                tryExecuteLocally(request);
            }
        } else if (now - request.deadlineNanos > 0) {
            failAtDeadline(request);
        } else if (request.targetSubscription != null) {
            routeBySubscription(request, request.targetSubscription, now);
        } else {
            chooseGroup(request, now);
            if (request.group == OWN_GROUP && !usesLeaderLink(request)) {
                routeLocally(request, predecessors, now);
            } else {
                routeToLink(request, predecessors, now);
            }
        }
    }

    /** The cancel of a queued retry stays queued until that retry is sent, executed locally or failed. */
    private void routeCancel(ForwardedRequest cancel, long now) {
        ForwardedRequest target = requests.find(cancel.call.cancelTargetNumber);
        if (target != null && target.link != null) {
            send(cancel, target.link, now);
        } else if (target == null || !target.call.isRetry()) {
            tryExecuteLocally(cancel);
        }
    }

    private void routeBySubscription(ForwardedRequest request, String name, long now) {
        if (!(connection.subscriptionRegistry().peek(name) instanceof RemoteSubscriptions.Placeholder placeholder)) {
            tryExecuteLocally(request);
        } else if (placeholder.link != null && placeholder.link.isOpen() && !request.isDelayed(now)) {
            send(request, placeholder.link, now);
        }
    }

    /** A leader runs the handler of a request first. A former leader returns the requests of a relay. */
    private void chooseGroup(ForwardedRequest request, long now) {
        boolean isFollower = connection.endpoint().isFollower();
        boolean staysInGroup =
                isFollower ? isRelay() || connection.pipeline().linkServer() != null : !request.isShardConfirmed;
        int group = staysInGroup ? OWN_GROUP : LeaderForwardingPolicy.destination(node, request.shard);
        long busyShards =
                request.shards.mask() & ~topology.servedShards() & inFlightElsewhere(null, /* withPolls= */ true);
        if (!isFollower && !staysInGroup && group == OWN_GROUP && busyShards != 0) {
            // The request spans groups. Here it would wait for the long polls on its other shards.
            request.shard = Long.numberOfTrailingZeros(busyShards);
            group = LeaderForwardingPolicy.destination(node, request.shard);
        }
        if (group != request.group) {
            // A retry delay applies only to the group that has returned the request.
            request.group = group;
            request.sentNanos = now;
        }
    }

    /**
     * Only a direct client's request goes to the leader link: on a follower, or if it is for the subscription of the
     * handshake's URL. A request of an aborted transaction runs locally, where it is refused.
     */
    private boolean usesLeaderLink(ForwardedRequest request) {
        return connection.pipeline().linkServer() == null
                && (connection.endpoint().isFollower() || request.call.isForPathSubscription())
                && !request.call.isInAbortedTransaction();
    }

    private void routeLocally(ForwardedRequest request, Predecessors predecessors, long now) {
        long earlierShards = predecessors.queuedShards | inFlightElsewhere(null, /* withPolls= */ true);
        // Without a confirmed shard, the handler itself refuses the shards of earlier requests.
        boolean mayStart = request.isShardConfirmed
                ? (request.shards.mask() & earlierShards) == 0
                        && (connection.endpoint().isFollower() || topology.servingGroup(request.shard) != 0)
                        && !request.isDelayed(now)
                : !predecessors.anyForLeader;
        if (mayStart) {
            tryExecuteLocally(request);
        }
    }

    private void routeToLink(ForwardedRequest request, Predecessors predecessors, long now) {
        ForwardingLinkClient link = request.isDelayed(now) ? links.get(request.group) : getOrOpenLink(request.group);
        if (link != null && link.isOpen()) {
            leaderlessGroups.remove(request.group);
            if (mustAwaitEarlierRequests(request, link, predecessors)) {
                // The earlier requests have their own deadlines. Those for a migrating shard time out together.
                request.deadlineNanos =
                        request.isShardConfirmed ? request.deadlineNanos : now + request.call.routingNanosLeft;
            } else if ((!request.isDelayed(now) || request.isForLeader()) && !mustAwaitFence(request)) {
                send(request, link, now);
            }
        } else if (link == null && leaderlessGroups.contains(request.group)) {
            requests.fail(request.call.requestNumber(), ErrorCode.NO_LEADER);
        } else if (request.group != OWN_GROUP) {
            topology.reportPossiblyStale(request.group);
        }
    }

    /** Whether this group's leader would pass a write on to an owner that can still start a lost one. */
    private boolean mustAwaitFence(ForwardedRequest request) {
        CommandSpec command = request.call.command();
        long unfenced = request.isForLeader() ? LeaderForwardingPolicy.unfencedShards(node) : 0;
        return unfenced != 0
                && command != null
                && (request.call.shards().writtenThroughLeader(command, isRelay(), topology) & unfenced) != 0;
    }

    /** Applies the ordering rule. */
    private boolean mustAwaitEarlierRequests(
            ForwardedRequest request, ForwardingLinkClient link, Predecessors predecessors) {
        long earlierShards = predecessors.queuedShards | inFlightElsewhere(link, request.awaitsLongPolls(topology));
        return (request.shards.possibleShards() & earlierShards) != 0
                || (request.isForLeader() && predecessors.anyQueuedForLeader)
                || mustAwaitReturns(request, link);
    }

    /** Returns the shards of the earlier requests that are in flight on other links than this one. */
    private long inFlightElsewhere(@Nullable ForwardingLinkClient except, boolean withPolls) {
        long shards = 0;
        for (ForwardingLinkClient link : links.values()) {
            if (link != except) {
                shards |= withPolls ? link.inFlightShardMask : link.sequentialShardMask;
            }
        }
        return shards;
    }

    /**
     * After returning a request, the other node <em>closes</em> its shards, and returns all later requests for them. They
     * are reopened only when none of those is in flight. An earlier long poll does not count: if its own shard has
     * stayed, the other node never returns it.
     */
    private boolean mustAwaitReturns(ForwardedRequest request, ForwardingLinkClient link) {
        long reopened = link.closedShardMask & request.shards.possibleShards();
        return reopened != 0
                && requests.hasBefore(
                        Long.MAX_VALUE,
                        other -> other.link == link
                                && (other.blockedShards() & reopened) != 0
                                && (!other.call.mayWait()
                                        || other.call.requestNumber() > request.call.requestNumber()));
    }

    private void send(ForwardedRequest request, ForwardingLinkClient link, long now) {
        long reopened = link.closedShardMask & request.shards.possibleShards();
        link.closedShardMask &= ~reopened;
        link.hasCarriedRequest = true;
        request.link = link;
        request.sentNanos = now;
        connection.endpoint().recordLinkEvent(MemberLinks.Event.FORWARDED);
        link.send(
                request.call.newForwardingHeader(request.shards.mask(), reopened, link.group == OWN_GROUP),
                request.call.encodeAsSingleMessage());
    }

    /** Returns the link to a group, and starts to connect if there is none. Returns null if the group has no leader. */
    private @Nullable ForwardingLinkClient getOrOpenLink(int group) {
        ForwardingLinkClient link = links.get(group);
        Server leader = link == null ? leader(group) : null;
        if (leader != null && leader.ports().http() != 0) {
            link = new ForwardingLinkClient(connection, this, requests, group);
            links.put(group, link);
            link.connect(leader, group == OWN_GROUP ? failover().forwardedPathSubscription() : null);
        }
        return link;
    }

    private @Nullable Server leader(int group) {
        return group == OWN_GROUP ? connection.endpoint().readyLeader() : topology.leader(group);
    }

    /** Executes a queued request on this node, unless an earlier command waits for log space or a webhook. */
    private void tryExecuteLocally(ForwardedRequest request) {
        if (!connection.pipeline().awaitsLogCapacityOrHook()) {
            requests.subscriptions().ended(request.call.requestNumber());
            request.saveRemainingTimeout();
            connection.pipeline().retryLocally(requests.removeAndDiscardReadFence(request.call.requestNumber()).call);
        }
    }

    private void failAtDeadline(ForwardedRequest request) {
        if (mustAwaitFence(request)) {
            requests.fail(request.call.requestNumber(), ErrorCode.NO_LEADER);
            return;
        }
        if (request.isForLeader()) {
            failover().closeWithNoLeaderError();
            return;
        }
        ForwardingLinkClient link = links.get(request.group);
        boolean isRemote = request.group != OWN_GROUP || connection.endpoint().isFollower();
        boolean isGroupUnreachable = isRemote && (link == null || !link.isOpen());
        if (isGroupUnreachable && request.group != OWN_GROUP) {
            leaderlessGroups.add(request.group);
        }
        requests.fail(request.call.requestNumber(), isGroupUnreachable ? ErrorCode.NO_LEADER : ErrorCode.SHARD_MOVING);
    }

    private void scheduleRetry() {
        if (!retryScheduled) {
            retryScheduled = true;
            Runnable wakeUp = () -> {
                retryScheduled = false;
                connection.scheduleIteration();
            };
            var _ = connection.executor().schedule(wakeUp, LEADER_POLL_NANOS, TimeUnit.NANOSECONDS);
        }
    }

    // Callbacks of the links

    /**
     * Called when a link could not be opened. It is retried, unless the other node has refused the client.
     *
     * @param status the HTTP status of the handshake; 0 without a response
     */
    void onLinkUnreachable(ForwardingLinkClient link, int status) {
        boolean carriesUrlSubscription =
                link == links.get(OWN_GROUP) && failover().forwardedPathSubscription() != null;
        if (carriesUrlSubscription && status != 0 && status < HTTP_SERVER_ERROR) {
            connection.close(CloseCode.ofStatus(status), "the leader has refused the subscription");
        } else if (status == HTTP_UNAUTHORIZED) {
            for (ForwardedRequest pending : requests.all()) {
                if (pending.link == null && pending.targetSubscription == null && pending.group == link.group) {
                    requests.fail(pending.call.requestNumber(), ErrorCode.WRONG_CREDENTIALS);
                }
            }
        }
        links.values().remove(link);
        scheduleRetry();
    }

    /** Whether the other end of a link can have a request, a subscription or a transaction of this client. */
    boolean mayHaveClientStateOn(ForwardingLinkClient link) {
        return requests.hasAnyOn(link)
                || requests.subscriptions().isAnyOn(link)
                || (link == links.get(OWN_GROUP) && failover().dependsOnLeader());
    }

    /**
     * Handles a closed link. If the other node has closed it because of the client, the client gets the same close
     * code. After a node failure, requests and subscriptions are retried where that is safe.
     */
    void onLinkLost(ForwardingLinkClient link, int code, String reason) {
        boolean isLeaderLink = link == links.get(OWN_GROUP);
        boolean isUsed = mayHaveClientStateOn(link);
        links.values().remove(link);
        List<ForwardedRequest> inFlight =
                requests.all().stream().filter(pending -> pending.link == link).toList();
        boolean isNodeFailure = code == CloseCode.GOING_AWAY || code == CloseCode.ABNORMAL;
        if (code == CloseCode.DISCONNECTED
                || connection.closingHandshake().isLingering()
                || (isUsed && !isNodeFailure)) {
            connection.close(code, reason);
        } else if (isUsed && (link.hasTruncatedReply() || !connection.endpoint().servesOwnClients())) {
            failover().closeWithLeaderLost();
        } else if (!isLeaderLink || failover().tryContinueAfterLeaderChange(link.isDraining() && inFlight.isEmpty())) {
            retryOrFailInFlight(inFlight);
            requests.subscriptions().onLinkLost(link);
            connection.scheduleIteration();
        }
    }

    private void retryOrFailInFlight(List<ForwardedRequest> inFlight) {
        ForwardedRequest.findNonRetryable(inFlight)
                .forEach(pending -> requests.fail(pending.call.requestNumber(), ErrorCode.LEADER_LOST));
        for (ForwardedRequest pending : inFlight) {
            if (requests.find(pending.call.requestNumber()) != null) {
                connection.endpoint().recordLinkEvent(MemberLinks.Event.REPEATED);
                pending.call.countFailoverRetry();
                pending.scheduleRetry(0);
                if (!requests.subscriptions().has(pending.call.requestNumber())) {
                    requests.subscriptions().reserve(pending.call, pending.shard);
                }
            }
        }
    }

    /**
     * Closes the idle links of a follower, and that to this group's leader in any role, so that a client with only local
     * subscriptions holds no socket on a leader.
     */
    void closeIdleLinks(long now) {
        if (requests.idleNanos(now) <= IDLE_NANOS_MAX) {
            return;
        }
        for (ForwardingLinkClient link : List.copyOf(links.values())) {
            if ((link.group == OWN_GROUP || connection.endpoint().isFollower()) && !mayHaveClientStateOn(link)) {
                closeUnusedLink(link);
            }
        }
    }

    /** Resumes reading from the links if the client has consumed enough output. */
    void resumeLinkReads() {
        links.values().forEach(ForwardingLinkClient::resumeReadingIfCapacity);
    }

    /** Closes all links and abandons the pending requests, after the client has disconnected. */
    void close() {
        links.values().forEach(ForwardingLinkClient::close);
        links.clear();
        requests.abandonAll();
    }
}
