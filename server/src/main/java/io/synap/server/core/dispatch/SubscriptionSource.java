package io.synap.server.core.dispatch;

import io.synap.protocol.error.SynapException;
import io.synap.server.core.value.RequestParameters;

/** A source of events that clients can subscribe to. Confined to its event loop. */
public interface SubscriptionSource {
    /**
     * Prepares a subscription from the arguments of the call. The argument {@code cursor} is that of the last event
     * that the client has received. No event may be sent before {@link SubscriptionHandle#resume}.
     *
     * @throws SynapException if the request is invalid, or the source does not exist
     */
    SubscriptionHandle open(CommandCall call, SubscriptionSink sink);

    /**
     * Returns the shards that a subscription with these arguments needs, for routes whose path has no name to derive
     * them from; bit i is shard i.
     */
    default long shards(RequestParameters arguments) {
        return 0;
    }
}
