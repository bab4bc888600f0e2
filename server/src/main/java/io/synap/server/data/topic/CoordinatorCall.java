package io.synap.server.data.topic;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.sharding.RpcAttempts;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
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
 * One request to the {@link SharedTopicCoordinator}, with retries during a failover or a migration. It holds no thread between
 * attempts. Confined to its present attempt.
 */
final class CoordinatorCall {
    /** The jobs that wait for the coordinator have threads of their own, under a number that no group has. */
    static final int JOBS = 0;

    private static final Executor RETRY_DELAY = CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS);

    /** The failures after which group 1 is asked again. */
    private static final Set<ErrorCode> TRANSIENT = Set.of(
            ErrorCode.NO_LEADER,
            ErrorCode.SHARD_MOVING,
            ErrorCode.LEADER_LOST,
            ErrorCode.STARTING,
            ErrorCode.READ_ONLY,
            ErrorCode.SHUTTING_DOWN);

    @FunctionalInterface
    interface Request {
        /** @param isRepeat whether an earlier attempt may have begun the change */
        byte[] body(boolean isRepeat) throws IOException;
    }

    private final ScatterGather cluster;
    private final String kind;
    private final Request request;
    private final CompletableFuture<Boolean> result = new CompletableFuture<>();
    private final long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LeaderTracker.WAIT_MILLIS_MAX);
    private final Supplier<byte[]> attemptId = RpcAttempts.newRequest();
    private boolean mayHaveBegun;

    CoordinatorCall(ScatterGather cluster, String kind, Request request) {
        this.cluster = cluster;
        this.kind = kind;
        this.request = request;
    }

    /** Completes with true. It fails with LEADER_LOST if the change may have begun. */
    CompletionStage<Boolean> start() {
        attempt();
        return result;
    }

    private void attempt() {
        try {
            var _ = cluster.start(JOBS, _ -> cluster.call(ShardGroupTopology.FIRST, kind, nextBody()))
                    .whenComplete((_, failed) -> {
                        if (failed == null) {
                            result.complete(true);
                        } else {
                            onFailure(failed);
                        }
                    });
        } catch (SynapException noThread) {
            onFailure(noThread);
        }
    }

    private byte[] nextBody() throws IOException {
        return ShardGroupRpcCodec.bytes(out -> {
            out.write(request.body(mayHaveBegun));
            out.write(attemptId.get());
        });
    }

    private void onFailure(Throwable failed) {
        if (failed instanceof IOException) {
            mayHaveBegun = true;
            retry("group 1 of the cluster does not answer");
        } else if (failed instanceof SynapException known
                && (TRANSIENT.contains(known.code()) || (mayHaveBegun && known.code() == ErrorCode.OVERLOADED))) {
            mayHaveBegun |= known.code() == ErrorCode.LEADER_LOST;
            retry(String.valueOf(known.getMessage()));
        } else {
            result.completeExceptionally(failed);
        }
    }

    private void retry(String reason) {
        if (System.nanoTime() - deadline <= 0) {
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
