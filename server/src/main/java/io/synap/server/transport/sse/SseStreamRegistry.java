package io.synap.server.transport.sse;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.durability.WalSyncBarrier;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.function.Predicate;

/** The streams of one event loop, and what they share. Confined to that event loop. */
final class SseStreamRegistry {
    private static final long SWEEP_NANOS = 500_000_000;

    private final DataNode node;
    private final EventExecutor loop;
    private final ShardAccessor access;
    private final WalSyncBarrier gate;
    private final SseLimits limits;
    private final ConnectionBufferBudget budget;
    private final SseStreamMetrics metrics;
    private final Set<SseStream> open = Collections.newSetFromMap(new IdentityHashMap<>());
    private long sweptNanos = System.nanoTime();

    SseStreamRegistry(
            DataNode node, EventExecutor loop, CommandExecutor commands, SseLimits limits, SseStreamMetrics metrics) {
        this.node = node;
        this.loop = loop;
        this.access = commands.access();
        this.gate = commands.gate();
        this.limits = limits;
        this.budget = new ConnectionBufferBudget(limits.loopBytesMax());
        this.metrics = metrics;
    }

    EventExecutor loop() {
        return loop;
    }

    WalSyncBarrier gate() {
        return gate;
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
        return access.takeAwaited();
    }

    void add(SseStream stream) {
        open.add(stream);
        metrics.opened();
    }

    void remove(SseStream stream) {
        if (open.remove(stream)) {
            metrics.closed();
        }
    }

    /** Disconnects clients that read nothing, and sends pings to idle ones. */
    void sweep(long now) {
        if (now - sweptNanos < SWEEP_NANOS) {
            return;
        }
        sweptNanos = now;
        // A copy, because disconnected streams leave the set.
        for (SseStream each : new ArrayList<>(open)) {
            each.sweep(now);
        }
    }

    boolean isBehindLeader() {
        return node.isBehindLeader();
    }

    /** Ends streams so that their clients reconnect. */
    void close(Predicate<SseStream> which, ErrorCode reason) {
        open.stream().filter(which).toList().forEach(each -> each.stop(reason));
    }
}
