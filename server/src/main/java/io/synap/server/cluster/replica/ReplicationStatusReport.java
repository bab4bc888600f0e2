package io.synap.server.cluster.replica;

import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.PrimaryStatus;
import io.synap.replication.replica.ReplicaStatus;
import io.synap.server.core.node.ReplicationRole;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replication of a server, as its administrators see it.
 *
 * @param history the current history; null without persistence
 * @param operations the number of operations that the server has applied
 * @param port the port for replicas; 0 if there is none
 * @param primary the primary that the server follows; null if it is one
 * @param primaryPorts where clients reach that primary; 0 if unknown
 */
public record ReplicationStatusReport(
        ReplicationRole role,
        @Nullable ReplicationHistory history,
        long operations,
        int port,
        List<ReplicaStatus> replicas,
        @Nullable PrimaryStatus primary,
        ClientPorts primaryPorts) {
    /** The address of the primary's port for the Redis protocol, if that is known, or else for replicas; null for a primary. */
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
