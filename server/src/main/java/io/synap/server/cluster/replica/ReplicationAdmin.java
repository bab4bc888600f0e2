package io.synap.server.cluster.replica;

import java.util.concurrent.CompletionStage;

/** The admin operations of replication. Implementations are thread-safe, and never block. */
public interface ReplicationAdmin {
    ReplicationStatusReport state();

    /**
     * Makes this server a replica of another server, through a restart within the process.
     *
     * @param address the replication address of the primary, {@code HOST:PORT}
     * @param replace whether to replace local data that shares no history with the primary's; the replaced data is
     *     moved to a separate folder
     * @return whether anything changed; fails with CANNOT_FOLLOW, without any change, if the primary refuses this
     *     server or is unreachable
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT if the address is malformed
     */
    CompletionStage<Boolean> follow(String address, boolean replace);

    /** Like {@link #follow}, but takes the primary's RESP address and never replaces data. */
    CompletionStage<Boolean> followRedisPort(String host, int port);

    /**
     * Promotes this server to a primary, which starts a new replication history. Its replicas reconnect.
     *
     * @return whether anything changed; fails with STARTING if the server's data is still incomplete
     */
    CompletionStage<Boolean> promote();
}
