package io.synap.server.cluster.sharding;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/** Group 1's preconditions for a new shard group, besides being empty. Implementations are thread-safe. */
public interface ShardGroupJoinCheck {
    /** Writes the requirements. Called on the leader of group 1. */
    void offer(DataOutputStream out) throws IOException;

    /**
     * Reads and checks the requirements. Called on the leader of the group being added.
     *
     * @param joins false for a dry run that only checks
     * @throws IOException an {@link RpcRefusedException} if the group does not meet the requirements
     */
    void accept(DataInputStream in, boolean joins) throws IOException, InterruptedException;
}
