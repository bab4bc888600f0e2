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
    /** Is notified when a commit is refused because the partitions now belong to another member. */
    interface Owner {
        void refused(Throwable reason);
    }

    private final Groups groups;
    private final Owner owner;

    // Guarded by this.
    private final Map<Integer, Long> waiting = new HashMap<>();
    /** The last known committed offsets, by partition. */
    private final Map<Integer, @Nullable Long> committed = new HashMap<>();
    /** For each partition, a number that stays the same while this member owns it without interruption. */
    private final Map<Integer, Long> tenures = new HashMap<>();
    /** The partitions whose start offset is not committed yet. */
    private final Set<Integer> starting = new HashSet<>();

    private long lastTenure;
    private @Nullable Assignment as;
    private boolean committing;
    /** Completes when the last commit that was sent is answered. */
    private CompletableFuture<Void> answer = CompletableFuture.completedFuture(null);
    /** The same for the next commit. */
    private CompletableFuture<Void> nextAnswer = new CompletableFuture<>();

    OffsetCommitter(Groups groups, Owner owner) {
        this.groups = groups;
        this.owner = owner;
    }

    /** Stops sending until the next generation, because the server would refuse the commits. */
    synchronized void hold() {
        as = null;
    }

    /**
     * Starts to commit with this generation. An offset that waits is kept only if the member owned the partition
     * without interruption. Otherwise it could overwrite a later offset that another member committed in between.
     */
    void start(Assignment assignment, Set<Integer> continuing) {
        synchronized (this) {
            as = assignment;
            waiting.keySet().retainAll(continuing);
            tenures.keySet().retainAll(continuing);
            committed.keySet().retainAll(continuing);
            starting.retainAll(continuing);
            for (int partition : assignment.partitions()) {
                if (!continuing.contains(partition)) {
                    tenures.put(partition, ++lastTenure);
                }
            }
        }
        send();
    }

    /** Processing of a partition starts at the offset that the group has committed. */
    synchronized void started(int partition, @Nullable Long offset) {
        committed.put(partition, offset);
    }

    /** Adds the first offset of a partition to the next commit. The partition is {@link #starting} until a commit succeeds. */
    synchronized void addStart(int partition, long offset) {
        if (tenures.containsKey(partition)) {
            starting.add(partition);
            waiting.putIfAbsent(partition, offset);
        }
    }

    synchronized Set<Integer> starting() {
        return Set.copyOf(starting);
    }

    /** Whether the server's offset differs from the last one committed here, because it was reset. */
    synchronized boolean isReset(int partition, @Nullable Long offset) {
        return committed.containsKey(partition) && !Objects.equals(committed.get(partition), offset);
    }

    void handled(int partition, long nextOffset) {
        synchronized (this) {
            if (!tenures.containsKey(partition)) {
                return;
            }
            waiting.merge(partition, nextOffset, Math::max);
        }
        send();
    }

    /** Sends the waiting offsets, for example after a failure. */
    void send() {
        Assignment present;
        Map<Integer, Long> offsets;
        Map<Integer, Long> since;
        synchronized (this) {
            present = as;
            if (committing || waiting.isEmpty() || present == null) {
                return;
            }
            committing = true;
            answer = nextAnswer;
            nextAnswer = new CompletableFuture<>();
            offsets = Map.copyOf(waiting);
            waiting.clear();
            since = Map.copyOf(tenures);
        }
        CompletionStage<Void> answer = groups.commit(present, offsets);
        var _ = answer.whenComplete((done, failure) -> {
            OwnThreads.BACKGROUND.execute(() -> answered(offsets, since, failure));
        });
    }

    private void answered(Map<Integer, Long> offsets, Map<Integer, Long> since, @Nullable Throwable failure) {
        Throwable reason = failure == null ? null : Caller.cause(failure);
        CompletableFuture<Void> complete;
        boolean more;
        synchronized (this) {
            committing = false;
            complete = answer;
            offsets.forEach((partition, offset) -> {
                Long tenure = tenures.get(partition);
                if (tenure == null || !tenure.equals(since.get(partition))) {
                    return;
                }
                if (reason == null) {
                    committed.put(partition, offset);
                    starting.remove(partition);
                } else {
                    // The commit is repeated, in the next generation if that was the reason. Committing twice has no
                    // further effect.
                    waiting.merge(partition, offset, Math::max);
                }
            });
            more = reason == null && !waiting.isEmpty();
        }
        complete.complete(null);
        if (reason instanceof RejectedException) {
            owner.refused(reason);
        } else if (more) {
            send();
        }
    }

    /**
     * Completes when the commit of everything processed before this call is answered, successfully or not. Later
     * offsets do not delay it.
     */
    synchronized CompletionStage<Void> answer() {
        return (waiting.isEmpty() || as == null ? answer : nextAnswer).minimalCompletionStage();
    }
}
