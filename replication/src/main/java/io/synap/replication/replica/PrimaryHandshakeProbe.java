package io.synap.replication.replica;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.snapshot.StorageManifest;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/** Asks a server whether it would accept this one as its replica. Nothing changes on either side. Stateless. */
public final class PrimaryHandshakeProbe {
    private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(3);

    private PrimaryHandshakeProbe() {}

    /**
     * Waits for the answer, and closes the link.
     *
     * @return whether this server has a later history than that one, so that following it replaces data
     * @throws IOException if this server cannot follow the other one; the message says why
     */
    public static boolean probe(
            ReplicationLink link, ReplicationStorage source, ReplicaOptions options, ReplicationClocks timing)
            throws IOException {
        StorageManifest primary = fetchManifest(
                link, new ReplicaHandshake(source, options), options.following().replaces(), timing.nanos());
        return source.manifest().manifest().descendsFrom(primary.history().id());
    }

    /**
     * Checks that the other server continues the history of a directory that cannot be loaded, and has at least the operations of its
     * newest snapshot. Closes the link.
     *
     * @throws IOException if it does not; the message says why
     */
    public static void ensureContinues(
            ReplicationLink link, StorageManifest own, ReplicaOptions options, LongSupplier nanos) throws IOException {
        ShardSequenceVector known = own.snapshots().isEmpty()
                ? ShardSequenceVector.ZERO
                : own.snapshots().getFirst().sequences();
        // The times are unknown. With the maximum, the primary takes none of its operations for a divergent one.
        ReplicaHandshake handshake =
                new ReplicaHandshake(() -> new ReplicaHandshake.Position(own, known, _ -> Long.MAX_VALUE), options);
        if (!fetchManifest(link, handshake, false, nanos)
                .continues(own.history().id(), known)) {
            throw new IOException("its data does not continue the history of this replica");
        }
    }

    private static StorageManifest fetchManifest(
            ReplicationLink link, ReplicaHandshake handshake, boolean replaces, LongSupplier nanos) throws IOException {
        Thread waiting = Thread.currentThread();
        long start = nanos.getAsLong();
        try (ReplicationChannel channel = new ReplicationChannel(link)) {
            link.onChange(() -> LockSupport.unpark(waiting));
            while (true) {
                switch (channel.receive()) {
                    case null -> {
                        long left = start + NANOS_MAX - nanos.getAsLong();
                        if (left <= 0) {
                            throw new IOException("it does not answer as a port for replicas does;"
                                    + " the primary's setting replication.port has the number");
                        }
                        LockSupport.parkNanos(link, left);
                    }
                    case ReplicationMessage.Challenge challenge ->
                        channel.send(handshake.respond(challenge, replaces, true));
                    case ReplicationMessage.Refusal(boolean lasting, String reason) -> throw new IOException(reason);
                    case ReplicationMessage.Welcome accepted -> {
                        handshake.check(accepted);
                        return accepted.manifest();
                    }
                    default -> throw new IOException("it has sent an unexpected message");
                }
            }
        }
    }
}
