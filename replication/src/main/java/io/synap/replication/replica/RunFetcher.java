package io.synap.replication.replica;

import io.synap.protocol.tiering.RunId;
import java.io.IOException;
import java.util.Collection;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * Fetches the files of certain runs over a link of its own, without becoming a replica. Stateless.
 *
 * @param nanos measures the silence of the other server
 */
public record RunFetcher(ReplicationStorage target, RandomGenerator random, LongSupplier nanos) {
    /**
     * Waits until the other server has answered for each run, and closes the link. A run that is not stored then has no intact file
     * there.
     *
     * @throws IOException if the transfer has ended early; complete files are kept
     */
    public void fetch(ReplicationLink link, ReplicationSecret secret, Collection<RunId> runs) throws IOException {
        Thread waiting = Thread.currentThread();
        link.onChange(() -> LockSupport.unpark(waiting));
        try (ReplicationChannel channel = new ReplicationChannel(link);
                RunReceiver receiver = new RunReceiver(target, channel)) {
            authenticate(channel, secret);
            receiver.fetch(runs);
            while (!receiver.isIdle()) {
                receiver.take(await(channel, ReplicationMessage.RunResponse.class));
            }
        }
    }

    private void authenticate(ReplicationChannel channel, ReplicationSecret secret) throws IOException {
        byte[] challenge = await(channel, ReplicationMessage.Challenge.class).nonce();
        byte[] nonce = new byte[ReplicaHandshake.NONCE_BYTES];
        random.nextBytes(nonce);
        channel.send(new ReplicationMessage.RunHello(nonce, secret.proof("replica", challenge, nonce)));
        secret.checkPrimary(await(channel, ReplicationMessage.RunsOffered.class).proof(), nonce, challenge);
    }

    private <T extends ReplicationMessage> T await(ReplicationChannel channel, Class<T> type) throws IOException {
        long deadline = nanos.getAsLong() + ReplicationSender.SILENCE_NANOS_MAX;
        ReplicationMessage next = channel.receive();
        while (next == null) {
            long left = deadline - nanos.getAsLong();
            if (left <= 0) {
                throw new IOException("it does not answer");
            }
            LockSupport.parkNanos(channel, left);
            next = channel.receive();
        }
        if (type.isInstance(next)) {
            return type.cast(next);
        }
        throw new IOException(
                next instanceof ReplicationMessage.Refusal refusal
                        ? refusal.reason()
                        : "it has sent an unexpected message");
    }
}
