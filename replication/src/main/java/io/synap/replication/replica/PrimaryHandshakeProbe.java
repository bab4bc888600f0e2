package io.synap.replication.replica;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.snapshot.StorageManifest;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Performs a dry-run handshake to check whether another server would accept this one as its replica. Nothing changes on
 * either side. A history is one lineage of the data, like a Redis replication ID. Stateless.
 */
public final class PrimaryHandshakeProbe {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private PrimaryHandshakeProbe() {}

    /**
     * Performs the handshake, and closes the connection. It blocks for up to three seconds.
     *
     * @return whether this server's history descends from the other server's, so that following it would replace data
     * @throws IOException if this server cannot follow the other server; the message says why
     */
    public static boolean probe(
            ReplicationLink link, ReplicationStorage storage, ReplicaOptions options, ReplicationClocks clocks)
            throws IOException {
        ReplicationMessage.Welcome welcome = performHandshake(
                link,
                new ReplicaHandshake(storage, options),
                options.replicaOf().replacesUnrelatedData(),
                clocks.nanos());
        return storage.manifest()
                .manifest()
                .descendsFrom(welcome.manifest().history().id());
    }

    /**
     * Checks that the primary continues the history of a damaged replica, and has at least the operations of the
     * replica's newest snapshot. Closes the link.
     *
     * @return the primary's current sequences
     * @throws IOException if the check fails; the message says why
     */
    public static ShardSequenceVector ensureContinuesHistory(
            ReplicationLink link, StorageManifest manifest, ReplicaOptions options, LongSupplier nanos)
            throws IOException {
        ShardSequenceVector snapshotSequences = manifest.snapshots().isEmpty()
                ? ShardSequenceVector.ZERO
                : manifest.snapshots().getFirst().sequences();
        // The replica's timestamps are unknown. The maximum value disables the primary's divergence check.
        ReplicaHandshake handshake = new ReplicaHandshake(
                () -> new ReplicaHandshake.Position(manifest, snapshotSequences, _ -> Long.MAX_VALUE), options);
        ReplicationMessage.Welcome welcome = performHandshake(link, handshake, /* replaces= */ false, nanos);
        if (!welcome.manifest().continues(manifest.history().id(), snapshotSequences)) {
            throw new IOException("its data does not continue the history of this replica");
        }
        return welcome.completeAt();
    }

    private static ReplicationMessage.Welcome performHandshake(
            ReplicationLink link, ReplicaHandshake handshake, boolean replaces, LongSupplier nanos) throws IOException {
        Thread waitingThread = Thread.currentThread();
        long start = nanos.getAsLong();
        try (ReplicationChannel channel = new ReplicationChannel(link)) {
            link.onChange(() -> LockSupport.unpark(waitingThread));
            while (true) {
                switch (channel.receive()) {
                    case null -> {
                        long remainingNanos = start + TIMEOUT_NANOS - nanos.getAsLong();
                        if (remainingNanos <= 0) {
                            throw new IOException("it does not answer as a port for replicas does;"
                                    + " the primary's setting replication.port has the number");
                        }
                        LockSupport.parkNanos(link, remainingNanos);
                    }
                    case ReplicationMessage.Challenge challenge ->
                        channel.send(handshake.respond(challenge, replaces, /* isProbe= */ true));
                    case ReplicationMessage.Refusal(boolean isPermanent, String reason) ->
                        throw new IOException(reason);
                    case ReplicationMessage.Welcome accepted -> {
                        handshake.check(accepted);
                        return accepted;
                    }
                    default -> throw new IOException("it has sent an unexpected message");
                }
            }
        }
    }
}
