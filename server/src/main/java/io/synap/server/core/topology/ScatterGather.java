package io.synap.server.core.topology;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Fans a command out to all shard groups and merges the results. Implementations are thread-safe. */
public interface ScatterGather {
    /**
     * Refuses every call. Used by a standalone server that was started on a cluster member's data, and so may lack some
     * shards.
     */
    ScatterGather NONE = new ScatterGather() {
        @Override
        public <T> CompletionStage<T> start(Job<T> job) {
            throw refusal();
        }

        @Override
        public <T> CompletionStage<T> start(int group, Job<T> job) {
            throw refusal();
        }

        @Override
        public DataInputStream call(int group, String rpcName, byte[] request) {
            throw refusal();
        }

        @Override
        public List<DataInputStream> gather(String kind, long shards, Supplier<byte[]> request) {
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
         * @param request called for each attempt
         * @throws SynapException NO_LEADER if no leader responds for one of the shards in time
         */
        List<DataInputStream> query(String kind, long shards, Supplier<byte[]> request)
                throws IOException, InterruptedException;

        default List<DataInputStream> query(String kind, long shards, byte[] request)
                throws IOException, InterruptedException {
            return query(kind, shards, () -> request);
        }
    }

    /**
     * Starts a job without blocking.
     *
     * @throws SynapException OVERLOADED if too many jobs are running
     */
    <T> CompletionStage<T> start(Job<T> job);

    /**
     * Starts a job for the shards of one group, like {@link #start(Job)}. An outage of that group does not delay the
     * jobs for other groups.
     */
    <T> CompletionStage<T> start(int group, Job<T> job);

    /**
     * Calls the leader of a group once, and blocks.
     *
     * @throws IOException if the outcome is not known
     */
    DataInputStream call(int group, String rpcName, byte[] request) throws IOException;

    /** Like {@link Shards#query}, but with a separate timeout instead of the job's deadline. This call blocks. */
    List<DataInputStream> gather(String kind, long shards, Supplier<byte[]> request)
            throws IOException, InterruptedException;
}
