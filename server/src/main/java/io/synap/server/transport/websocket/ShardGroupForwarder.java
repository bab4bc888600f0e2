package io.synap.server.transport.websocket;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.ResultEncoder;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the requests and subscriptions of one connection to the shard groups that serve them. Confined to its event
 * loop.
 *
 * <p>Only this end decides where a request goes, so requests cannot loop. Requests for a shard keep their order,
 * because they are in flight to one group at a time: the next one goes elsewhere, or is executed here, only when the
 * earlier ones are answered or have come back. Each request counts as a running command of the connection, which limits
 * their number and their memory.
 */
final class ShardGroupForwarder {

    private static final long WAIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(LeaderTracker.WAIT_MILLIS_MAX);
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(LeaderTracker.LOOK_MILLIS);

    /** A forwarded request without a reply. */
    private static final class ForwardedRequest {
        final WebSocketCommandCall call;

        /** The one that decides where it goes. */
        int shard;

        /** Bit i is shard i. None if it follows a subscription. */
        long shards;

        /** The name of the subscription that it is about; null for none. */
        final @Nullable String follows;

        /** Where it is; null while it waits here. */
        @Nullable
        ForwardingLinkClient link;

        /** When it was sent, or when it may be sent. */
        long sentNanos = System.nanoTime();

        /** The time in another group does not count, because a request can wait for messages there. */
        long deadlineNanos = sentNanos + WAIT_NANOS_MAX;

        ForwardedRequest(WebSocketCommandCall call, int shard, long shards, @Nullable String follows) {
            this.call = call;
            this.shard = shard;
            this.shards = shards;
            this.follows = follows;
        }
    }

    /** Keeps the name of a subscription that another group has, or is asked for. */
    private final class RemoteSubscription implements SubscriptionHandle {
        final String name;
        final int shard;

        /** Null until it is open. */
        @Nullable
        ForwardingLinkClient link;

        RemoteSubscription(String name, int shard) {
            this.name = name;
            this.shard = shard;
        }

        @Override
        public void ensureHere() {
            asked = name;
            throw ShardNotServedException.moving(shard);
        }

        @Override
        public void describe(ResultEncoder out) {
            out.name("served_by_group").number(groups.owner(shard));
        }

        @Override
        public void resume() {
            // The other group sends the events.
        }

        @Override
        public void close() {
            // It ends there with its link.
        }
    }

    private final WebSocketConnection connection;
    private final ShardGroupTopology groups;

    /** By {@link WebSocketCommandCall#number}, which is the client's order. */
    private final TreeMap<Long, ForwardedRequest> requests = new TreeMap<>();

    /** By the numbers of the requests that open them. */
    private final Map<Long, RemoteSubscription> subscriptions = new HashMap<>();

    private final Map<Integer, ForwardingLinkClient> links = new HashMap<>();

    /** Groups for which a request has waited without success. Further ones fail at once, so that they do not hold up the connection. */
    private final Set<Integer> leaderless = new HashSet<>();

    /** The subscription that the present command has asked for. */
    private @Nullable String asked;

    /** A request that may end a subscription. Commands wait for it, because they can use the name again. */
    private @Nullable ForwardedRequest closing;

    private boolean retryScheduled;

    ShardGroupForwarder(WebSocketConnection connection) {
        this.connection = connection;
        this.groups = connection.loop().commands().access().groups();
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
        String follows = asked;
        asked = null;
        ForwardedRequest request = new ForwardedRequest(call, shard, follows == null ? shards : 0, follows);
        requests.put(call.number(), request);
        if (follows != null && !call.commandName().equals("subscription.credit")) {
            closing = request;
        }
        String opens = call.subscriptionName();
        if (opens != null) {
            RemoteSubscription away = new RemoteSubscription(opens, shard);
            subscriptions.put(call.number(), away);
            connection.session().reserve(opens, call.commandName(), away);
        }
        connection.touch();
    }

    /** Sends or executes the waiting requests as far as their order allows. */
    void turn() {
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
        long held = 0;
        for (ForwardedRequest each : List.copyOf(requests.values())) {
            if (each.link != null || connection.isClosing()) {
                continue;
            }
            if (now - each.deadlineNanos > 0) {
                giveUp(each);
            } else if ((each.shards & held) == 0 && now - each.sentNanos >= 0) {
                start(each, now);
            }
            // If it was executed here, it can have been added again.
            ForwardedRequest left = requests.get(each.call.number());
            if (left != null && left.link == null) {
                held |= left.shards;
                scheduleRetry();
            }
        }
        List.copyOf(links.values()).forEach(ForwardingLinkClient::flush);
    }

    private void start(ForwardedRequest request, long now) {
        if (request.follows != null) {
            if (!(connection.session().peek(request.follows) instanceof RemoteSubscription away)) {
                executeHere(request);
            } else if (away.link != null) {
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
            }
        }
    }

    /** Null if the group has no leader. */
    private @Nullable ForwardingLinkClient link(int group) {
        ForwardingLinkClient link = links.get(group);
        Server leader = link == null ? groups.leader(group) : null;
        if (leader != null && leader.ports().http() != 0) {
            link = new ForwardingLinkClient(connection, this);
            links.put(group, link);
            link.connect(leader);
        }
        return link;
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
        WebSocketCommandCall call = request.call;
        String opens = Objects.requireNonNullElse(call.subscriptionName(), "");
        link.send(
                new ForwardedRequestHeader(call.number(), request.shards, reopened, call.ageMillis(), opens),
                call.encoded());
    }

    private void executeHere(ForwardedRequest request) {
        if (!areBusy(request.shards, null) && !connection.commands().isHeld()) {
            ended(request.call.number());
            connection.commands().executeAgain(remove(request.call.number()).call);
        }
    }

    private void giveUp(ForwardedRequest request) {
        int group = groups.server(request.shard);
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
        if (request == closing) {
            closing = null;
        }
        return request;
    }

    // What the links report.

    /** The answer is in the client's output. */
    void answered(long number) {
        ForwardedRequest request = remove(number);
        RemoteSubscription opened = subscriptions.get(number);
        if (opened != null) {
            opened.link = request.link;
        }
        request.call.abandon();
    }

    void returned(ForwardingLinkClient link, long number, int shard) {
        ForwardedRequest request = Objects.requireNonNull(requests.get(number));
        long now = System.nanoTime();
        link.closedShards |= request.shards;
        request.link = null;
        request.shard = shard;
        request.shards |= 1L << shard;
        request.deadlineNanos += now - request.sentNanos;
        // This node needs a moment to learn where the shard is.
        request.sentNanos = now + LOOK_NANOS;
    }

    /** Answers a request that no group has executed. */
    void fail(long number, ErrorCode code) {
        ended(number);
        remove(number).call.refuse(code);
    }

    /** Releases the name of the subscription that a request has opened, if any. */
    void ended(long number) {
        RemoteSubscription away = subscriptions.remove(number);
        if (away != null) {
            connection.session().release(away.name);
        }
    }

    /** A link could not be opened. It is retried, unless the client is not known there. */
    void unreachable(ForwardingLinkClient link) {
        if (link.isRefused()) {
            for (ForwardedRequest each : List.copyOf(requests.values())) {
                if (each.link == null && each.follows == null && links.get(groups.server(each.shard)) == link) {
                    fail(each.call.number(), ErrorCode.WRONG_CREDENTIALS);
                }
            }
        }
        links.values().remove(link);
    }

    /** Nobody knows what has happened to the requests on a link, so the client loses its connection as it would lose its own. */
    void lost(ForwardingLinkClient link, int code) {
        links.values().remove(link);
        if (code == CloseCode.DISCONNECTED) {
            connection.close(code, "an operator of another group has disconnected the client");
        } else if (requests.values().stream().anyMatch(each -> each.link == link)
                || subscriptions.values().stream().anyMatch(each -> each.link == link)) {
            if (code == CloseCode.UNAUTHENTICATED) {
                connection.close(
                        code, "the client is not authenticated in another group, or its permissions have changed");
            } else {
                connection.close(CloseCode.of(ErrorCode.LEADER_LOST), "the connection to another group is lost");
            }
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
