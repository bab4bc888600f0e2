package io.synap.client.transport;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Observes a client's calls, connections and subscriptions, for metrics and tracing. Thread-safe; its methods must not
 * block or throw.
 */
public interface CallObserver {
    /**
     * A call starts. Runs on the caller's thread, before the call is sent. The returned object is notified of the end.
     */
    Ending began(Command command);

    /** A connection was opened, the first one or a later one. */
    default void connected(URI endpoint) {}

    /** The connection was closed or lost. The client reconnects unless it is closed. */
    default void disconnected(URI endpoint) {}

    /** A subscription was opened, for the first time or again after its connection was lost. */
    default void feedOpened(Command command, boolean isReopened) {}

    /** A subscription received an event. */
    default void feedEvent(Command command) {}

    /**
     * A subscription has ended; without a failure the application closed it.
     *
     * @param wasOpen whether {@link #feedOpened} was called for it
     */
    default void feedEnded(Command command, boolean wasOpen, Optional<Throwable> failure) {}

    /**
     * A worker calls its handler. Runs on the handler's thread, before the handler.
     *
     * @param source the name of the queue, room or topic
     * @param headers the headers of each item; several items are a batch
     */
    default Handling handling(String source, List<Map<String, String>> headers) {
        return failure -> {};
    }

    /** A callback for the completion of a call. */
    @FunctionalInterface
    interface Ending {
        /** Called once, on any thread. */
        void ended(Optional<Throwable> failure);

        /**
         * The trace that the call belongs to, as the value of a W3C {@code traceparent} header. It is sent with the
         * call, and the server adds it to the headers of messages and events that the call publishes.
         */
        default Optional<String> traceparent() {
            return Optional.empty();
        }
    }

    /** A callback for the completion of a handler. */
    @FunctionalInterface
    interface Handling {
        /** The items are processed, or the handler failed. Called once, on any thread, after {@link #returned}. */
        void ended(Optional<Throwable> failure);

        /**
         * The handler has returned or thrown an exception. An asynchronous handler may still be in progress. Called once,
         * on the same thread as {@link #handling}.
         */
        default void returned() {}
    }
}
