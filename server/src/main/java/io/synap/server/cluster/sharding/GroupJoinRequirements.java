package io.synap.server.cluster.sharding;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/** What the first group requires of a group that is added, beside that it has no data. Implementations are thread-safe. */
public interface GroupJoinRequirements {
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
