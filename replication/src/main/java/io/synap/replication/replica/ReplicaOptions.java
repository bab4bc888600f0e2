package io.synap.replication.replica;

import io.synap.replication.fullsync.ReplicaOfState;
import java.time.Clock;
import java.util.random.RandomGenerator;

/**
 * A replica's replication options.
 *
 * @param name names it in the primary's list
 * @param clientPorts where clients reach it
 * @param self a random number that no other server has
 * @param levelMax the highest feature level that it understands
 * @param wake wakes the thread that runs the steps
 */
public record ReplicaOptions(
        ReplicationSecret secret,
        String name,
        ClientPorts clientPorts,
        String self,
        ReplicaOfState following,
        int levelMax,
        Clock clock,
        RandomGenerator random,
        Runnable wake) {}
