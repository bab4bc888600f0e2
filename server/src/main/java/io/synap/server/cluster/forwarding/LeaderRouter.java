package io.synap.server.cluster.forwarding;

import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.socket.TcpKeepAlive;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the leader of a cluster for the clients of another member, and aborts requests in flight to former leaders,
 * which may never respond. Each request needs a {@link #ticket} of this node's session on that leader. Confined to one event loop.
 */
public final class LeaderRouter {
    /** A request that needs a leader. Its client can have disconnected in the meantime. */
    public interface Request {
        /** This node leads. */
        void executeHere();

        /** There was no leader in time. */
        void giveUp();

        /** @param again looks for the leader again, if this one cannot be reached */
        void passOn(Server leader, Runnable again);
    }

    private record InFlight(Server leader, Ticket ticket) {}

    public static final int CONNECT_MILLIS_MAX = 2_000;

    /** The idle timeout of the connection that carries the heartbeats of a member session. */
    public static final int HEARTBEAT_IDLE_SECONDS_MAX = 5;

    private static final Logger LOG = LoggerFactory.getLogger(LeaderRouter.class);
    private static final int OPEN_SECONDS_MAX = 3;
    private static final long SWEEP_MILLIS = 250;

    /** Long enough that one late answer of a leader ends nothing. */
    private static final long LEADERLESS_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);

    private final DataNode node;
    private final Vertx vertx;
    private final Context context;
    /** The requests in flight, by the actions that abort them. */
    private final Map<Runnable, InFlight> inFlight = new HashMap<>();
    /** The grace periods of requests in flight after a leadership transfer. */
    private final Map<Runnable, Long> graceMillis = new HashMap<>();

    /** The requests that wait for a leader, by their timers. */
    private final Map<Long, Runnable> waiting = new LinkedHashMap<>();

    /** When each group was last seen with a leader. */
    private final Map<Integer, Long> ledNanos = new HashMap<>();

    /** Created when first needed. */
    private @Nullable NetClient client;

    public LeaderRouter(DataNode node, Vertx vertx, Context context) {
        this.node = node;
        this.vertx = vertx;
        this.context = context;
        LeaderTracker leadership = node.leadership();
        if (leadership != null) {
            leadership.onLeader(name -> context.runOnContext(changed -> endOthers(ShardGroupTopology.OWN, name)));
            node.groups().onLeader(leader -> context.runOnContext(changed -> endOthers(leader.group(), leader.name())));
            Runnable wake = () -> context.runOnContext(changed -> wakeWaiting());
            leadership.onChange(wake);
            node.onServingChange(0, wake);
            vertx.setPeriodic(SWEEP_MILLIS, _ -> {
                sweep(leadership, System.nanoTime());
                sweepSessions(leadership);
            });
        }
    }

    private void wakeWaiting() {
        List<Runnable> all = List.copyOf(waiting.values());
        waiting.keySet().forEach(vertx::cancelTimer);
        waiting.clear();
        all.forEach(Runnable::run);
    }

    /** Runs a retry when the leader changes, or after a pause. */
    private void retry(Runnable attempt) {
        waiting.put(
                vertx.setTimer(LeaderTracker.LOOK_MILLIS, timer -> {
                    waiting.remove(timer);
                    attempt.run();
                }),
                attempt);
    }

    private void endOthers(int group, String leader) {
        Objects.requireNonNull(node.leadership()).sessionClient().leaderChanged(group, leader);
        end(each -> each.leader.group() == group && !each.leader.name().equals(leader));
    }

    /** Ends what groups have not answered, if they have had no leader for some time. */
    private void sweep(LeaderTracker leadership, long nowNanos) {
        if (leadership.otherLeader() != null || !node.isBehindLeader()) {
            ledNanos.put(ShardGroupTopology.OWN, nowNanos);
        }
        for (int group : node.groups().others()) {
            if (node.groups().leader(group) != null || !ledNanos.containsKey(group)) {
                ledNanos.put(group, nowNanos);
            }
        }
        ledNanos.forEach((group, led) -> {
            if (nowNanos - led > LEADERLESS_NANOS_MAX) {
                end(each -> each.leader.group() == group);
            }
        });
    }

    private void sweepSessions(LeaderTracker leadership) {
        // The leader has closed the connections of an ended session, but a partition can hide that.
        end(each -> !each.ticket.renew());
        Server leader = leadership.otherLeader();
        if (leader != null) {
            leadership.sessionClient().keepOpen(leader);
        }
        leadership.sessionClient().tick();
        leadership.sessionTable().expire();
    }

    private void end(Predicate<InFlight> lost) {
        List<Runnable> ends = inFlight.entrySet().stream()
                .filter(each -> lost.test(each.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        ends.forEach(this::endAfterGrace);
    }

    private void endAfterGrace(Runnable end) {
        InFlight request = inFlight.get(end);
        Long grace = graceMillis.get(end);
        Runnable abort = () -> {
            if (remove(end)) {
                end.run();
            }
        };
        if (request == null
                || grace == null
                || !Objects.requireNonNull(node.leadership()).hasResigned(request.leader.name())) {
            abort.run();
        } else if (grace > 0) {
            graceMillis.put(end, 0L);
            vertx.setTimer(grace, timer -> abort.run());
        }
    }

    /**
     * Looks for the leader of the group that serves a shard, for as long as a request may wait.
     *
     * @param request is executed here if that is the own group
     */
    public void find(int shard, Request request) {
        if (shard == ShardGroupTopology.LEADER) {
            find(request);
        } else {
            poll(shard, request, deadline());
        }
    }

    private void poll(int shard, Request request, long deadline) {
        int number = node.groups().server(shard);
        Server leader = node.groups().leader(number);
        Runnable again = () -> {
            node.groups().suspect(number);
            vertx.setTimer(LeaderTracker.LOOK_MILLIS, timer -> poll(shard, request, deadline));
        };
        decide(request, number == node.groups().self(), leader, again, deadline);
    }

    /** Looks for the leader, for as long as a request may wait. */
    public void find(Request request) {
        poll(request, deadline());
    }

    private static long deadline() {
        return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LeaderTracker.WAIT_MILLIS_MAX);
    }

    private void poll(Request request, long deadline) {
        LeaderTracker leadership = node.leadership();
        Server leader = leadership == null ? null : leadership.otherLeader();
        Runnable again = () -> retry(() -> poll(request, deadline));
        decide(request, node.role() == ReplicationRole.PRIMARY, leader, again, deadline);
    }

    private static void decide(
            Request request, boolean isHere, @Nullable Server leader, Runnable again, long deadline) {
        if (isHere) {
            request.executeHere();
        } else if (System.nanoTime() - deadline > 0) {
            request.giveUp();
        } else if (leader == null) {
            again.run();
        } else {
            request.passOn(leader, again);
        }
    }

    /**
     * Gets the ticket for a connection or an HTTP request. The caller must revoke it when it gives up a request that it has sent.
     *
     * @param again runs in a later turn if the leader does not confirm the session
     */
    public void ticket(Server leader, Consumer<Ticket> use, Runnable again) {
        int ownGroup = node.groups().self();
        int group = leader.group() == ShardGroupTopology.OWN ? ownGroup : leader.group();
        CompletableFuture<Ticket> ticket = Objects.requireNonNull(node.leadership())
                .sessionClient()
                .ticket(leader, ownGroup, node.groups().allows(group, FeatureLevel.MEMBER_SESSIONS));
        if (ticket.isDone() && !ticket.isCompletedExceptionally()) {
            use.accept(ticket.resultNow());
            return;
        }
        var _ = ticket.whenComplete((issued, failure) -> context.runOnContext(_ -> {
            if (failure == null) {
                use.accept(issued);
            } else {
                again.run();
            }
        }));
    }

    /** Makes a sender of heartbeats that is confined to a context usable from any thread. */
    public static MemberSessionClient.Transport heartbeatsOn(
            Context context, BiFunction<Server, SessionHeartbeat, Future<Long>> sender) {
        Executor loop = task -> context.runOnContext(_ -> task.run());
        return (leader, heartbeat) -> CompletableFuture.completedFuture(heartbeat)
                .thenComposeAsync(each -> sender.apply(leader, each).toCompletionStage(), loop)
                .orTimeout(OPEN_SECONDS_MAX, TimeUnit.SECONDS);
    }

    /** Opens a connection to a port of the leader. */
    public void connect(
            Server leader, int port, @Nullable ClientSSLOptions secure, Consumer<NetSocket> use, Runnable again) {
        NetClient present = client;
        if (present == null) {
            NetClientOptions options =
                    new NetClientOptions().setTcpNoDelay(true).setConnectTimeout(CONNECT_MILLIS_MAX);
            TcpKeepAlive.detect(options, 0);
            present = vertx.createNetClient(options);
            client = present;
        }
        ConnectOptions address = new ConnectOptions()
                .setHost(leader.host())
                .setPort(port)
                .setSsl(secure != null)
                .setSslOptions(secure);
        // Without a handler, Vert.x logs the reset by a killed leader as an error.
        Future<NetSocket> opening = present.connect(address)
                .map(socket -> socket.exceptionHandler(broken -> {
                    LOG.debug("a connection to the leader has failed", broken);
                    var _ = socket.close();
                }));
        open(opening, use, NetSocket::close, again);
    }

    /** Uses what opens in time. What opens too late is ended. */
    public static <T> void open(Future<T> opening, Consumer<T> use, Function<T, Future<?>> end, Runnable again) {
        opening.timeout(OPEN_SECONDS_MAX, TimeUnit.SECONDS).onComplete(use::accept, failed -> {
            LOG.debug("the leader cannot be reached", failed);
            opening.onSuccess(late -> {
                var _ = end.apply(late);
            });
            again.run();
        });
    }

    /** As {@link #add(Runnable, Server, Ticket)}. A leader that has transferred its leadership may still answer for this long. */
    public void add(Runnable end, Server leader, Ticket ticket, long afterTransferMillis) {
        if (leader.group() == ShardGroupTopology.OWN) {
            graceMillis.put(end, afterTransferMillis);
        }
        add(end, leader, ticket);
    }

    /** Adds what a leader has to answer, with what ends it without a response. */
    public void add(Runnable end, Server leader, Ticket ticket) {
        inFlight.put(end, new InFlight(leader, ticket));
        LeaderTracker leadership = node.leadership();
        Server present = leadership != null && leader.group() == ShardGroupTopology.OWN
                ? leadership.leader()
                : node.groups().leader(leader.group());
        if (present != null && !present.name().equals(leader.name())) {
            // It has changed since the connection was opened.
            context.runOnContext(added -> endOthers(present.group(), present.name()));
        }
    }

    /** Removes what a leader has answered; returns false if it was ended before. */
    public boolean remove(Runnable end) {
        graceMillis.remove(end);
        return inFlight.remove(end) != null;
    }
}
