package io.synap.server.core.dispatch;

import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import org.jspecify.annotations.Nullable;

/** A connection that can have several subscriptions. Confined to its event loop. */
public interface SubscriberSession {
    /**
     * Opens a subscription and writes the result of the command: an object with the name of the subscription and its
     * description. Reads the arguments {@code subscription} (a name that the client chooses) and {@code credit} (how
     * many events may be sent until the client sends more credit; unlimited if absent).
     *
     * @throws io.synap.protocol.error.SynapException what the source throws, ALREADY_SUBSCRIBED, TOO_MANY_SUBSCRIPTIONS
     */
    void subscribe(CommandCall call, SubscriptionSource source);

    /** The client of the connection. */
    ConnectionAuthState authState();

    /** Sets the identity after a login. A renewal ends the subscriptions and waits that it does not allow. */
    void authenticate(ClientIdentity identity);

    /** The subscription of that name; null if it does not exist. */
    @Nullable
    SubscriptionHandle find(String name);

    /** Ends a subscription; false if it does not exist. */
    boolean unsubscribe(String name);
}
