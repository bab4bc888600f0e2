package io.synap.server.cluster.replica;

import java.util.concurrent.CompletionStage;

/** The admin operations of replication. Implementations are thread-safe, and never block. */
public interface ReplicationAdmin {
    ReplicationStatusReport state();

    /**
     * Makes this server a replica of another one. It restarts within the process.
     *
     * @param address the replication address of the primary, {@code HOST:PORT}
     * @param replace whether to give up data that has nothing in common with the primary's; it is kept in a folder
     * @return whether anything has changed; fails with CANNOT_FOLLOW, and changes nothing, if the primary refuses this
     *     server or cannot be reached
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT if the address has another form
     */
    CompletionStage<Boolean> follow(String address, boolean replace);

    /** As {@link #follow} without replacing data, by the primary's address for the Redis protocol. */
    CompletionStage<Boolean> followRedisPort(String host, int port);

    /**
     * Makes this server a primary, in a new history. Its replicas connect again.
     *
     * @return whether anything has changed; fails with STARTING if its data is not complete yet
     */
    CompletionStage<Boolean> promote();
}
