package io.synap.replication.replica;

import io.synap.replication.fullsync.ReplicaOfState;
import java.time.Clock;
import java.util.random.RandomGenerator;

/**
 * A replica's replication options.
 *
 * @param name its name in the primary's list of replicas
 * @param clientPorts the ports at which clients reach it
 * @param self a unique random id of this server, used to detect replication cycles
 * @param replicaOf the persisted state, which names the primary
 * @param levelMax the highest feature level that it understands
 * @param wake wakes the thread that calls {@link ReplicationReceiver#step}
 */
public record ReplicaOptions(
        ReplicationSecret secret,
        String name,
        ClientPorts clientPorts,
        String self,
        ReplicaOfState replicaOf,
        int levelMax,
        Clock clock,
        RandomGenerator random,
        Runnable wake) {}
