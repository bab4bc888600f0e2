package io.synap.server.transport.resp;

import io.synap.server.core.command.CutOffAdminCheck;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.transport.resp.relay.RelayCheckpoint;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * The open connections of one event loop. Once a second it closes idle, stalled and closing connections that exceed
 * their time. Confined to that event loop.
 */
final class ConnectionTimeoutSweeper {
    private static final int SWEEP_SECONDS = 1;
    /** The maximum time for a client to read its last replies. */
    private static final long CLOSING_MILLIS_MAX = 60_000;

    private final RespEventLoop loop;
    private final Set<RespConnection> all = new HashSet<>();
    private final ScheduledFuture<?> sweeper;
    private boolean stopped;

    ConnectionTimeoutSweeper(RespEventLoop loop) {
        this.loop = loop;
        this.sweeper =
                loop.eventLoop().scheduleAtFixedRate(this::sweep, SWEEP_SECONDS, SWEEP_SECONDS, TimeUnit.SECONDS);
    }

    void add(RespConnection connection) {
        all.add(connection);
        if (stopped) {
            connection.abort();
        }
    }

    /** Returns false if it is not in the set. */
    boolean remove(RespConnection connection) {
        return all.remove(connection);
    }

    /** Closes all connections, including later ones. */
    void stop() {
        stopped = true;
        sweeper.cancel(false);
        for (RespConnection connection : all.toArray(RespConnection[]::new)) {
            connection.abort();
        }
    }

    /** Whether nothing may be executed any more, because the engine's memory is being released. */
    boolean isStopped() {
        return stopped;
    }

    /** Closes connections that were idle for too long, and all if the node has failed or has stepped down as leader. */
    private void sweep() {
        boolean failed = loop.node().failure() != null;
        loop.access().tick();
        loop.pushBuffers().trim();
        loop.shared().statistics().sample(loop.node().engine().usedBytes());
        LeaderTracker leadership = loop.node().leadership();
        boolean cutOff = leadership != null && leadership.links().isCutOff();
        // Ratis takes seconds to close, and the clients can use another member meanwhile.
        boolean reloading = leadership != null && leadership.links().isReloading();
        long idle = loop.shared().tuning().idleTimeoutMillis();
        for (RespConnection connection : all.toArray(RespConnection[]::new)) {
            long silence = loop.now() - connection.client().activeMillis();
            boolean monitors = loop.shared().monitors().has(connection);
            boolean listens = connection.client().isSubscriber() || monitors;
            // A client that waits for the server is not idle.
            boolean waits = listens || (connection.stops().any() && !connection.isClosing());
            RespClusterRoute route = connection.route();
            // The member that relays a connection knows whether its client is idle.
            boolean elsewhere = route.isRelayed() || route.isForwarding() || route.has(RelayCheckpoint.LISTENING);
            boolean silent = idle > 0 && silence > idle && !waits && !elsewhere;
            boolean starved = cutOff
                    && (connection.client().isSubscriber() || connection.stops().awaitsOthers());
            boolean stuck = connection.isClosing() && silence > CLOSING_MILLIS_MAX;
            // Always called, so that it notices each change once.
            boolean changed = connection.client().who().hasChanged();
            // A login needs no permission, and the leader checks the connections that are forwarded to it.
            boolean exempt = connection
                            .stops()
                            .has(RespBlockReasons.LOGGING_IN
                                    | RespBlockReasons.CHANGING_ACCOUNTS
                                    | RespBlockReasons.AWAITING_LEADER
                                    | RespBlockReasons.AWAITING_UPSTREAM)
                    && !listens;
            boolean refused = (waits && changed && !exempt)
                    || (monitors
                            && CutOffAdminCheck.refusal(
                                            loop.node(), connection.client().who())
                                    != null);
            if (failed || reloading || silent || stuck || refused || starved) {
                connection.abort();
            } else {
                connection.checkBuffers(loop.now());
            }
        }
    }
}
