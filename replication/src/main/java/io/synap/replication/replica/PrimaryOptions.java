package io.synap.replication.replica;

import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A primary's replication options.
 *
 * @param bytesPerSecondMax the maximum rate for each replica; 0 for no limit
 * @param follows whether this server is a replica itself
 * @param path the servers from the first primary to this one, separated by spaces
 * @param clientPorts where clients reach this server
 * @param level the feature level of the data
 * @param wake wakes the threads that serve replicas
 */
public record PrimaryOptions(
        ReplicationSecret secret,
        LongSupplier bytesPerSecondMax,
        BooleanSupplier follows,
        Supplier<String> path,
        Supplier<ClientPorts> clientPorts,
        IntSupplier level,
        Runnable wake) {}
