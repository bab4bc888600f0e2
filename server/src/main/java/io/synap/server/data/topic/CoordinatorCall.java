package io.synap.server.data.topic;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcAttempt;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * One request to the {@link SharedTopicCoordinator}, with retries during a failover or a migration. It holds no thread
 * between attempts. Only the thread of the current attempt accesses it.
 */
final class CoordinatorCall<Q> {
    /** A pseudo shard group number that gives the jobs waiting for the coordinator their own threads. */
    static final int COORDINATOR_JOB_GROUP = 0;

    private static final Executor RETRY_DELAY = CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS);

    /** The errors after which the request to shard group 1 is retried. */
    private static final Set<ErrorCode> TRANSIENT = Set.of(
            ErrorCode.NO_LEADER,
            ErrorCode.SHARD_MOVING,
            ErrorCode.LEADER_LOST,
            ErrorCode.STARTING,
            ErrorCode.READ_ONLY,
            ErrorCode.SHUTTING_DOWN);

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
    private final ShardGroupRpc<Q, NoBody> rpc;
    private final Request<Q> request;
    private final CompletableFuture<Boolean> result = new CompletableFuture<>();
    private final long deadline =
            System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LeaderTracker.LEADER_WAIT_MILLIS_MAX);
    private final Supplier<RpcAttempt> attempts = RpcAttempt.newRequest();
    private boolean mayHaveBegun;

    CoordinatorCall(ScatterGather scatterGather, ShardGroupRpc<Q, NoBody> rpc, Request<Q> request) {
        this.scatterGather = scatterGather;
        this.rpc = rpc;
        this.request = request;
    }

    /** Sends the request. The result completes with true, or fails with LEADER_LOST if the change may have begun. */
    CompletionStage<Boolean> start() {
        attempt();
        return result;
    }

    private void attempt() {
        try {
            var _ = scatterGather
                    .start(
                            COORDINATOR_JOB_GROUP,
                            _ -> scatterGather.call(
                                    ShardGroupTopology.FIRST, rpc, request.forAttempt(attempts.get(), mayHaveBegun)))
                    .whenComplete((_, failure) -> {
                        if (failure == null) {
                            result.complete(true);
                        } else {
                            onFailure(failure);
                        }
                    });
        } catch (SynapException e) {
            onFailure(e);
        }
    }

    private void onFailure(Throwable failure) {
        if (failure instanceof IOException) {
            mayHaveBegun = true;
            retry("group 1 of the cluster does not answer");
        } else if (failure instanceof SynapException error
                && (TRANSIENT.contains(error.code()) || (mayHaveBegun && error.code() == ErrorCode.OVERLOADED))) {
            mayHaveBegun |= error.code() == ErrorCode.LEADER_LOST;
            retry(String.valueOf(error.getMessage()));
        } else {
            result.completeExceptionally(failure);
        }
    }

    private void retry(String reason) {
        if ((rpc.isRetryable() || !mayHaveBegun) && System.nanoTime() - deadline <= 0) {
            RETRY_DELAY.execute(this::attempt);
        } else if (mayHaveBegun) {
            result.completeExceptionally(new SynapException(
                    ErrorCode.LEADER_LOST,
                    reason + "; if the change has begun, it completes when all shard groups accept it"));
        } else {
            result.completeExceptionally(new SynapException(ErrorCode.NO_LEADER, reason + "; nothing has changed"));
        }
    }
}
