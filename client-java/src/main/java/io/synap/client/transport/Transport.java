package io.synap.client.transport;

import io.synap.client.error.SynapClientException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * A connection to a server. Thread-safe. Every call is completed, at the latest shortly after its deadline. If it
 * fails, the class of the error tells whether the command may have been executed.
 */
public interface Transport extends AutoCloseable {
    /**
     * Sends a call after all earlier calls of the same thread. If too many calls wait, it blocks, at most until the
     * call's deadline. On the transport's own threads, which must not block, the call fails with TOO_MANY_IN_FLIGHT
     * instead.
     */
    void send(Call<?> call);

    /**
     * Cancels a long-polling call that was sent. The call either fails with CANCELLED without consuming anything, or
     * completes normally.
     */
    default void cancel(Call<?> call) {}

    /**
     * Opens a subscription. It is opened again on each new connection, and continues where it stopped if that is
     * possible.
     *
     * @param listener called by one thread at a time; it must not block
     */
    Feed open(Feed.Request request, Feed.Listener listener);

    /**
     * Logs in with the next token of the token function.
     *
     * @throws IllegalStateException if there is no such function
     */
    default CompletionStage<Void> renewToken(Duration timeout) {
        throw new IllegalStateException("renewToken needs a function in ClientOptions.key");
    }

    /** The failure that is being retried in the background. */
    default Optional<SynapClientException> outage() {
        return Optional.empty();
    }

    /** Whether it keeps calls until a transaction is committed, so that nobody may wait for one. */
    default boolean defersCalls() {
        return false;
    }

    /** Whether calls can be sent right now. */
    boolean isConnected();

    /** Closes the connection: open calls and subscriptions fail with CLIENT_CLOSED. Closing it again has no effect. */
    @Override
    void close();

    /**
     * Keeps the JVM alive until the stage completes or this transport is closed. The default does nothing, because a server
     * in the same process keeps the JVM alive itself.
     */
    default void keepJvmAlive(CompletionStage<?> until) {}
}
