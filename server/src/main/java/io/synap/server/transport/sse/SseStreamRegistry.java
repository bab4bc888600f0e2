package io.synap.server.transport.sse;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.durability.CommitBarrier;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.socket.SlicedWorkQueue;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.function.Predicate;

/** The streams of one event loop, and what they share. Confined to that event loop. */
final class SseStreamRegistry {
    private static final long SWEEP_INTERVAL_NANOS = 500_000_000;

    private final DataNode node;
    private final EventExecutor loop;
    private final ShardAccessor access;
    private final CommitBarrier commitBarrier;
    private final SseLimits limits;
    private final ConnectionBufferBudget budget;
    private final SseStreamMetrics metrics;
    private final Set<SseStream> openStreams = Collections.newSetFromMap(new IdentityHashMap<>());
    private final SlicedWorkQueue<Runnable> writes;
    private final SlicedWorkQueue<SseStream> sweeps;
    private long lastSweepNanos = System.nanoTime();

    SseStreamRegistry(
            DataNode node, EventExecutor loop, CommandExecutor commands, SseLimits limits, SseStreamMetrics metrics) {
        this.node = node;
        this.loop = loop;
        this.access = commands.access();
        this.commitBarrier = commands.commitBarrier();
        this.limits = limits;
        this.budget = new ConnectionBufferBudget(limits.loopBytesMax());
        this.metrics = metrics;
        this.writes = new SlicedWorkQueue<>(loop, loop, Runnable::run);
        this.sweeps = new SlicedWorkQueue<>(loop, loop, stream -> stream.checkStallAndPing(System.nanoTime()));
    }

    /** Runs a socket write after the current work of the event loop, and after the writes that were scheduled before. */
    void scheduleWrite(Runnable write) {
        writes.add(write);
    }

    EventExecutor loop() {
        return loop;
    }

    CommitBarrier commitBarrier() {
        return commitBarrier;
    }

    SseLimits limits() {
        return limits;
    }

    /** Counts the bytes that all streams of this event loop hold for their clients. */
    ConnectionBufferBudget budget() {
        return budget;
    }

    SseStreamMetrics metrics() {
        return metrics;
    }

    /** Ends a batch of operations. Returns the log position that must be synced before their results are sent. */
    long endBatch() {
        access.endBatch();
        return access.takeAwaitedPosition();
    }

    void add(SseStream stream) {
        openStreams.add(stream);
        metrics.opened();
    }

    void remove(SseStream stream) {
        if (openStreams.remove(stream)) {
            metrics.closed();
        }
    }

    /** Disconnects clients that read nothing, and sends pings to idle ones. */
    void sweep(long now) {
        if (now - lastSweepNanos < SWEEP_INTERVAL_NANOS || !sweeps.isEmpty()) {
            return;
        }
        lastSweepNanos = now;
        openStreams.forEach(sweeps::add);
    }

    boolean isNonLeaderMember() {
        return node.isNonLeaderMember();
    }

    /** Ends streams so that their clients reconnect. */
    void close(Predicate<SseStream> filter, ErrorCode reason) {
        openStreams.stream().filter(filter).toList().forEach(stream -> stream.endForReconnect(reason));
    }
}
