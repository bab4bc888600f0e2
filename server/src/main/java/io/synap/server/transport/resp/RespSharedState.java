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
    private final AccessControl control;
    private final RespHandlerProvider handlers;
    private final RespConnectionRegistry clients;
    private final List<RespEventLoop> loops = new CopyOnWriteArrayList<>();
    private final RespInfoStatistics statistics;
    private final long startedMillis;
    /** The same by the wall clock. */
    private final long startedWallMillis;

    private final RespMonitorRegistry monitors = new RespMonitorRegistry();
    private final SlowLog slowLog = new SlowLog();
    private final AclLog aclLog = new AclLog();
    private final WrongProtocolLogger wrongProtocolLog = new WrongProtocolLogger();
    private final ConnectionBufferBudget buffers;

    // Separate, so that a slow upload holds up no reply.
    private final BufferOvercommitPermit requestOvercommit = new BufferOvercommitPermit();
    final BufferOvercommitPermit replyOvercommit = new BufferOvercommitPermit();

    private volatile RespDynamicSettings tuning;
    private volatile @Nullable ClientPause pause;
    private volatile int port;

    /** The last role of the node. */
    private volatile ReplicationRole role;

    private volatile boolean handingOver;

    RespSharedState(RespSettings settings, DataNode node, AccessControl control, RespHandlerProvider handlers) {
        this.settings = settings;
        this.node = node;
        this.control = control;
        this.handlers = handlers;
        this.clients = new RespConnectionRegistry(node);
        this.statistics = new RespInfoStatistics(loops, clients);
        this.startedMillis = node.time().steadyMillis();
        this.startedWallMillis = node.clock().millis();
        this.tuning = settings.tuning();
        this.buffers = new ConnectionBufferBudget(settings.buffersBytesMax());
        this.role = node.role();
        if (node.leadership() != null) {
            node.onRoleChange(this::roleChanged);
        }
    }

    private void roleChanged() {
        handingOver = role == ReplicationRole.PRIMARY;
        role = node.role();
        if (handingOver) {
            loops.forEach(loop -> loop.eventLoop()
                    .execute(() -> clients.all().stream()
                            .filter(each -> each.loop().equals(loop))
                            .forEach(each -> each.route().handOver())));
        }
    }

    /** Whether the node has stopped leading its cluster, and does not follow yet. */
    boolean isHandingOver() {
        return node.leadership() != null && (handingOver || role == ReplicationRole.PRIMARY);
    }

    RespSettings settings() {
        return settings;
    }

    /** Decides which client may execute which command. */
    public AccessControl control() {
        return control;
    }

    public RespDynamicSettings tuning() {
        return tuning;
    }

    void change(RespDynamicSettings changed) {
        tuning = changed;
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

    public AclLog aclLog() {
        return aclLog;
    }

    WrongProtocolLogger wrongProtocolLog() {
        return wrongProtocolLog;
    }

    /** The pause at this time; null if there is none. */
    @Nullable
    ClientPause pauseAt(long nowMillis) {
        ClientPause present = pause;
        return present == null || present.isOver(nowMillis) ? null : present;
    }

    /** Starts a pause. It never shortens or weakens the current one. */
    public synchronized void pause(ClientPause more, long nowMillis) {
        ClientPause present = pauseAt(nowMillis);
        pause = present == null ? more : present.with(more);
    }

    /**
     * Runs an action on one of the event loops once all current batches have ended. Later batches see earlier changes.
     */
    public void onceBatchesEnd(Runnable action) {
        List<RespEventLoop> all = List.copyOf(loops);
        AtomicInteger left = new AtomicInteger(all.size());
        for (RespEventLoop loop : all) {
            loop.eventLoop().execute(() -> {
                if (left.decrementAndGet() == 0) {
                    action.run();
                }
            });
        }
    }

    public synchronized void unpause() {
        pause = null;
        loops.forEach(loop -> loop.pauses().reopenFromAnywhere());
    }

    public DataNode node() {
        return node;
    }

    RespHandlerProvider handlers() {
        return handlers;
    }

    public RespConnectionRegistry clients() {
        return clients;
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

    void port(int bound) {
        port = bound;
    }
}
