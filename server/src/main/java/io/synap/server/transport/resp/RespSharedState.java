package io.synap.server.transport.resp;

import io.netty.channel.Channel;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.transport.resp.ClientPauseGate.ClientPause;
import io.synap.server.transport.resp.limit.BufferOvercommitPermit;
import io.synap.server.transport.resp.limit.ConnectionBufferAccounting;
import io.synap.server.transport.resp.limit.RespDynamicSettings;
import io.synap.server.transport.resp.limit.RespSettings;
import io.synap.server.transport.resp.stats.SlowLog;
import io.synap.server.transport.resp.stats.WrongProtocolLogger;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The state that the event loops of the Redis protocol share. Thread-safe. */
public final class RespSharedState {
    private final RespSettings settings;
    private final DataNode node;
    private final AccessControl accessControl;
    private final RespHandlerProvider handlers;
    private final RespConnectionRegistry connectionRegistry;
    private final List<RespEventLoop> loops = new CopyOnWriteArrayList<>();
    private final RespInfoStatistics statistics;
    private final long startedMillis;
    /** The start time by the wall clock. */
    private final long startedWallMillis;

    private final RespMonitorRegistry monitors = new RespMonitorRegistry();
    private final SlowLog slowLog = new SlowLog();
    private final AclLog aclLog = new AclLog();
    private final WrongProtocolLogger wrongProtocolLog = new WrongProtocolLogger();
    private final ConnectionBufferBudget buffers;

    // A permit lets one connection at a time grow its buffers while memory is low. Requests and replies have separate
    // permits, so that a slow upload does not delay replies.
    private final BufferOvercommitPermit requestOvercommit = new BufferOvercommitPermit();
    final BufferOvercommitPermit replyOvercommit = new BufferOvercommitPermit();

    private volatile RespDynamicSettings dynamicSettings;
    private volatile @Nullable ClientPause pause;
    private volatile int port;

    /** The last role of the node. */
    private volatile ReplicationRole role;

    /** Whether the role before the last change was PRIMARY. */
    private volatile boolean steppingDown;

    RespSharedState(RespSettings settings, DataNode node, AccessControl accessControl, RespHandlerProvider handlers) {
        this.settings = settings;
        this.node = node;
        this.accessControl = accessControl;
        this.handlers = handlers;
        this.connectionRegistry = new RespConnectionRegistry(node);
        this.statistics = new RespInfoStatistics(loops, connectionRegistry);
        this.startedMillis = node.time().steadyMillis();
        this.startedWallMillis = node.wallClock().millis();
        this.dynamicSettings = settings.dynamicSettings();
        this.buffers = new ConnectionBufferBudget(settings.buffersBytesMax());
        this.role = node.role();
        if (node.leaderTracker() != null) {
            node.onRoleChange(this::roleChanged);
        }
    }

    private void roleChanged() {
        steppingDown = role == ReplicationRole.PRIMARY;
        role = node.role();
        if (steppingDown) {
            loops.forEach(loop -> loop.eventLoop()
                    .execute(() -> connectionRegistry.all().stream()
                            .filter(connection -> connection.loop().equals(loop))
                            .forEach(connection -> connection.route().onStepDown())));
        }
    }

    /**
     * Returns whether this cluster node is, or was before its last role change, the leader. After a refusal for
     * loading, that indicates a step-down.
     */
    boolean isSteppingDown() {
        // The recorded role is still PRIMARY if the role change callback has not run yet.
        return node.leaderTracker() != null && (steppingDown || role == ReplicationRole.PRIMARY);
    }

    RespSettings settings() {
        return settings;
    }

    /** Decides which client may execute which command. */
    public AccessControl accessControl() {
        return accessControl;
    }

    public RespDynamicSettings dynamicSettings() {
        return dynamicSettings;
    }

    void updateSettings(RespDynamicSettings changed) {
        dynamicSettings = changed;
    }

    public ConnectionBufferBudget buffers() {
        return buffers;
    }

    ConnectionBufferAccounting newAccounting(Channel channel, long clientId) {
        return new ConnectionBufferAccounting(
                channel, clientId, settings, node, buffers, requestOvercommit, replyOvercommit);
    }

    public RespMonitorRegistry monitors() {
        return monitors;
    }

    public SlowLog slowLog() {
        return slowLog;
    }

    /** Adds a command to the slow log if its execution time reaches the threshold. */
    void logIfSlow(long nanos, List<byte[]> truncatedArguments, String address, String clientName) {
        RespDynamicSettings current = dynamicSettings;
        if (current.slowMicros() >= 0 && nanos >= current.slowMicros() * 1000L) {
            long nowMillis = node.wallClock().millis();
            slowLog.add(nowMillis, nanos, truncatedArguments, address, clientName, current.slowEntriesMax());
        }
    }

    public AclLog aclLog() {
        return aclLog;
    }

    WrongProtocolLogger wrongProtocolLog() {
        return wrongProtocolLog;
    }

    /** Returns the CLIENT PAUSE that is in effect at this time; null if there is none. */
    @Nullable
    ClientPause pauseAt(long nowMillis) {
        ClientPause current = pause;
        return current == null || current.hasExpired(nowMillis) ? null : current;
    }

    /** Starts a pause. It never shortens or weakens the current one. */
    public synchronized void pause(ClientPause requested, long nowMillis) {
        ClientPause current = pauseAt(nowMillis);
        ClientPause merged = current == null ? requested : current.merge(requested);
        pause = merged;
        node.clients().pauseWritesUntil(merged.untilMillis());
    }

    /**
     * Runs an action on one of the event loops once all current batches have ended. Later batches see earlier changes.
     */
    public void afterCurrentBatches(Runnable action) {
        List<RespEventLoop> allLoops = List.copyOf(loops);
        AtomicInteger remaining = new AtomicInteger(allLoops.size());
        for (RespEventLoop loop : allLoops) {
            loop.eventLoop().execute(() -> {
                if (remaining.decrementAndGet() == 0) {
                    action.run();
                }
            });
        }
    }

    public synchronized void unpause() {
        pause = null;
        node.clients().resumeWrites();
        loops.forEach(loop -> loop.pauseGate().reopenAsync());
    }

    public DataNode node() {
        return node;
    }

    public RespHandlerProvider handlers() {
        return handlers;
    }

    public RespConnectionRegistry connectionRegistry() {
        return connectionRegistry;
    }

    public List<RespEventLoop> loops() {
        return loops;
    }

    public RespInfoStatistics statistics() {
        return statistics;
    }

    public long startedMillis() {
        return startedMillis;
    }

    /** The time of the last snapshot, in seconds since 1970. As in Redis, a start counts as one. */
    public long lastSaveSeconds(long lastSnapshotMillis) {
        return Math.max(startedWallMillis, lastSnapshotMillis) / 1000;
    }

    public int port() {
        return port;
    }

    void port(int boundPort) {
        port = boundPort;
    }
}
