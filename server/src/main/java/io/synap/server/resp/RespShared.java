package io.synap.server.resp;

import io.synap.server.command.AccessControl;
import io.synap.server.node.BufferBudget;
import io.synap.server.node.Node;
import io.synap.server.pubsub.PubSub;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The state that the event loops of the Redis protocol share. Thread-safe. */
final class RespShared {
    private final RespSettings settings;
    private final Node node;
    private final AccessControl control;
    private final PubSub pubSub;
    private final RespAdmin admin;
    private final Clients clients;
    private final Scripts scripts;
    private final List<RespLoop> loops = new CopyOnWriteArrayList<>();
    private final Statistics statistics;
    private final long startedMillis;
    /** The same by the wall clock. */
    private final long startedWallMillis;

    private final Monitors monitors = new Monitors();
    private final SlowLog slowLog = new SlowLog();
    private final AclLog aclLog = new AclLog();
    private final WrongProtocolLog misdirected = new WrongProtocolLog();
    private final BufferBudget buffers;

    // Separate, so that a slow upload holds up no reply.
    final Overdraft requestOverdraft = new Overdraft();
    final Overdraft replyOverdraft = new Overdraft();

    private volatile RespTuning tuning;
    private volatile @Nullable Pause pause;
    private volatile int port;

    RespShared(RespSettings settings, Node node, AccessControl control, PubSub pubSub, RespAdmin admin) {
        this.settings = settings;
        this.node = node;
        this.control = control;
        this.pubSub = pubSub;
        this.admin = admin;
        this.scripts = new Scripts(node);
        this.clients = new Clients(node);
        this.statistics = new Statistics(loops, clients);
        this.startedMillis = node.time().steadyMillis();
        this.startedWallMillis = node.clock().millis();
        this.tuning = settings.tuning();
        this.buffers = new BufferBudget(settings.buffersBytesMax());
    }

    RespSettings settings() {
        return settings;
    }

    /** Decides which client may execute which command. */
    AccessControl control() {
        return control;
    }

    RespTuning tuning() {
        return tuning;
    }

    void change(RespTuning changed) {
        tuning = changed;
    }

    BufferBudget buffers() {
        return buffers;
    }

    Monitors monitors() {
        return monitors;
    }

    Scripts scripts() {
        return scripts;
    }

    SlowLog slowLog() {
        return slowLog;
    }

    AclLog aclLog() {
        return aclLog;
    }

    WrongProtocolLog misdirected() {
        return misdirected;
    }

    /** The pause at this time; null if there is none. */
    @Nullable
    Pause pauseAt(long nowMillis) {
        Pause present = pause;
        return present == null || present.isOver(nowMillis) ? null : present;
    }

    /** Starts a pause. It never shortens or weakens the current one. */
    synchronized void pause(Pause more, long nowMillis) {
        Pause present = pauseAt(nowMillis);
        pause = present == null ? more : present.with(more);
    }

    /**
     * Runs an action on one of the event loops once all current batches have ended. Later batches see earlier changes.
     */
    void onceBatchesEnd(Runnable action) {
        List<RespLoop> all = List.copyOf(loops);
        AtomicInteger left = new AtomicInteger(all.size());
        for (RespLoop loop : all) {
            loop.eventLoop().execute(() -> {
                if (left.decrementAndGet() == 0) {
                    action.run();
                }
            });
        }
    }

    synchronized void unpause() {
        pause = null;
        loops.forEach(loop -> loop.pauses().reopenFromAnywhere());
    }

    Node node() {
        return node;
    }

    PubSub pubSub() {
        return pubSub;
    }

    RespAdmin admin() {
        return admin;
    }

    Clients clients() {
        return clients;
    }

    List<RespLoop> loops() {
        return loops;
    }

    Statistics statistics() {
        return statistics;
    }

    long startedMillis() {
        return startedMillis;
    }

    /** The time of the last snapshot, in seconds since 1970. As in Redis, a start counts as one. */
    long lastSaveSeconds() {
        return Math.max(startedWallMillis, admin.lastSnapshotMillis()) / 1000;
    }

    int port() {
        return port;
    }

    void port(int bound) {
        port = bound;
    }
}
