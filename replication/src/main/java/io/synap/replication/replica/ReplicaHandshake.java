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
     * The data that the replica reports.
     *
     * @param times the time of the last operation of each shard
     */
    record Position(StorageManifest manifest, ShardSequenceVector sequences, IntToLongFunction times) {}

    static final int NONCE_BYTES = 32;

    private final Supplier<Position> position;
    private final ReplicaOptions options;
    private byte[] challenge = new byte[0];
    private byte[] nonce = new byte[0];

    ReplicaHandshake(ReplicationStorage source, ReplicaOptions options) {
        this(() -> new Position(source.manifest().manifest(), source.sequences(), source.machine()::time), options);
    }

    ReplicaHandshake(Supplier<Position> position, ReplicaOptions options) {
        this.position = position;
        this.options = options;
    }

    /**
     * The replica's first message.
     *
     * @param replaces whether it discards data that the primary does not have
     * @param asks whether it only asks if it would be accepted
     * @throws IOException if the primary has another version
     */
    ReplicationMessage.Hello respond(ReplicationMessage.Challenge from, boolean replaces, boolean asks)
            throws IOException {
        if (from.version() != ReplicationSender.VERSION) {
            throw new IOException("it speaks version " + from.version()
                    + " of the replication protocol, and this server version " + ReplicationSender.VERSION
                    + "; both need the same version of Synap");
        }
        challenge = from.nonce();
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
                asks,
                options.levelMax());
    }

    /** The connection has ended, so that no proof of it is valid any more. */
    void end() {
        nonce = new byte[0];
    }

    /** @throws IOException if the server does not know the secret */
    void checkProof(byte[] proof) throws IOException {
        options.secret().checkPrimary(proof, nonce, challenge);
    }

    /** @throws IOException if the server is not the right one to follow */
    void check(ReplicationMessage.Welcome accepted) throws IOException {
        checkProof(accepted.proof());
        List<String> path = List.of(accepted.path().split(" ", -1));
        if (path.getLast().equals(options.self())) {
            throw new IOException("it is this server itself");
        }
        if (path.contains(options.self())) {
            throw new IOException("it follows this server, directly or through others; one of them must be a primary");
        }
    }
}
