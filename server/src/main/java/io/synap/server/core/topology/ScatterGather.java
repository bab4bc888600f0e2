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
    /** For a server that is no member, but has the data of one. */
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
        public DataInputStream call(int group, String kind, byte[] request) {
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

    /** Asks the groups, on a thread that can wait. */
    @FunctionalInterface
    interface Job<T> {
        T run(Shards shards) throws IOException, InterruptedException;
    }

    /** Asks the leaders. All steps of a job share one timeout, which begins when the job is started. */
    @FunctionalInterface
    interface Shards {
        /**
         * Returns their answers. Each of the shards is in exactly one of them, also while shards move.
         *
         * @param shards bit i is shard i
         * @param question called for each attempt
         * @throws SynapException NO_LEADER if nobody answers for one of them in time
         */
        List<DataInputStream> ask(String kind, long shards, Supplier<byte[]> question)
                throws IOException, InterruptedException;

        default List<DataInputStream> ask(String kind, long shards, byte[] question)
                throws IOException, InterruptedException {
            return ask(kind, shards, () -> question);
        }
    }

    /**
     * Starts a job. It does not wait.
     *
     * @throws SynapException OVERLOADED if too many run
     */
    <T> CompletionStage<T> start(Job<T> job);

    /** As {@link #start(Job)}, for the shards of one group. While that group is down, it delays no job for another one. */
    <T> CompletionStage<T> start(int group, Job<T> job);

    /**
     * Calls the leader of a group once, and blocks.
     *
     * @throws IOException if the outcome is not known
     */
    DataInputStream call(int group, String kind, byte[] request) throws IOException;

    /** As {@link Shards#ask}, with a timeout of its own. It blocks. */
    List<DataInputStream> gather(String kind, long shards, Supplier<byte[]> request)
            throws IOException, InterruptedException;
}
