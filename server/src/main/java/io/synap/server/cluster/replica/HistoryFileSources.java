package io.synap.server.cluster.replica;

import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import java.io.IOException;
import java.util.List;

/** The servers that have a copy of this server's history files. Implementations are thread-safe. */
sealed interface HistoryFileSources {
    /**
     * The replication address of a source, with its token.
     *
     * @param token see {@link io.synap.replication.replica.ReplicationSecret#orToken}
     */
    record Endpoint(PeerAddress address, String token) {}

    List<String> names();

    /** Finds the replication port of a source. It may wait for an RPC. */
    Endpoint locate(String name) throws IOException;

    /** The primary of a replica; none after a promotion. */
    record Primary(ReplicationPersistence persistence) implements HistoryFileSources {
        @Override
        public List<String> names() {
            ReplicaOfState replicaOfState = persistence.replicaOfState();
            return replicaOfState.isPrimary() ? List.of() : List.of(replicaOfState.primary());
        }

        @Override
        public Endpoint locate(String name) {
            return new Endpoint(PeerAddress.parse(name), "");
        }
    }

    /** The other voters of a cluster. */
    record Members(RaftGroupClient raftClient, String self) implements HistoryFileSources {
        @Override
        public List<String> names() {
            return raftClient.otherMembers(self).stream()
                    .map(ClusterMember::name)
                    .toList();
        }

        @Override
        public Endpoint locate(String name) throws IOException {
            MemberStatus status = raftClient.fetchMemberStatus(name);
            if (status.replicationPort() == 0) {
                throw new IOException("it accepts no replicas; replication.enabled and replication.port say why");
            }
            return new Endpoint(
                    PeerAddress.parse(raftClient.member(name).host() + ":" + status.replicationPort()),
                    status.requiresToken() ? status.token() : "");
        }
    }
}
