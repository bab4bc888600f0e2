package io.synap.server.cluster.sharding;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/** Group 1's preconditions for a new shard group, besides being empty. Implementations are thread-safe. */
public interface ShardGroupJoinCheck {
    /** On the leader of the first group. */
    void offer(DataOutputStream out) throws IOException;

    /**
     * On the leader of the group that is added.
     *
     * @param joins false if it only checks
     * @throws IOException a {@link RpcRefusedException} if it does not meet the requirements
     */
    void accept(DataInputStream in, boolean joins) throws IOException, InterruptedException;
}
