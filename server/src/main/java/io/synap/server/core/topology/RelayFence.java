package io.synap.server.core.topology;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;

/**
 * Keeps a follower from reaching another shard group directly while a lost write that it has relayed can still start
 * there. Thread-safe, and free of locks, because it is called under the lock of {@link MemberSessionClient}.
 *
 * <p>A relayed write reaches its owner with a ticket of the follower's leader, so the follower cannot revoke it. It asks
 * that leader for a <em>confirmation</em> instead, which covers one group and all earlier losses. Each group has at most
 * one confirmation in flight, and an unreachable group delays no other.
 */
final class RelayFence {
    /** @param lossCount the number of losses before the confirmation was requested */
    private record Confirmation(long lossCount, CompletableFuture<Void> result) {}

    private static final Confirmation NO_LOSS = new Confirmation(0, CompletableFuture.completedFuture(null));

    private final IntFunction<CompletableFuture<?>> requestConfirmation;
    private final AtomicLong lossCount = new AtomicLong();
    private final Map<Integer, Confirmation> latestByGroup = new ConcurrentHashMap<>();

    /** @param requestConfirmation takes the number of a group, and does not block */
    RelayFence(IntFunction<CompletableFuture<?>> requestConfirmation) {
        this.requestConfirmation = requestConfirmation;
    }

    /** Must be called before the client learns of the loss. */
    void recordLoss() {
        lossCount.incrementAndGet();
    }

    /** Completes when the writes that were lost so far cannot start in this group. It fails if a confirmation does. */
    CompletableFuture<Void> whenFenced(int group) {
        return whenFenced(group, lossCount.get());
    }

    private CompletableFuture<Void> whenFenced(int group, long requiredCount) {
        Confirmation latest = latestByGroup.computeIfAbsent(group, _ -> NO_LOSS);
        if (latest.lossCount >= requiredCount && !latest.result.isCompletedExceptionally()) {
            return latest.result;
        }
        if (!latest.result.isDone()) {
            return latest.result.thenCompose(_ -> whenFenced(group, requiredCount));
        }
        Confirmation next = new Confirmation(lossCount.get(), new CompletableFuture<>());
        if (!latestByGroup.replace(group, latest, next)) {
            return whenFenced(group, requiredCount);
        }
        var _ = requestConfirmation
                .apply(group)
                .whenComplete((_, failure) -> {
                    if (failure == null) {
                        next.result.complete(null);
                    } else {
                        next.result.completeExceptionally(failure);
                    }
                });
        return next.result;
    }
}
