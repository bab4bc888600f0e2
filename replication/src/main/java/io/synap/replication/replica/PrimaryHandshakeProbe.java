package io.synap.replication.replica;

import io.synap.replication.history.ReplicationHistoryId;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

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
        ReplicaHandshake handshake = new ReplicaHandshake(source, options);
        Thread waiting = Thread.currentThread();
        long start = timing.nanos().getAsLong();
        try (ReplicationChannel channel = new ReplicationChannel(link)) {
            link.onChange(() -> LockSupport.unpark(waiting));
            while (true) {
                switch (channel.receive()) {
                    case null -> {
                        long left = start + NANOS_MAX - timing.nanos().getAsLong();
                        if (left <= 0) {
                            throw new IOException("it does not answer as a port for replicas does;"
                                    + " the primary's setting replication.port has the number");
                        }
                        LockSupport.parkNanos(link, left);
                    }
                    case ReplicationMessage.Challenge challenge ->
                        channel.send(
                                handshake.respond(challenge, options.following().replaces(), true));
                    case ReplicationMessage.Refusal(boolean lasting, String reason) -> throw new IOException(reason);
                    case ReplicationMessage.Welcome accepted -> {
                        handshake.check(accepted);
                        ReplicationHistoryId its = accepted.manifest().history().id();
                        return source.manifest().manifest().descendsFrom(its);
                    }
                    default -> throw new IOException("it has sent an unexpected message");
                }
            }
        }
    }
}
