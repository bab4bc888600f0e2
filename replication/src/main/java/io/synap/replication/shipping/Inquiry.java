package io.synap.replication.shipping;

import io.synap.replication.history.HistoryId;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Asks a server whether it would accept this one as its replica. Nothing changes on either side. Stateless. */
public final class Inquiry {
    private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(3);

    private Inquiry() {}

    /**
     * Waits for the answer, and closes the link.
     *
     * @return whether this server has a later history than that one, so that following it replaces data
     * @throws IOException if this server cannot follow the other one; the message says why
     */
    public static boolean ask(Link link, Source source, ReplicaOptions options, Timing timing) throws IOException {
        Greeting greeting = new Greeting(source, options);
        Thread waiting = Thread.currentThread();
        long start = timing.nanos().getAsLong();
        try (MessageChannel channel = new MessageChannel(link)) {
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
                    case Message.Challenge challenge ->
                        channel.send(
                                greeting.answer(challenge, options.following().replaces(), true));
                    case Message.Refusal(boolean lasting, String reason) -> throw new IOException(reason);
                    case Message.Welcome accepted -> {
                        greeting.check(accepted);
                        HistoryId its = accepted.manifest().history().id();
                        return source.manifest().manifest().descendsFrom(its);
                    }
                    default -> throw new IOException("it has sent an unexpected message");
                }
            }
        }
    }
}
