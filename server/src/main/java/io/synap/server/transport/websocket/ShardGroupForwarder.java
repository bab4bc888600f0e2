package io.synap.server.transport.websocket;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.LeaderRequiredException;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.core.topology.ShardGroupTopology;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the requests and subscriptions of one connection to the own leader, or to the shard groups that serve them.
 * Confined to its event loop.
 *
 * <p>Only this end decides where a request goes, so requests cannot loop. Requests for a shard keep their order,
 * because they are in flight to one group at a time: the next one goes elsewhere, or is executed here, only when the
 * earlier ones are answered or have come back. Each request counts as a running command of the connection, which limits
 * their number and their memory. A cancel follows its target.
 *
 * <p>A follower does not know the shards of a request. It sends all to its leader in the client's order, and the leader forwards
 * them to other groups. The next link to a group opens only when the requests of the last one are settled.
 */
final class ShardGroupForwarder {

    private static final int OWN = ShardGroupTopology.OWN;
    private static final int UNAUTHORIZED = 401;
    private static final int SERVER_ERROR = 500;
    private static final long IDLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(LeaderTracker.LOOK_MILLIS);

    /** The ordering constraints of the unanswered requests before the present one. */
    private static final class Predecessors {
        /** The shards of those that wait here. */
        long heldShards;

        boolean forLeader;
        boolean sequential;

        /** Whether one would be overtaken by a request to the own leader. */
        boolean elsewhere;
    }

    private final WebSocketConnection connection;
    private final ShardGroupTopology groups;

    /** By {@link WebSocketCommandCall#number}, which is the client's order. */
    private final TreeMap<Long, ForwardedRequest> requests = new TreeMap<>();

    private final RemoteSubscriptions subscriptions;

    private final Map<Integer, ForwardingLinkClient> links = new HashMap<>();

    /** Groups for which a request has waited without success. Further ones fail at once, so that they do not hold up the connection. */
    private final Set<Integer> leaderless = new HashSet<>();

    /** A request that may end a subscription, or that runs here after earlier ones. Commands wait for it. */
    private @Nullable ForwardedRequest closing;

    private boolean retryScheduled;
    private long usedNanos = System.nanoTime();

    ShardGroupForwarder(WebSocketConnection connection) {
        this.connection = connection;
        this.groups = connection.loop().commands().access().groups();
        this.subscriptions = new RemoteSubscriptions(connection);
    }

    RemoteSubscriptions subscriptions() {
        return subscriptions;
    }

    /** Whether such a request before this one has no answer yet. */
    boolean hasBefore(long number, Predicate<ForwardedRequest> which) {
        for (ForwardedRequest each : requests.headMap(number).values()) {
            if (which.test(each)) {
                return true;
            }
        }
        return false;
    }

    boolean hasLeaderLink() {
        return links.containsKey(OWN);
    }

    boolean isBlocked() {
        return closing != null;
    }

    /** The shards that a request must not use here, because earlier ones for them have no answer yet. */
    long shardsBefore(long number) {
        long shards = 0;
        for (ForwardedRequest each : requests.headMap(number).values()) {
            shards |= each.shards;
        }
        return shards;
    }

    /** Takes a request. The next turn sends it. */
    void add(WebSocketCommandCall call, int shard, long shards) {
        String follows = subscriptions.takeAsked();
        ForwardedRequest request = new ForwardedRequest(call, shard, follows == null ? shards : 0, follows);
        requests.put(call.number(), request);
        if (call.awaitsEarlier() || (follows != null && !call.isFlowControl())) {
            closing = request;
        }
        subscriptions.reserve(call, shard);
        connection.touch();
    }

    /**
     * Cancels a request that no node has executed. A retry is left to the leader, which may remember its result.
     *
     * @throws LeaderRequiredException if another node has the request, so that the cancel is forwarded there
     */
    boolean cancel(WebSocketCommandCall target, WebSocketCommandCall cancel) {
        ForwardedRequest request = requests.get(target.number());
        if (request != null && request.link != null) {
            cancel.cancelTarget = target.number();
            throw new LeaderRequiredException();
        }
        if (request == null || target.isRetry()) {
            return false;
        }
        fail(target.number(), ErrorCode.CANCELLED);
        return true;
    }

    /** Sends or executes the waiting requests as far as their order allows. */
    void turn() {
        updateLinks();
        for (ForwardingLinkClient link : links.values()) {
            link.renewLogin();
            link.busyShards = 0;
        }
        for (ForwardedRequest each : requests.values()) {
            if (each.link != null) {
                each.link.busyShards |= each.shards;
            }
        }
        long now = System.nanoTime();
        Predecessors before = new Predecessors();
        for (ForwardedRequest each : List.copyOf(requests.values())) {
            if (each.link == null && !connection.isClosing()) {
                advance(each, before, now);
            }
            // If it was executed here, it can have been added again.
            ForwardedRequest left = requests.get(each.call.number());
            if (left != null) {
                note(left, before);
            }
        }
        List.copyOf(links.values()).forEach(ForwardingLinkClient::flush);
    }

    /** Ends the links that former leaders have drained, and opens that of a subscription by path. */
    private void updateLinks() {
        for (ForwardingLinkClient link : List.copyOf(links.values())) {
            if (link.isDraining() && !hasBefore(Long.MAX_VALUE, each -> each.link == link)) {
                link.close();
                lost(link, CloseCode.GOING_AWAY, "");
            }
        }
        if (failover().forwardedPath() != null && !connection.isClosing() && link(OWN) == null) {
            scheduleRetry();
        }
    }

    private ConnectionFailover failover() {
        return connection.commands().failover();
    }

    private void note(ForwardedRequest request, Predecessors before) {
        before.forLeader |= request.isForLeader();
        before.sequential |= request.isSequential();
        if (request.link == null) {
            before.heldShards |= request.shards;
            before.elsewhere |= request.follows == null;
            scheduleRetry();
        } else {
            before.elsewhere |= request.link != links.get(OWN) && !request.call.waits();
        }
    }

    private void advance(ForwardedRequest request, Predecessors before, long now) {
        if (connection.loop().isFollower()) {
            request.shard = ShardGroupTopology.LEADER;
            request.shards = 0;
        }
        boolean hasLeft = connection.isClosed() || connection.closing().isLingering();
        if (hasLeft && (request.call.waits() || request.call.subscriptionName() != null)) {
            // Nobody would take its deliveries.
            subscriptions.ended(request.call.number());
            remove(request.call.number()).call.abandon();
        } else if (request.call.cancelTarget != 0) {
            followTarget(request, now);
        } else if (request.call.awaitsEarlier()) {
            if (connection.loop().isFollower() ? !before.sequential : !before.forLeader) {
                executeHere(request);
            }
        } else if (now - request.deadlineNanos > 0) {
            giveUp(request);
        } else if (request.isForLeader()) {
            startOnLeader(request, before, now);
        } else if ((request.shards & before.heldShards) == 0 && now - request.sentNanos >= 0) {
            start(request, now);
        }
    }

    private void followTarget(ForwardedRequest cancel, long now) {
        ForwardedRequest target = requests.get(cancel.call.cancelTarget);
        if (target == null || target.link == null) {
            executeHere(cancel);
        } else {
            send(cancel, target.link, now);
        }
    }

    private void startOnLeader(ForwardedRequest request, Predecessors before, long now) {
        boolean isRemote =
                connection.commands().link() == null && (connection.loop().isFollower() || request.call.isForPath());
        if (isRemote && !request.call.isInAbortedTransaction()) {
            ForwardingLinkClient link = now - request.sentNanos < 0 ? links.get(OWN) : link(OWN);
            if (link != null && link.isOpen() && !before.elsewhere) {
                send(request, link, now);
            }
        } else if (!before.forLeader) {
            executeHere(request);
        }
    }

    private void start(ForwardedRequest request, long now) {
        if (request.follows != null) {
            if (!(connection.session().peek(request.follows) instanceof RemoteSubscriptions.Placeholder away)) {
                executeHere(request);
            } else if (away.link != null && away.link.isOpen()) {
                send(request, away.link, now);
            }
            return;
        }
        int group = groups.server(request.shard);
        if (group == groups.self()) {
            executeHere(request);
        } else if (group != 0) {
            ForwardingLinkClient link = link(group);
            if (link != null && link.isOpen()) {
                leaderless.remove(group);
                send(request, link, now);
            } else if (link == null && leaderless.contains(group)) {
                fail(request.call.number(), ErrorCode.NO_LEADER);
            } else {
                groups.suspect(group);
            }
        }
    }

    /** Null if the group has no leader. */
    private @Nullable ForwardingLinkClient link(int group) {
        ForwardingLinkClient link = links.get(group);
        Server leader = link == null ? leader(group) : null;
        if (leader != null && leader.ports().http() != 0) {
            link = new ForwardingLinkClient(connection, this);
            links.put(group, link);
            link.connect(leader, group == OWN ? failover().forwardedPath() : null);
        }
        return link;
    }

    private @Nullable Server leader(int group) {
        return group == OWN ? connection.loop().readyLeader() : groups.leader(group);
    }

    private int groupOf(ForwardedRequest request) {
        return request.shard == ShardGroupTopology.LEADER ? OWN : groups.server(request.shard);
    }

    /** Whether requests for these shards are in flight on another link than this one. */
    private boolean areBusy(long shards, @Nullable ForwardingLinkClient except) {
        for (ForwardingLinkClient each : links.values()) {
            if (each != except && (each.busyShards & shards) != 0) {
                return true;
            }
        }
        return false;
    }

    private void send(ForwardedRequest request, ForwardingLinkClient link, long now) {
        long reopened = link.closedShards & request.shards;
        if (areBusy(request.shards, link) || (link.busyShards & reopened) != 0) {
            return;
        }
        link.closedShards &= ~reopened;
        link.busyShards |= request.shards;
        request.link = link;
        request.sentNanos = now;
        connection.loop().count(MemberLinks.Event.FORWARDED);
        link.send(request.call.header(request.shards, reopened, request.isForLeader()), request.call.encoded());
    }

    private void executeHere(ForwardedRequest request) {
        if (!areBusy(request.shards, null) && !connection.commands().isHeld()) {
            subscriptions.ended(request.call.number());
            request.keepDeadline();
            connection.commands().executeAgain(remove(request.call.number()).call);
        }
    }

    private void giveUp(ForwardedRequest request) {
        if (request.isForLeader()) {
            failover().closeWithoutLeader();
            return;
        }
        int group = groupOf(request);
        ForwardingLinkClient link = links.get(group);
        boolean unreached = group != 0 && group != groups.self() && (link == null || !link.isOpen());
        if (unreached) {
            leaderless.add(group);
        }
        fail(request.call.number(), unreached ? ErrorCode.NO_LEADER : ErrorCode.SHARD_MOVING);
    }

    private void scheduleRetry() {
        if (!retryScheduled) {
            retryScheduled = true;
            Runnable look = () -> {
                retryScheduled = false;
                connection.touch();
            };
            var _ = connection.executor().schedule(look, LOOK_NANOS, TimeUnit.NANOSECONDS);
        }
    }

    private ForwardedRequest remove(long number) {
        ForwardedRequest request = Objects.requireNonNull(requests.remove(number));
        usedNanos = System.nanoTime();
        failover().discardFence();
        if (request == closing) {
            closing = null;
        }
        return request;
    }

    // What the links report.

    /** The answer arrives next. Returns whether it is for the client. */
    boolean answering(long number) {
        WebSocketCommandCall call = Objects.requireNonNull(requests.get(number)).call;
        call.announceAnswer(subscriptions.has(number));
        return !call.isResubscription();
    }

    /** Replaces an answer with an error if this node has no memory for it, and returns whether it did. */
    boolean dropsAnswer(long number, int bytes) {
        ForwardedRequest request = Objects.requireNonNull(requests.get(number));
        boolean drops = !subscriptions.has(number) && request.call.exceedsBudget(bytes);
        if (drops) {
            remove(number).call.refuseForMemory();
        }
        return drops;
    }

    /** The answer is in the client's output. */
    void answered(long number) {
        ForwardedRequest request = remove(number);
        subscriptions.opened(request);
        request.call.abandon();
    }

    /** The cancel's own reply follows. If the link is lost before that, the cancel is answered here with the same result. */
    void cancelled(long number) {
        fail(number, ErrorCode.CANCELLED);
        requests.tailMap(number).values().stream()
                .filter(each -> each.call.cancelTarget == number)
                .findFirst()
                .ifPresent(cancel -> cancel.call.hasCancelled = true);
    }

    void returned(ForwardingLinkClient link, long number, int shard) {
        ForwardedRequest request = Objects.requireNonNull(requests.get(number));
        link.closedShards |= request.shards;
        if (shard != ShardGroupTopology.LEADER) {
            request.shard = shard;
            request.shards |= 1L << shard;
        }
        // This node needs a moment to learn where the shard is.
        request.takeBack(LOOK_NANOS);
    }

    /** Answers a request for which no other node has a reply. */
    void fail(long number, ErrorCode code) {
        if (!connection.isClosing()) {
            subscriptions.ended(number);
            remove(number).call.refuse(code);
        }
    }

    /**
     * A link could not be opened. It is retried, unless the client is refused there.
     *
     * @param status that of the handshake; 0 without a response
     */
    void unreachable(ForwardingLinkClient link, int status) {
        boolean hasPath = link == links.get(OWN) && failover().forwardedPath() != null;
        if (hasPath && status != 0 && status < SERVER_ERROR) {
            connection.close(CloseCode.ofStatus(status), "the leader has refused the subscription");
        } else if (status == UNAUTHORIZED) {
            for (ForwardedRequest each : List.copyOf(requests.values())) {
                if (each.link == null && each.follows == null && links.get(groupOf(each)) == link) {
                    fail(each.call.number(), ErrorCode.WRONG_CREDENTIALS);
                }
            }
        }
        links.values().remove(link);
        scheduleRetry();
    }

    /** Whether the other end of a link can have a request, a subscription or a transaction of this client. */
    boolean isUsed(ForwardingLinkClient link) {
        return hasBefore(Long.MAX_VALUE, each -> each.link == link)
                || subscriptions.isAnyOn(link)
                || (link == links.get(OWN) && failover().dependsOnLeader());
    }

    /** A link has ended. If the other node has closed it because of the client, the client gets the same close code. */
    void lost(ForwardingLinkClient link, int code, String reason) {
        boolean isOwn = link == links.get(OWN);
        boolean isUsed = isUsed(link);
        links.values().remove(link);
        List<ForwardedRequest> inFlight =
                requests.values().stream().filter(each -> each.link == link).toList();
        boolean hasFailed = code == CloseCode.GOING_AWAY || code == CloseCode.ABNORMAL;
        if (code == CloseCode.DISCONNECTED || connection.closing().isLingering() || (isUsed && !hasFailed)) {
            connection.close(code, reason);
        } else if (isUsed && (link.isCut() || !connection.loop().servesOwnClients())) {
            failover().closeWithLeaderLost();
        } else if (!isOwn || failover().survivesLeader(link.isDraining() && inFlight.isEmpty())) {
            repeat(inFlight);
            subscriptions.lost(link);
            connection.touch();
        }
    }

    private void repeat(List<ForwardedRequest> inFlight) {
        ForwardedRequest.unrepeatable(inFlight).forEach(each -> fail(each.call.number(), ErrorCode.LEADER_LOST));
        for (ForwardedRequest each : inFlight) {
            if (requests.containsKey(each.call.number())) {
                connection.loop().count(MemberLinks.Event.REPEATED);
                each.call.repeated();
                each.takeBack(0);
                if (!subscriptions.has(each.call.number())) {
                    subscriptions.reserve(each.call, each.shard);
                }
            }
        }
    }

    /** Closes the link to the own leader if it is idle, so that a subscriber costs the leader no socket. */
    void sweep(long now) {
        ForwardingLinkClient link = links.get(OWN);
        if (link != null
                && requests.isEmpty()
                && now - usedNanos > IDLE_NANOS_MAX
                && !subscriptions.isAnyOn(link)
                && !failover().dependsOnLeader()) {
            links.remove(OWN);
            link.close();
        }
    }

    /** Lets the links read again, if the client has taken enough. */
    void resume() {
        links.values().forEach(ForwardingLinkClient::resume);
    }

    /** The client has left. */
    void close() {
        links.values().forEach(ForwardingLinkClient::close);
        links.clear();
        requests.values().forEach(each -> each.call.abandon());
        requests.clear();
        subscriptions.clear();
        closing = null;
    }
}
