package io.synap.client.room;

import io.synap.client.callback.OwnThreads;
import io.synap.client.error.RejectedException;
import io.synap.client.transport.Caller;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Commits the latest offset of each partition. One commit is in progress at a time; the next one contains everything
 * that was processed meanwhile. Thread-safe. At most one offset per partition waits.
 */
final class OffsetCommitter {
    /** Receives the rejection of a commit, which happens when the partitions have been reassigned. */
    interface Owner {
        void refused(Throwable reason);
    }

    private final Groups groups;
    private final Owner owner;

    // Guarded by this.
    private final Map<Integer, Long> pendingOffsets = new HashMap<>();
    /** The last known committed offsets, by partition. */
    private final Map<Integer, @Nullable Long> committed = new HashMap<>();
    /**
     * The ownership epoch of each partition. It stays the same while this member owns the partition without
     * interruption.
     */
    private final Map<Integer, Long> ownershipEpochs = new HashMap<>();
    /** The partitions whose start offset is not committed yet. */
    private final Set<Integer> starting = new HashSet<>();

    private long lastOwnershipEpoch;
    private @Nullable Assignment currentAssignment;
    private boolean committing;
    /** Completes when the response to the last sent commit arrives. */
    private CompletableFuture<Void> commitFuture = CompletableFuture.completedFuture(null);
    /** Completes when the response to the next commit arrives. */
    private CompletableFuture<Void> nextCommitFuture = new CompletableFuture<>();

    OffsetCommitter(Groups groups, Owner owner) {
        this.groups = groups;
        this.owner = owner;
    }

    /** Stops sending until the next generation, because the server would refuse the commits. */
    synchronized void suspend() {
        currentAssignment = null;
    }

    /**
     * Starts to commit with this generation. An offset that waits is kept only if the member owned the partition
     * without interruption. Otherwise it could overwrite a later offset that another member committed in between.
     */
    void start(Assignment assignment, Set<Integer> continuing) {
        synchronized (this) {
            currentAssignment = assignment;
            pendingOffsets.keySet().retainAll(continuing);
            ownershipEpochs.keySet().retainAll(continuing);
            committed.keySet().retainAll(continuing);
            starting.retainAll(continuing);
            for (int partition : assignment.partitions()) {
                if (!continuing.contains(partition)) {
                    ownershipEpochs.put(partition, ++lastOwnershipEpoch);
                }
            }
        }
        send();
    }

    /** Records the committed offset at which processing of a partition starts. */
    synchronized void started(int partition, @Nullable Long offset) {
        committed.put(partition, offset);
    }

    /** Adds the first offset of a partition to the next commit. The partition is {@link #starting} until a commit succeeds. */
    synchronized void addStart(int partition, long offset) {
        if (ownershipEpochs.containsKey(partition)) {
            starting.add(partition);
            pendingOffsets.putIfAbsent(partition, offset);
        }
    }

    synchronized Set<Integer> starting() {
        return Set.copyOf(starting);
    }

    /** Whether the server's offset differs from the last one committed here, because it was reset. */
    synchronized boolean isReset(int partition, @Nullable Long offset) {
        return committed.containsKey(partition) && !Objects.equals(committed.get(partition), offset);
    }

    void markProcessed(int partition, long nextOffset) {
        synchronized (this) {
            if (!ownershipEpochs.containsKey(partition)) {
                return;
            }
            pendingOffsets.merge(partition, nextOffset, Math::max);
        }
        send();
    }

    /** Sends the waiting offsets, for example after a failure. */
    void send() {
        Assignment assignment;
        Map<Integer, Long> offsets;
        Map<Integer, Long> epochsAtSend;
        synchronized (this) {
            assignment = currentAssignment;
            if (committing || pendingOffsets.isEmpty() || assignment == null) {
                return;
            }
            committing = true;
            commitFuture = nextCommitFuture;
            nextCommitFuture = new CompletableFuture<>();
            offsets = Map.copyOf(pendingOffsets);
            pendingOffsets.clear();
            epochsAtSend = Map.copyOf(ownershipEpochs);
        }
        CompletionStage<Void> commitFuture = groups.commit(assignment, offsets);
        var _ = commitFuture.whenComplete((done, failure) -> {
            OwnThreads.BACKGROUND.execute(() -> onCommitResponse(offsets, epochsAtSend, failure));
        });
    }

    private void onCommitResponse(
            Map<Integer, Long> offsets, Map<Integer, Long> epochsAtSend, @Nullable Throwable failure) {
        Throwable reason = failure == null ? null : Caller.cause(failure);
        CompletableFuture<Void> complete;
        boolean hasPending;
        synchronized (this) {
            committing = false;
            complete = commitFuture;
            offsets.forEach((partition, offset) -> {
                Long epoch = ownershipEpochs.get(partition);
                if (epoch == null || !epoch.equals(epochsAtSend.get(partition))) {
                    return;
                }
                if (reason == null) {
                    committed.put(partition, offset);
                    starting.remove(partition);
                } else {
                    // Retries the commit, in the next generation if the generation was stale. Commits are idempotent.
                    pendingOffsets.merge(partition, offset, Math::max);
                }
            });
            hasPending = reason == null && !pendingOffsets.isEmpty();
        }
        complete.complete(null);
        if (reason instanceof RejectedException) {
            owner.refused(reason);
        } else if (hasPending) {
            send();
        }
    }

    /**
     * Completes when the commit that covers everything processed so far has succeeded or failed. Later offsets do not
     * delay it.
     */
    synchronized CompletionStage<Void> commitCompletion() {
        return (pendingOffsets.isEmpty() || currentAssignment == null ? commitFuture : nextCommitFuture)
                .minimalCompletionStage();
    }
}
