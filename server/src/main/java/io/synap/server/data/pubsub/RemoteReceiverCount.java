package io.synap.server.data.pubsub;

import io.netty.util.concurrent.EventExecutor;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Sums the receivers of one message in the other shard groups, for a publisher that waits for them. Thread-safe. */
final class RemoteReceiverCount {
    /** The longest delay that a group which does not respond causes to a publisher. */
    private static final long WAIT_MILLIS_MAX = 2_000;

    private final CompletableFuture<Integer> total = new CompletableFuture<>();

    // Guarded by this.
    private final Set<Integer> pendingGroups;
    private int receivers;

    RemoteReceiverCount(List<Integer> groups) {
        pendingGroups = new HashSet<>(groups);
    }

    synchronized boolean awaits(int group) {
        return pendingGroups.contains(group);
    }

    /** Adds the receivers of a group. Only its first report counts. */
    synchronized void report(int group, int count) {
        if (pendingGroups.remove(group)) {
            receivers += count;
            if (pendingGroups.isEmpty()) {
                complete();
            }
        }
    }

    private synchronized void complete() {
        total.complete(receivers);
    }

    /** Completes when all groups have reported, or after a timeout with the reports so far. */
    CompletableFuture<Integer> total(EventExecutor timers) {
        var timeout = timers.schedule(this::complete, WAIT_MILLIS_MAX, TimeUnit.MILLISECONDS);
        return total.whenComplete((_, _) -> timeout.cancel(false));
    }
}
