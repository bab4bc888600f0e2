package io.synap.server.cluster.replica;

import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.PrimaryStatus;
import io.synap.replication.replica.ReplicaStatus;
import io.synap.server.core.node.ReplicationRole;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replication status of a server, for administrators.
 *
 * @param history the current replication history; null without persistence
 * @param operations the number of operations that the server has applied
 * @param port the replication port; 0 if there is none
 * @param primary the status of the server's primary; null if the server is a primary itself
 * @param primaryPorts the primary's client ports; 0 if unknown
 */
public record ReplicationStatusReport(
        ReplicationRole role,
        @Nullable ReplicationHistory history,
        long operations,
        int port,
        List<ReplicaStatus> replicas,
        @Nullable PrimaryStatus primary,
        ClientPorts primaryPorts) {
    /**
     * Returns the primary's RESP address if known, otherwise its replication address; null if this server is a primary.
     */
    public @Nullable PeerAddress primaryAddress() {
        if (primary == null) {
            return null;
        }
        if (primary.address().isEmpty()) {
            return new PeerAddress("", 0);
        }
        PeerAddress address = PeerAddress.parse(primary.address());
        return primaryPorts.resp() == 0 ? address : new PeerAddress(address.host(), primaryPorts.resp());
    }
}
