package io.synap.server.cluster.replica;

import io.synap.replication.NodePersistence;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.replica.ReplicaRegistry;
import io.synap.replication.replica.ReplicationStorage;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Replication's view of the server's stored data. Implementations are thread-safe. */
public interface ReplicationPersistence {
    /** Returns the node's persistence, or null if persistence is disabled. */
    @Nullable
    NodePersistence persistence();

    /** Returns the log and files that replication uses, or null if persistence is disabled. */
    @Nullable
    ReplicationStorage storage();

    /** The replicas of this server; null without persistence. */
    @Nullable
    ReplicaRegistry replicas();

    /** Returns the stored state that says which primary, if any, this server replicates from. */
    ReplicaOfState replicaOfState();

    /** Stores the replica state durably. It takes effect at the next start. */
    void storeReplicaOfState(ReplicaOfState state) throws IOException;

    /** The position up to which operations were applied to the data. */
    ShardSequenceVector applied();

    /** The replication offset: the {@link ShardSequenceVector#total} of the applied position. */
    default long operations() {
        return applied().total();
    }
}
