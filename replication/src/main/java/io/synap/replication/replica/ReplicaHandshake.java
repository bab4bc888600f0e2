package io.synap.replication.replica;

import io.synap.protocol.HashSlots;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.snapshot.StorageManifest;
import java.io.IOException;
import java.util.List;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * The replica's side of the handshake, which authenticates both servers. Confined to one thread; each connection begins
 * with {@link #respond}.
 */
final class ReplicaHandshake {
    /**
     * The replication position that the replica reports to the primary.
     *
     * @param times the timestamp of the last operation of each shard
     */
    record Position(StorageManifest manifest, ShardSequenceVector sequences, IntToLongFunction times) {}

    static final int NONCE_BYTES = 32;

    private final Supplier<Position> position;
    private final ReplicaOptions options;
    private byte[] challenge = new byte[0];
    private byte[] nonce = new byte[0];

    ReplicaHandshake(ReplicationStorage storage, ReplicaOptions options) {
        this(() -> new Position(storage.manifest().manifest(), storage.sequences(), storage.machine()::time), options);
    }

    ReplicaHandshake(Supplier<Position> position, ReplicaOptions options) {
        this.position = position;
        this.options = options;
    }

    /**
     * Builds the replica's first message.
     *
     * @param replaces whether the replica discards data that the primary does not have
     * @param isProbe whether it only checks that it would be accepted
     * @throws IOException if the primary has another protocol version
     */
    ReplicationMessage.Hello respond(ReplicationMessage.Challenge primaryChallenge, boolean replaces, boolean isProbe)
            throws IOException {
        if (primaryChallenge.version() != ReplicationSender.PROTOCOL_VERSION) {
            throw new IOException("it speaks version " + primaryChallenge.version()
                    + " of the replication protocol, and this server version " + ReplicationSender.PROTOCOL_VERSION
                    + "; both need the same version of Synap");
        }
        challenge = primaryChallenge.nonce();
        nonce = new byte[NONCE_BYTES];
        options.random().nextBytes(nonce);
        Position own = position.get();
        return new ReplicationMessage.Hello(
                nonce,
                options.secret().proof("replica", challenge, nonce),
                options.name(),
                own.manifest().withSnapshots(List.of()),
                own.sequences(),
                IntStream.range(0, HashSlots.SHARDS).mapToLong(own.times()).toArray(),
                replaces,
                options.clientPorts(),
                isProbe,
                options.levelMax());
    }

    /** Invalidates the proofs of a connection that has closed. */
    void reset() {
        nonce = new byte[0];
    }

    /**
     * Authenticates the primary.
     *
     * @throws IOException if it does not know the secret
     */
    void checkProof(byte[] proof) throws IOException {
        options.secret().checkPrimary(proof, nonce, challenge);
    }

    /**
     * Authenticates the primary, and checks for a replication cycle.
     *
     * @throws IOException if this server must not follow it
     */
    void check(ReplicationMessage.Welcome welcome) throws IOException {
        checkProof(welcome.proof());
        List<String> path = List.of(welcome.path().split(" ", -1));
        if (path.getLast().equals(options.self())) {
            throw new IOException("it is this server itself");
        }
        if (path.contains(options.self())) {
            throw new IOException("it follows this server, directly or through others; one of them must be a primary");
        }
    }
}
