package io.synap.server.cluster.replica;

import io.synap.replication.NodePersistence;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.replica.ReplicaRegistry;
import io.synap.replication.replica.ReplicationStorage;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The stored data of the server, as far as replication needs it. Implementations are thread-safe. */
public interface ReplicationPersistence {
    /** Null without persistence. */
    @Nullable
    NodePersistence persistence();

    /** Null without persistence. */
    @Nullable
    ReplicationStorage source();

    /** The replicas of this server; null without persistence. */
    @Nullable
    ReplicaRegistry replicas();

    /** Which server this one follows. */
    ReplicaOfState following();

    /** Stores another decision durably; it takes effect at the next start. */
    void change(ReplicaOfState following) throws IOException;

    /** The position up to which operations were applied to the data. */
    ShardSequenceVector applied();

    /** The replication offset: the {@link ShardSequenceVector#total} of that position. */
    default long operations() {
        return applied().total();
    }
}
