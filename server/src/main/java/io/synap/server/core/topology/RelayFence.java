package io.synap.server.core.topology;

import io.synap.server.core.topology.LeaderTracker.Server;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Keeps a follower from reaching another shard group directly while a lost write that it has relayed can still start
 * there. Thread-safe, and free of locks, because it is called under the lock of {@link MemberSessionClient}.
 *
 * <p>A relayed write reaches its owner with a ticket of the follower's leader, so the follower cannot revoke it. It asks
 * that leader for a <em>confirmation</em> instead, which covers all earlier losses. It holds for one owner only, because
 * the write may have gone to a successor that the follower does not know yet. Each group has at most one confirmation in
 * flight, and an unreachable group delays no other.
 */
final class RelayFence {
    /** @param lossCount the number of losses before the confirmation was requested */
    private record Confirmation(String ownerToken, long lossCount, long sentNanos, CompletableFuture<Void> result) {}

    private static final Confirmation NO_LOSS = new Confirmation("", 0, 0, CompletableFuture.completedFuture(null));

    private final LongSupplier nanoClock;
    private final Function<Server, CompletableFuture<?>> requestConfirmation;
    private final AtomicLong lossCount = new AtomicLong();
    private final Map<Integer, Confirmation> latestByGroup = new ConcurrentHashMap<>();

    /** @param requestConfirmation takes the leader of another group, and does not block */
    RelayFence(LongSupplier nanoClock, Function<Server, CompletableFuture<?>> requestConfirmation) {
        this.nanoClock = nanoClock;
        this.requestConfirmation = requestConfirmation;
    }

    /** Must be called before the client learns of the loss. */
    void recordLoss() {
        lossCount.incrementAndGet();
    }

    /** Completes when the writes that were lost so far cannot start on this owner. It fails if a confirmation does. */
    CompletableFuture<Void> whenFenced(Server owner) {
        long requiredCount = lossCount.get();
        return requiredCount == 0 ? NO_LOSS.result : whenFenced(owner, requiredCount);
    }

    private CompletableFuture<Void> whenFenced(Server owner, long requiredCount) {
        Confirmation latest = latestByGroup.computeIfAbsent(owner.group(), _ -> NO_LOSS);
        long now = nanoClock.getAsLong();
        if (latest.ownerToken.equals(owner.token())) {
            boolean isCurrent = latest.result.isCompletedExceptionally()
                    ? now - latest.sentNanos < MemberSessionClient.BACKOFF_NANOS_MAX
                    : latest.lossCount >= requiredCount;
            if (isCurrent) {
                return latest.result;
            }
        }
        if (!latest.result.isDone()) {
            return latest.result.thenCompose(_ -> whenFenced(owner, requiredCount));
        }
        Confirmation next = new Confirmation(owner.token(), lossCount.get(), now, new CompletableFuture<>());
        if (!latestByGroup.replace(owner.group(), latest, next)) {
            return whenFenced(owner, requiredCount);
        }
        var _ = requestConfirmation.apply(owner).whenComplete((_, failure) -> {
            if (failure == null) {
                next.result.complete(null);
            } else {
                next.result.completeExceptionally(failure);
            }
        });
        return next.result;
    }
}
