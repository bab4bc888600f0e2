package io.synap.server.data.topic;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.cluster.sharding.RpcRetries;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcAttempt;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One request to the {@link SharedTopicCoordinator}, with retries during a failover or a migration. It holds no thread of
 * a pool between attempts. Only the thread of the current attempt accesses it.
 */
final class CoordinatorCall<Q> {
    /** A pseudo shard group number that gives the jobs waiting for the coordinator their own threads. */
    static final int COORDINATOR_JOB_GROUP = 0;

    @FunctionalInterface
    interface Request<Q> {
        /**
         * Returns the request of one attempt.
         *
         * @param isRetry whether an earlier attempt may have begun the change
         */
        Q forAttempt(RpcAttempt attempt, boolean isRetry);
    }

    private final ScatterGather scatterGather;
    private final ClusterScheduler scheduler;
    private final ShardGroupRpc<Q, NoBody> rpc;
    private final Request<Q> request;
    private final RpcRetries retries;
    private final CompletableFuture<Boolean> result = new CompletableFuture<>();
    private final Supplier<RpcAttempt> attempts = RpcAttempt.newRequest();

    CoordinatorCall(
            ScatterGather scatterGather,
            ClusterScheduler scheduler,
            RequestEffects effects,
            ShardGroupRpc<Q, NoBody> rpc,
            Request<Q> request) {
        this.scatterGather = scatterGather;
        this.scheduler = scheduler;
        this.rpc = rpc;
        this.request = request;
        this.retries = new RpcRetries(
                rpc, scheduler, scheduler.deadline(Duration.ofMillis(LeaderTracker.LEADER_WAIT_MILLIS_MAX)), effects);
    }

    /** Sends the request. The result completes with true, or fails with the error that {@link RpcRetries} chooses. */
    CompletionStage<Boolean> start() {
        submitAttempt();
        return result;
    }

    private void submitAttempt() {
        try {
            var _ = scatterGather
                    .start(COORDINATOR_JOB_GROUP, RequestEffects.NONE, _ -> attempt())
                    .whenComplete((_, failure) -> afterJob(failure));
        } catch (SynapException e) {
            afterJob(e);
        }
    }

    /** Completes the result, unless another attempt must follow. */
    private NoBody attempt() {
        Q body = request.forAttempt(attempts.get(), retries.isInDoubt());
        try {
            if (retries.attempt(ShardGroupTopology.FIRST, () -> scatterGather.call(ShardGroupTopology.FIRST, rpc, body))
                    != null) {
                result.complete(true);
            }
        } catch (SynapException e) {
            result.completeExceptionally(e);
        }
        return NoBody.INSTANCE;
    }

    /** @param jobFailure the pool's refusal of the job, or a bug; null if the attempt was made */
    private void afterJob(@Nullable Throwable jobFailure) {
        if (jobFailure != null && !(jobFailure instanceof SynapException)) {
            result.completeExceptionally(jobFailure);
        }
        if (result.isDone()) {
            return;
        }
        var _ = scheduler
                .submit("synap-topic-retry", () -> {
                    if (jobFailure instanceof SynapException refusal) {
                        retries.onError(ShardGroupTopology.FIRST, refusal);
                    }
                    retries.awaitRetry();
                    return NoBody.INSTANCE;
                })
                .whenComplete((_, failure) -> {
                    switch (failure) {
                        case null -> submitAttempt();
                        case SynapException last -> result.completeExceptionally(last);
                        // The scheduler has refused or interrupted the wait.
                        default ->
                            result.completeExceptionally(retries.giveUp(new SynapException(ErrorCode.SHUTTING_DOWN)));
                    }
                });
    }
}
