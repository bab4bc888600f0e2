package io.synap.server.simulation.raft;

import io.synap.server.simulation.disk.SimulatedDisk;
import java.io.IOException;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Writes a member's entries to its disk, with one fsync for all that have arrived meanwhile. Confined to the simulation. */
final class LogFlusher {
    private final ModelMember member;
    private final TreeMap<Long, CompletableFuture<Boolean>> waiters = new TreeMap<>();
    private boolean isFlushing;
    private long targetIndex;
    /** The term of the open segment. Each start and each term begins a segment. */
    private long segmentTerm = -1;

    LogFlusher(ModelMember member) {
        this.member = member;
    }

    void flush() {
        if (!isFlushing && member.stored.flushIndex < member.log.lastIndex()) {
            isFlushing = true;
            targetIndex = member.log.lastIndex();
            member.model.simulator.schedule(disk().nextSyncNanos(), () -> member.submit(this::onSynced));
        }
    }

    private void onSynced() {
        // A segment is preallocated, so a full disk fails only the creation of the next one.
        long term = member.log.termAt(targetIndex);
        if (term != segmentTerm && disk().isFull()) {
            member.stateMachine.notifyLogFailed(new IOException("No space left on device"), null);
            return;
        }
        segmentTerm = term;
        isFlushing = false;
        member.stored.flushIndex = targetIndex;
        while (hasWaiters() && waiters.firstKey() <= targetIndex) {
            waiters.pollFirstEntry().getValue().complete(true);
        }
        if (member.leader != null) {
            member.leader.onProgress();
        }
        flush();
    }

    CompletableFuture<Boolean> whenFlushed(long index) {
        return index <= member.stored.flushIndex
                ? CompletableFuture.completedFuture(true)
                : waiters.computeIfAbsent(index, _ -> new CompletableFuture<>());
    }

    boolean hasWaiters() {
        return !waiters.isEmpty();
    }

    void onTruncated(long lastIndex) {
        member.stored.flushIndex = Math.min(member.stored.flushIndex, lastIndex);
        targetIndex = Math.min(targetIndex, lastIndex);
        while (hasWaiters() && waiters.lastKey() > lastIndex) {
            waiters.pollLastEntry().getValue().completeExceptionally(new IOException("the entry was truncated"));
        }
    }

    /** Blocks for the fsync of the vote or the configuration. */
    void syncFile() {
        CompletableFuture<Boolean> synced = new CompletableFuture<>();
        member.model.simulator.schedule(disk().nextSyncNanos(), () -> synced.complete(true));
        var _ = synced.join();
    }

    private SimulatedDisk disk() {
        return member.server.provider.disk();
    }
}
