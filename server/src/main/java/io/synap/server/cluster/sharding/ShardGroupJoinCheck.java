package io.synap.server.cluster.sharding;

import java.io.IOException;

/** Group 1's preconditions for a new shard group, besides being empty. Implementations are thread-safe. */
public interface ShardGroupJoinCheck {
    /**
     * The authentication settings of the cluster.
     *
     * @param requiresAuth whether clients need credentials
     */
    record Requirements(boolean authEnabled, String adminKeyIssuerId, boolean requiresAuth) {}

    /** Returns the requirements. Called on the leader of group 1. */
    Requirements offer();

    /**
     * Checks the requirements. Called on the leader of the group being added.
     *
     * @param joins false for a dry run that only checks
     * @throws IOException an {@link RpcRefusedException} if the group does not meet the requirements
     */
    void accept(Requirements requirements, boolean joins) throws IOException, InterruptedException;
}
