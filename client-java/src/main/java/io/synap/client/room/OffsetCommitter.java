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
 * Commits a consumer group member's offsets asynchronously. Only one commit is in flight at a time; the next one
 * carries the latest offset of each partition that has advanced meanwhile. Thread-safe.
 */
final class OffsetCommitter {
    /** Receives the rejection of a commit, which happens when the partitions have been reassigned. */
    interface Owner {
        void refused(Throwable reason);
    }

    private final Groups groups;
    private final Owner owner;

    // The offsets that wait to be committed, by partition. This field and all following ones are guarded by this.
    private final Map<Integer, Long> pendingOffsets = new HashMap<>();
    /** The last known committed offsets, by partition. */
    private final Map<Integer, @Nullable Long> committed = new HashMap<>();
    /**
     * A local number for each partition that changes whenever this member acquires the partition. It is used to ignore
     * commit responses from an earlier period of ownership.
     */
    private final Map<Integer, Long> ownershipEpochs = new HashMap<>();
    /** The partitions whose start offset is not committed yet. */
    private final Set<Integer> uncommittedStarts = new HashSet<>();

    private long lastOwnershipEpoch;

    /** The assignment whose generation is sent with commits; null before the first generation and while suspended. */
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
    void beginGeneration(Assignment assignment, Set<Integer> retainedPartitions) {
        synchronized (this) {
            currentAssignment = assignment;
            pendingOffsets.keySet().retainAll(retainedPartitions);
            ownershipEpochs.keySet().retainAll(retainedPartitions);
            committed.keySet().retainAll(retainedPartitions);
            uncommittedStarts.retainAll(retainedPartitions);
            for (int partition : assignment.partitions()) {
                if (!retainedPartitions.contains(partition)) {
                    ownershipEpochs.put(partition, ++lastOwnershipEpoch);
                }
            }
        }
        send();
    }

    /** Records the committed offset at which processing of a partition starts; null if it has none. */
    synchronized void recordCommittedOffset(int partition, @Nullable Long offset) {
        committed.put(partition, offset);
    }

    /**
     * Queues the initial offset of a partition that has no committed offset. The partition is listed by
     * {@link #partitionsWithUncommittedStart} until a commit succeeds.
     */
    synchronized void addStartOffset(int partition, long offset) {
        if (ownershipEpochs.containsKey(partition)) {
            uncommittedStarts.add(partition);
            pendingOffsets.putIfAbsent(partition, offset);
        }
    }

    synchronized Set<Integer> partitionsWithUncommittedStart() {
        return Set.copyOf(uncommittedStarts);
    }

    /** Whether the server's offset differs from the last one committed here, because it was reset. */
    synchronized boolean isReset(int partition, @Nullable Long offset) {
        return committed.containsKey(partition) && !Objects.equals(committed.get(partition), offset);
    }

    /**
     * Queues the offset after a processed event, and commits it unless a commit is in flight. Ignores partitions that
     * this member does not own.
     */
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
        CompletionStage<Void> response = groups.commit(assignment, offsets);
        var unused = response.whenComplete((done, failure) -> {
            OwnThreads.BACKGROUND.execute(() -> onCommitResponse(offsets, epochsAtSend, failure));
        });
    }

    private void onCommitResponse(
            Map<Integer, Long> offsets, Map<Integer, Long> epochsAtSend, @Nullable Throwable failure) {
        Throwable reason = failure == null ? null : Caller.cause(failure);
        CompletableFuture<Void> finishedCommit;
        boolean hasPending;
        synchronized (this) {
            committing = false;
            finishedCommit = commitFuture;
            offsets.forEach((partition, offset) -> {
                Long epoch = ownershipEpochs.get(partition);
                if (epoch == null || !epoch.equals(epochsAtSend.get(partition))) {
                    return;
                }
                if (reason == null) {
                    committed.put(partition, offset);
                    uncommittedStarts.remove(partition);
                } else {
                    // Retries the commit, in the next generation if the generation was stale. Commits are idempotent.
                    pendingOffsets.merge(partition, offset, Math::max);
                }
            });
            hasPending = reason == null && !pendingOffsets.isEmpty();
        }
        finishedCommit.complete(null);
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
