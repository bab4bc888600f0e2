package io.synap.server.cluster.forwarding;

import io.synap.replication.scheduler.Deadline;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.socket.TcpKeepAlive;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberSessionClient;
import io.synap.server.core.topology.MemberSessionClient.Ticket;
import io.synap.server.core.topology.SessionHeartbeat;
import io.synap.server.core.topology.ShardGroupTopology;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.ConnectOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes client requests from this node to the leader of a shard group. Each instance is confined to one event loop.
 *
 * <p>A transport forwards a request in three steps:
 *
 * <ol>
 * <li>{@code routeToLeader} polls until a leader is known, for at most {@link LeaderTracker#LEADER_WAIT_MILLIS_MAX}.
 * The {@link Request} is then executed locally, forwarded or failed.
 * <li>{@link #acquireTicket} gets a ticket of this node's session on that leader. The leader executes forwarded
 * requests only while their ticket is valid, which fences off late requests.
 * <li>{@code addInFlight} registers the request with an abort action, and {@link #removeInFlight} unregisters it when
 * the response arrives.
 * </ol>
 *
 * <p>A former leader may never respond. The router therefore aborts an in-flight request when its group's leader
 * changes, when the group has had no leader for three seconds, or when the ticket cannot be renewed. After a leadership
 * transfer, a request may get a grace period first. The abort action runs at most once; the transport decides whether a
 * retry is safe.
 */
public final class LeaderRouter {
    /** A request that needs a leader. Its client can have disconnected in the meantime. */
    public interface Request {
        /** Executes the request on this node, because there is no need to forward it. */
        void executeLocally();

        /** Called if no leader was reachable before the deadline. */
        void onLeaderTimeout();

        /**
         * Forwards the request to the leader.
         *
         * @param retry repeats the leader lookup; run it if this leader cannot be reached
         */
        void forward(Server leader, Runnable retry);
    }

    private record InFlight(Server leader, Ticket ticket) {}

    public static final int CONNECT_TIMEOUT_MILLIS = 2_000;

    /** The idle timeout of the connection that carries the heartbeats of a member session. */
    public static final int HEARTBEAT_IDLE_SECONDS_MAX = 5;

    private static final Logger LOG = LoggerFactory.getLogger(LeaderRouter.class);
    private static final int OPEN_TIMEOUT_SECONDS = 3;
    private static final long SWEEP_MILLIS = 250;

    /**
     * Requests to a group are aborted after it has had no known leader for this long. The delay keeps one slow status
     * response from aborting them.
     */
    private static final long LEADERLESS_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);

    private static final Duration LEADER_TIMEOUT = Duration.ofMillis(LeaderTracker.LEADER_WAIT_MILLIS_MAX);

    private final DataNode node;
    private final Vertx vertx;
    private final Context context;
    /** The in-flight requests, keyed by their abort actions. */
    private final Map<Runnable, InFlight> inFlight = new HashMap<>();
    /** The grace period of each in-flight request after a leadership transfer; 0 once its timer has started. */
    private final Map<Runnable, Long> graceMillis = new HashMap<>();

    /** The retries of requests that wait for a leader, keyed by timer ID. */
    private final Map<Long, Runnable> pendingRetries = new LinkedHashMap<>();

    /** When each group was last seen with a leader. */
    private final Map<Integer, Long> leaderSeenNanos = new HashMap<>();

    /** Created when first needed. */
    private @Nullable NetClient client;

    public LeaderRouter(DataNode node, Vertx vertx, Context context) {
        this.node = node;
        this.vertx = vertx;
        this.context = context;
        LeaderTracker leaderTracker = node.leaderTracker();
        // A standalone server has no tracker. OWN is an alias for the number of this node's group.
        if (leaderTracker != null) {
            leaderTracker.onLeader(name ->
                    context.runOnContext(changed -> abortRequestsToFormerLeaders(ShardGroupTopology.OWN, name)));
            node.groups()
                    .addLeaderListener(leader -> context.runOnContext(
                            changed -> abortRequestsToFormerLeaders(leader.group(), leader.name())));
            Runnable wake = () -> context.runOnContext(changed -> runPendingRetries());
            leaderTracker.onChange(wake);
            node.onRoleOrPlacementChange(0, wake);
            vertx.setPeriodic(SWEEP_MILLIS, _ -> {
                abortLeaderlessRequests(leaderTracker, node.scheduler().nanoTime());
                maintainSessions(leaderTracker);
            });
        }
    }

    private void runPendingRetries() {
        List<Runnable> retries = List.copyOf(pendingRetries.values());
        pendingRetries.keySet().forEach(vertx::cancelTimer);
        pendingRetries.clear();
        retries.forEach(Runnable::run);
    }

    /** Runs a retry when the leader changes, or after a pause. */
    private void scheduleRetry(Runnable attempt) {
        pendingRetries.put(
                vertx.setTimer(LeaderTracker.LEADER_POLL_MILLIS, timer -> {
                    pendingRetries.remove(timer);
                    attempt.run();
                }),
                attempt);
    }

    private void abortRequestsToFormerLeaders(int group, String leader) {
        Objects.requireNonNull(node.leaderTracker()).sessionClient().leaderChanged(group, leader);
        abortMatching(request ->
                request.leader.group() == group && !request.leader.name().equals(leader));
    }

    /** Aborts the in-flight requests to groups that have had no leader for too long. */
    private void abortLeaderlessRequests(LeaderTracker leaderTracker, long nowNanos) {
        // This node's group has a leader if another member leads, or this node does.
        if (leaderTracker.otherLeader() != null || !node.isNonLeaderMember()) {
            leaderSeenNanos.put(ShardGroupTopology.OWN, nowNanos);
        }
        for (int group : node.groups().otherGroups()) {
            if (node.groups().leader(group) != null || !leaderSeenNanos.containsKey(group)) {
                leaderSeenNanos.put(group, nowNanos);
            }
        }
        leaderSeenNanos.forEach((group, seenNanos) -> {
            if (nowNanos - seenNanos > LEADERLESS_NANOS_MAX) {
                abortMatching(request -> request.leader.group() == group);
            }
        });
    }

    /**
     * Renews the tickets in flight, keeps this node's session on the leader alive, and expires the sessions of other
     * members on this node.
     */
    private void maintainSessions(LeaderTracker leaderTracker) {
        // Abort the requests whose session has ended. The leader has closed their connections, but during a partition
        // this node would not notice.
        abortMatching(request -> !request.ticket.renew() || hasRestarted(request.leader));
        endGraceOfLostTickets();
        Server leader = leaderTracker.otherLeader();
        if (leader != null) {
            leaderTracker.sessionClient().keepOpen(leader);
        }
        // A relay needs no fence, and its leader can be too old to confirm one.
        if (!node.isNonLeaderMember() || !LeaderForwardingPolicy.isRelay(node)) {
            for (int group : node.groups().otherGroups()) {
                Server owner = currentLeader(group);
                if (owner != null) {
                    leaderTracker.sessionClient().fenceRelayedWrites(owner);
                }
            }
        }
        leaderTracker.sessionClient().tick(owner -> node.groups().shardsLedBy(owner) != 0);
        leaderTracker.sessionTable().expire();
    }

    /** A leader can be elected again after a power cut, which has closed none of its connections. Only its token differs then. */
    private boolean hasRestarted(Server leader) {
        Server current = currentLeader(leader.group());
        return current != null
                && current.name().equals(leader.name())
                && !current.token().equals(leader.token());
    }

    private @Nullable Server currentLeader(int group) {
        LeaderTracker leaderTracker = node.leaderTracker();
        return leaderTracker != null && group == ShardGroupTopology.OWN
                ? leaderTracker.leader()
                : node.groups().leader(group);
    }

    /** A former leader that is switched off or cut off cannot respond, so its requests do not wait for it any longer. */
    private void endGraceOfLostTickets() {
        graceMillis.entrySet().stream()
                .filter(grace -> grace.getValue() == 0)
                .map(Map.Entry::getKey)
                .filter(action ->
                        Objects.requireNonNull(inFlight.get(action)).ticket.isLost())
                .toList()
                .forEach(this::abort);
    }

    private void abort(Runnable abortAction) {
        if (removeInFlight(abortAction)) {
            abortAction.run();
        }
    }

    private void abortMatching(Predicate<InFlight> shouldAbort) {
        List<Runnable> abortActions = inFlight.entrySet().stream()
                .filter(entry -> shouldAbort.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        abortActions.forEach(this::abortNowOrAfterGrace);
    }

    /** Aborts a request immediately, or after its grace period if its leader has stepped down voluntarily. */
    private void abortNowOrAfterGrace(Runnable abortAction) {
        InFlight request = inFlight.get(abortAction);
        Long grace = graceMillis.get(abortAction);
        if (request == null
                || grace == null
                || !Objects.requireNonNull(node.leaderTracker()).hasResigned(request.leader.name())) {
            abort(abortAction);
        } else if (grace > 0) {
            graceMillis.put(abortAction, 0L);
            vertx.setTimer(grace, timer -> abort(abortAction));
        }
    }

    /**
     * Polls for the leader of a request's {@link LeaderForwardingPolicy#destination}, until the request's deadline.
     *
     * @param shard the routing shard, or {@link ShardGroupTopology#LEADER}
     */
    public void routeToLeader(int shard, Request request) {
        pollLeader(shard, request, node.scheduler().deadline(LEADER_TIMEOUT));
    }

    private void pollLeader(int shard, Request request, Deadline deadline) {
        int group = LeaderForwardingPolicy.destination(node, shard);
        boolean isLocal = group == ShardGroupTopology.OWN && node.role() == ReplicationRole.PRIMARY;
        LeaderTracker leaderTracker = node.leaderTracker();
        Server leader = group == ShardGroupTopology.OWN && leaderTracker != null
                ? leaderTracker.otherLeader()
                : node.groups().leader(group);
        Runnable retry = () -> {
            if (shard != ShardGroupTopology.LEADER) {
                node.groups().reportPossiblyStale(node.groups().servingGroup(shard));
            }
            scheduleRetry(() -> pollLeader(shard, request, deadline));
        };
        if (isLocal && (shard == ShardGroupTopology.LEADER || node.groups().servingGroup(shard) != 0)) {
            request.executeLocally();
        } else if (deadline.isExpired()) {
            request.onLeaderTimeout();
        } else if (isLocal || leader == null) {
            retry.run();
        } else {
            request.forward(leader, retry);
        }
    }

    /**
     * Acquires the ticket for a connection or an HTTP request. The caller must revoke it when it abandons a request
     * that it has sent.
     *
     * @param isRelay whether this node's own leader may forward the ticket's writes to other groups
     * @param retry runs in a later event loop iteration if the leader does not confirm the session
     */
    public void acquireTicket(Server leader, boolean isRelay, Consumer<Ticket> onSuccess, Runnable retry) {
        CompletableFuture<Ticket> ticket = Objects.requireNonNull(node.leaderTracker())
                .sessionClient()
                .requestTicket(leader, node.groups().ownGroup(), isRelay);
        if (ticket.isDone() && !ticket.isCompletedExceptionally()) {
            onSuccess.accept(ticket.resultNow());
            return;
        }
        var _ = ticket.whenComplete((issued, failure) -> context.runOnContext(_ -> {
            if (failure == null) {
                onSuccess.accept(issued);
            } else {
                retry.run();
            }
        }));
    }

    /** Wraps a heartbeat sender that is confined to a context, so that any thread can use it. */
    public static MemberSessionClient.Transport heartbeatTransportOn(
            Context context, BiFunction<Server, SessionHeartbeat, Future<Long>> sender) {
        return (leader, heartbeat) -> callOn(context, () -> sender.apply(leader, heartbeat));
    }

    /** Starts a request of a member session on its context, from any thread. The result fails after a timeout. */
    public static CompletableFuture<Long> callOn(Context context, Supplier<Future<Long>> request) {
        Executor loop = task -> context.runOnContext(_ -> task.run());
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(sender -> sender.get().toCompletionStage(), loop)
                .orTimeout(OPEN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** Opens a connection to a port of the leader. */
    public void connect(Server leader, int port, PeerTls tls, Consumer<NetSocket> onSuccess, Runnable retry) {
        NetClient netClient = client;
        if (netClient == null) {
            NetClientOptions options =
                    new NetClientOptions().setTcpNoDelay(true).setConnectTimeout(CONNECT_TIMEOUT_MILLIS);
            TcpKeepAlive.configure(options, 0);
            netClient = vertx.createNetClient(options);
            client = netClient;
        }
        ClientSSLOptions sslOptions = tls.clientOptions();
        ConnectOptions address = new ConnectOptions()
                .setHost(leader.host())
                .setPort(port)
                .setSsl(sslOptions != null)
                .setSslOptions(sslOptions);
        // Without a handler, Vert.x logs the reset by a killed leader as an error.
        Future<NetSocket> opening = netClient
                .connect(address)
                .onFailure(error -> tls.onOutboundFailure(leader.host(), port, error))
                .map(socket -> socket.exceptionHandler(error -> {
                    LOG.debug("a connection to the leader has failed", error);
                    tls.onOutboundFailure(leader.host(), port, error);
                    var _ = socket.close();
                }));
        openWithTimeout(opening, onSuccess, NetSocket::close, retry);
    }

    /**
     * Passes the opened resource to {@code onSuccess}, or runs {@code retry} after a failure or timeout. A resource
     * that opens after the timeout is closed.
     */
    public static <T> void openWithTimeout(
            Future<T> opening, Consumer<T> onSuccess, Function<T, Future<?>> closer, Runnable retry) {
        opening.timeout(OPEN_TIMEOUT_SECONDS, TimeUnit.SECONDS).onComplete(onSuccess::accept, error -> {
            LOG.debug("the leader cannot be reached", error);
            opening.onSuccess(lateResource -> {
                var _ = closer.apply(lateResource);
            });
            retry.run();
        });
    }

    /**
     * Like {@link #addInFlight(Runnable, Server, Ticket)}, but a leader that has transferred its leadership still has
     * {@code afterTransferMillis} to respond.
     */
    public void addInFlight(Runnable abortAction, Server leader, Ticket ticket, long afterTransferMillis) {
        if (leader.group() == ShardGroupTopology.OWN) {
            graceMillis.put(abortAction, afterTransferMillis);
        }
        addInFlight(abortAction, leader, ticket);
    }

    /** Registers an in-flight request, identified by the action that aborts it. */
    public void addInFlight(Runnable abortAction, Server leader, Ticket ticket) {
        inFlight.put(abortAction, new InFlight(leader, ticket));
        Server currentLeader = currentLeader(leader.group());
        if (currentLeader != null && !currentLeader.name().equals(leader.name())) {
            // The leader has changed since the connection was opened.
            context.runOnContext(added -> abortRequestsToFormerLeaders(currentLeader.group(), currentLeader.name()));
        }
    }

    /** Unregisters an in-flight request. Returns false if it was already aborted or removed. */
    public boolean removeInFlight(Runnable abortAction) {
        graceMillis.remove(abortAction);
        return inFlight.remove(abortAction) != null;
    }
}
