package io.synap.client.limit;

import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/**
 * Rate limiters in the server, which all its clients share. Immutable and thread-safe. A limiter needs no setup: it is the key
 * with its name, and expires when it is full again.
 *
 * {@snippet :
 * Rate logins = Rate.of(5, Duration.ofMinutes(1));
 * client.limits().take("login:ann", logins).thenAccept(taken -> {
 *     if (!taken.allowed()) {
 *         System.out.println("try again in " + taken.retryAfter());
 *     }
 * });
 * }
 */
public final class Limits {
    private static final Command TAKE = Command.inSession("limit.take");

    private final Caller caller;

    public Limits(Caller caller) {
        this.caller = caller;
    }

    /** Tries to take one token. The result tells whether the request is allowed. */
    public CompletionStage<Taken> take(String key, Rate rate) {
        return take(key, rate, 1);
    }

    /**
     * Like {@link #take(String, Rate)}, for several tokens.
     *
     * @param quantity the number of tokens; 0 reads the limiter's state without changing it
     */
    public CompletionStage<Taken> take(String key, Rate rate, long quantity) {
        Objects.requireNonNull(key, "key");
        if (quantity < 0) {
            throw new IllegalArgumentException("quantity must not be negative");
        }
        Arguments arguments = Arguments.none()
                .text("key", key)
                .integer("rate", rate.count())
                .integer("period_ms", rate.period().toMillis())
                .integer("burst", rate.burst())
                .integer("quantity", quantity);
        return caller.call(TAKE, arguments, payload -> Taken.read(payload.tree()));
    }
}
