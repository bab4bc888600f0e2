package io.synap.server.core.topology;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.rpc.ScatterRpc;
import io.synap.server.core.rpc.ShardGroupRpc;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/** Fans a command out to all shard groups and merges the results. Implementations are thread-safe. */
public interface ScatterGather {
    /**
     * Refuses every call. Used by a standalone server that was started on a cluster member's data, and so may lack some
     * shards.
     */
    ScatterGather NONE = new ScatterGather() {
        @Override
        public <T> CompletionStage<T> start(RequestEffects effects, Job<T> job) {
            throw refusal();
        }

        @Override
        public <T> CompletionStage<T> start(int group, RequestEffects effects, Job<T> job) {
            throw refusal();
        }

        @Override
        public <Q, R> R call(int group, ShardGroupRpc<Q, R> rpc, Q request) {
            throw refusal();
        }

        @Override
        public <Q, R> List<R> gather(ScatterRpc<Q, R> rpc, long shards, Supplier<Q> request) {
            throw refusal();
        }

        @Override
        public <Q, R> R callOwner(int shard, ShardGroupRpc<Q, R> rpc, Supplier<Q> request) {
            throw refusal();
        }

        @Override
        public <Q, R> R callWithRetry(
                IntSupplier group, long timeoutMillis, ShardGroupRpc<Q, R> rpc, Supplier<Q> request) {
            throw refusal();
        }

        private SynapException refusal() {
            return new SynapException(
                    ErrorCode.NOT_SUPPORTED, "this server has only some shards of a cluster; ask one of its members");
        }
    };

    /** Queries the shard groups, on a thread that may block. */
    @FunctionalInterface
    interface Job<T> {
        T run(Shards shards) throws IOException, InterruptedException;
    }

    /** Queries the shard group leaders. All queries of a job share one deadline, counted from its submission. */
    @FunctionalInterface
    interface Shards {
        /**
         * Returns the leaders' responses. Each shard is covered by exactly one response, even during a migration.
         *
         * @param shards bit i is shard i
         * @throws SynapException NO_LEADER if no leader responds for one of the shards in time
         */
        <Q, R> List<R> query(ScatterRpc<Q, R> rpc, long shards, Q request) throws IOException, InterruptedException;
    }

    /**
     * Starts a job without blocking.
     *
     * @param effects records the writes and the writing RPCs of the job
     * @throws SynapException OVERLOADED if too many jobs are running
     */
    <T> CompletionStage<T> start(RequestEffects effects, Job<T> job);

    /**
     * Starts a job for the shards of one group, like {@link #start(RequestEffects, Job)}. An outage of that group does not delay the
     * jobs for other groups.
     */
    <T> CompletionStage<T> start(int group, RequestEffects effects, Job<T> job);

    /**
     * Calls the leader of a group once, and blocks.
     *
     * @throws IOException if the outcome is not known
     */
    <Q, R> R call(int group, ShardGroupRpc<Q, R> rpc, Q request) throws IOException;

    /**
     * Retries until there is a response, so a {@linkplain ShardGroupRpc#isRetryable retryable} request may be delivered
     * twice.
     *
     * @param group supplies the target group for each attempt; 0 while there is none
     * @param request called for each attempt
     * @throws SynapException NO_LEADER if there is no response within the timeout; LEADER_LOST if a writing attempt
     *     got no response
     */
    <Q, R> R callWithRetry(IntSupplier group, long timeoutMillis, ShardGroupRpc<Q, R> rpc, Supplier<Q> request)
            throws InterruptedException;

    /**
     * Calls the leader of the group that serves a shard, and blocks. Retries during a migration or a failover.
     *
     * @param request called for each attempt
     * @throws SynapException NO_LEADER if there is no response in time; LEADER_LOST if a writing attempt got no
     *     response
     */
    <Q, R> R callOwner(int shard, ShardGroupRpc<Q, R> rpc, Supplier<Q> request) throws InterruptedException;

    /**
     * Like {@link Shards#query}, but with a separate timeout instead of the job's deadline. This call blocks.
     *
     * @param request called for each attempt
     */
    <Q, R> List<R> gather(ScatterRpc<Q, R> rpc, long shards, Supplier<Q> request)
            throws IOException, InterruptedException;
}
