package io.synap.client.transport;

import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** A subscription with credit-based flow control. Thread-safe. */
public interface Feed {
    /**
     * A subscribe request.
     *
     * @param command for example stream.subscribe
     * @param arguments all except {@code subscription}, {@code credit} and {@code cursor}; must not be modified any
     * more
     * @param credit how many events the server may send at first
     * @param cursor the position to start after; if empty, the arguments determine the start
     */
    record Request(Command command, Arguments arguments, int credit, Optional<String> cursor) {
        public Request(Command command, Arguments arguments, int credit) {
            this(command, arguments, credit, Optional.empty());
        }
    }

    /** Called by one thread at a time, which it must not block. */
    interface Listener {
        /**
         * Called when the subscription is opened or reopened.
         *
         * @param description the server's response to the subscribe request
         */
        default void opened(Value description) {}

        /**
         * Returns the initial credit, in events. Called each time before the subscription is opened.
         *
         * @param requestedCredit the credit in the request
         */
        default int credit(int requestedCredit) {
            return requestedCredit;
        }

        void event(WireEvent event);

        /**
         * The connection is lost; {@link #opened} or {@link #ended} follows. The server may deliver leased messages to
         * other consumers.
         */
        default void interrupted() {}

        /** The subscription has ended; without a reason the application closed it. */
        void ended(Optional<SynapClientException> reason);
    }

    /**
     * Allows the server to send this many more events. It has no effect while the subscription is not open, because the
     * listener is asked for the credit before it is opened again.
     */
    void credit(long amount);

    /** Sets the server's remaining credit to zero, and keeps the leases. Events that are in flight still arrive. */
    default void revokeCredit() {}

    /** Ends the subscription. The stage completes when the server has been notified or can no longer be reached. */
    CompletionStage<Void> close();
}
