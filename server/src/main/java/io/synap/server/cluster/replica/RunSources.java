package io.synap.server.cluster.replica;

import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.raft.RaftGroupClient;
import java.io.IOException;
import java.util.List;

/** The servers that have a copy of this server's history files. Implementations are thread-safe. */
sealed interface RunSources {
    /** @param token see {@link io.synap.replication.replica.ReplicationSecret#orToken} */
    record Endpoint(PeerAddress address, String token) {}

    List<String> names();

    /** Finds the replication port of a source. It may wait for an RPC. */
    Endpoint locate(String name) throws IOException;

    /** The primary of a replica; none after a promotion. */
    record Primary(ReplicationPersistence stored) implements RunSources {
        @Override
        public List<String> names() {
            ReplicaOfState following = stored.following();
            return following.isPrimary() ? List.of() : List.of(following.primary());
        }

        @Override
        public Endpoint locate(String name) {
            return new Endpoint(PeerAddress.parse(name), "");
        }
    }

    /** The other voters of a cluster. */
    record Members(RaftGroupClient group, String self) implements RunSources {
        @Override
        public List<String> names() {
            return group.others(self).stream().map(ClusterMember::name).toList();
        }

        @Override
        public Endpoint locate(String name) throws IOException {
            MemberStatus status = group.fetchStatus(name);
            if (status.replicationPort() == 0) {
                throw new IOException("it accepts no replicas; replication.enabled and replication.port say why");
            }
            return new Endpoint(
                    PeerAddress.parse(group.member(name).host() + ":" + status.replicationPort()),
                    status.requiresToken() ? status.token() : "");
        }
    }
}
