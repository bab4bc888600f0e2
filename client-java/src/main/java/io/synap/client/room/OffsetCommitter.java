package io.synap.client.room;

import io.synap.client.callback.OwnThreads;
import io.synap.client.error.RejectedException;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
import io.synap.client.transport.TransactionParticipant.Step;
import io.synap.client.wire.Arguments;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.wire.TransactionSteps;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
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

    /** The partitions whose offset a transaction is committing. Another commit could move the offset back. */
    private final Set<Integer> inTransaction = new HashSet<>();
    /** The partitions of the commit that is in flight. */
    private Set<Integer> sentPartitions = Set.of();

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
            if (!ownershipEpochs.containsKey(partition) || Objects.equals(committed.get(partition), nextOffset)) {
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
            if (committing || inTransaction.containsAll(pendingOffsets.keySet()) || assignment == null) {
                return;
            }
            committing = true;
            commitFuture = nextCommitFuture;
            nextCommitFuture = new CompletableFuture<>();
            offsets = new HashMap<>(pendingOffsets);
            offsets.keySet().removeAll(inTransaction);
            pendingOffsets.keySet().retainAll(inTransaction);
            sentPartitions = offsets.keySet();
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
            sentPartitions = Set.of();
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

    /** Sends a transaction with two more steps: the partition's offset is still the known one, and its commit. */
    CompletionStage<?> commitInTransaction(
            int partition, long nextOffset, Function<List<Step>, CompletionStage<?>> send) {
        Assignment assignment;
        Long known;
        Long epoch;
        synchronized (this) {
            if (sentPartitions.contains(partition)) {
                return commitFuture.thenComposeAsync(
                        done -> commitInTransaction(partition, nextOffset, send), OwnThreads.BACKGROUND);
            }
            assignment = currentAssignment;
            if (assignment == null) {
                return CompletableFuture.failedStage(
                        SynapClientException.ofServer(ErrorCode.STALE_GENERATION.name(), "the group is rebalancing"));
            }
            known = committed.get(partition);
            if ((known != null && known >= nextOffset) || pendingOffsets.getOrDefault(partition, 0L) >= nextOffset) {
                return CompletableFuture.failedStage(
                        SynapClientException.ofServer(ErrorCode.STALE_GENERATION.name(), "the event is committed"));
            }
            inTransaction.add(partition);
            epoch = ownershipEpochs.get(partition);
        }
        Arguments place = Arguments.none().text("group_id", assignment.group()).integer("partition_id", partition);
        Arguments commit = place.copy()
                .text("member_id", assignment.member())
                .integer("generation", assignment.generation())
                .integer("offset", nextOffset);
        OptionalLong expected = known == null ? OptionalLong.empty() : OptionalLong.of(known);
        return send.apply(List.of(
                        new Step(TransactionSteps.REQUIRE, place.integerOrNull("committed_offset", expected)),
                        new Step("group.commit", commit)))
                .whenComplete((done, failure) -> onTransactionEnded(partition, epoch, nextOffset, failure));
    }

    private synchronized void onTransactionEnded(
            int partition, @Nullable Long epoch, long nextOffset, @Nullable Throwable failure) {
        inTransaction.remove(partition);
        if (!Objects.equals(epoch, ownershipEpochs.get(partition))) {
            return;
        }
        if (failure == null) {
            committed.put(partition, nextOffset);
        }
        if (failure == null || makesOffsetUnknown(failure)) {
            pendingOffsets.remove(partition);
        }
    }

    /** Whether the worker must read its assignment and the offset again after this failure of a transaction. */
    static boolean makesOffsetUnknown(Throwable failure) {
        if (!(Caller.cause(failure) instanceof SynapClientException error)) {
            return true;
        }
        if (error.is(ErrorCode.STALE_GENERATION) || error.is(ErrorCode.MEMBER_NOT_FOUND)) {
            return true;
        }
        return error.failedCondition()
                .map(condition -> condition.type().equals("committed_offset"))
                .orElse(error.kind() == ErrorCode.Kind.INDETERMINATE || error.kind() == ErrorCode.Kind.FAULT);
    }

    /**
     * Completes when the commit that covers everything processed so far has succeeded or failed. Later offsets do not
     * delay it.
     */
    synchronized CompletionStage<Void> commitCompletion() {
        boolean hasNext = currentAssignment != null && !inTransaction.containsAll(pendingOffsets.keySet());
        return (hasNext ? nextCommitFuture : commitFuture).minimalCompletionStage();
    }
}
