package io.synap.server.transport.resp;

import io.synap.server.core.command.CutOffAdminCheck;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.transport.resp.relay.RelayCheckpoint;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the open RESP connections of one event loop. Once a second it closes idle, stalled and closing connections
 * that have timed out. Confined to that event loop.
 */
final class ConnectionTimeoutSweeper {
    private static final int SWEEP_SECONDS = 1;
    /** The maximum time for a client to read its last replies. */
    private static final long CLOSING_MILLIS_MAX = 60_000;

    private final RespEventLoop loop;
    private final Set<RespConnection> connections = new HashSet<>();
    private final ScheduledFuture<?> sweeper;
    private boolean stopped;

    ConnectionTimeoutSweeper(RespEventLoop loop) {
        this.loop = loop;
        this.sweeper =
                loop.eventLoop().scheduleAtFixedRate(this::sweep, SWEEP_SECONDS, SWEEP_SECONDS, TimeUnit.SECONDS);
    }

    void add(RespConnection connection) {
        connections.add(connection);
        if (stopped) {
            connection.abort();
        }
    }

    /** Removes a connection. Returns false if it was not tracked. */
    boolean remove(RespConnection connection) {
        return connections.remove(connection);
    }

    /** Closes all connections, including those that are added later. */
    void stop() {
        stopped = true;
        sweeper.cancel(false);
        for (RespConnection connection : connections.toArray(RespConnection[]::new)) {
            connection.closeOnServerStop();
        }
    }

    /** Whether nothing may be executed any more, because the engine's memory is being released. */
    boolean isStopped() {
        return stopped;
    }

    /**
     * Closes the connections that meet one of these conditions:
     *
     * <ul>
     * <li>They have been idle or closing for too long.
     * <li>They are blocked or subscribed, and their permissions have changed.
     * <li>They wait for other clients, and this cluster member is cut off: it has been without a usable leader for too
     * long.
     * </ul>
     *
     * <p>Closes all connections if the node has failed or is reloading its data.
     */
    private void sweep() {
        boolean failed = loop.node().failure() != null;
        loop.access().refreshClockAndBudget();
        loop.pushBufferFactory().trim();
        loop.shared().statistics().sample(loop.node().engine().usedBytes());
        LeaderTracker leadership = loop.node().leaderTracker();
        boolean cutOff = leadership != null && leadership.links().isCutOff();
        // During a reload, the Raft library (Ratis) takes seconds to close. Disconnected clients can use another member
        // meanwhile.
        boolean reloading = leadership != null && leadership.links().isReloading();
        long idleTimeoutMillis = loop.shared().dynamicSettings().idleTimeoutMillis();
        for (RespConnection connection : connections.toArray(RespConnection[]::new)) {
            long inactiveMillis = loop.batchTimeMillis() - connection.client().lastActiveMillis();
            boolean isMonitor = loop.shared().monitors().contains(connection);
            boolean isListening = connection.client().isSubscriber() || isMonitor;
            // A client that waits for the server is not idle.
            boolean isWaiting = isListening || (connection.blockReasons().isBlocked() && !connection.isClosing());
            RespClusterRoute route = connection.route();
            // For a relayed connection, the follower applies the idle timeout, not the leader. There, a client that
            // waits for the leader's replies or messages is not idle.
            boolean isRelayedOrForwarding = route.isRelayed()
                    || route.hasForwardedRequestsInFlight()
                    || route.hasUpstreamFlag(RelayCheckpoint.LISTENING);
            boolean idleTimedOut =
                    idleTimeoutMillis > 0 && inactiveMillis > idleTimeoutMillis && !isWaiting && !isRelayedOrForwarding;
            boolean waitsWithoutLeader = cutOff
                    && (connection.client().isSubscriber()
                            || connection.blockReasons().awaitsOtherClients());
            boolean closeTimedOut = connection.isClosing() && inactiveMillis > CLOSING_MILLIS_MAX;
            // Called unconditionally, because the call also clears the "changed" flag.
            boolean permissionsChanged = connection.client().authState().pollPermissionsChanged();
            // A permission change does not end a login or the client's own account change. A request that goes to the
            // leader is checked there.
            boolean survivesPermissionChange = connection
                            .blockReasons()
                            .has(RespBlockReasons.LOGGING_IN
                                    | RespBlockReasons.CHANGING_ACCOUNTS
                                    | RespBlockReasons.AWAITING_LEADER
                                    | RespBlockReasons.AWAITING_UPSTREAM)
                    && !isListening;
            boolean accessRevoked = (isWaiting && permissionsChanged && !survivesPermissionChange)
                    || (isMonitor
                            && CutOffAdminCheck.refusal(
                                            loop.node(), connection.client().authState())
                                    != null);
            if (failed || reloading || idleTimedOut || closeTimedOut || accessRevoked || waitsWithoutLeader) {
                connection.abort();
            } else {
                connection.enforceBufferLimits(loop.batchTimeMillis());
            }
        }
    }
}
