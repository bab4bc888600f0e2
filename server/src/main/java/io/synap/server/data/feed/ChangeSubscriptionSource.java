package io.synap.server.data.feed;

import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.SubscriptionSource;

/** Opens subscriptions to the changes of all families. Confined to one event loop. */
final class ChangeSubscriptionSource implements SubscriptionSource {
    private final ChangeFeed feed;
    private final ChangeEventCache events;

    ChangeSubscriptionSource(ChangeFeed feed, ChangeJsonWriter json) {
        this.feed = feed;
        this.events = new ChangeEventCache("change", json::writeFeedMembers);
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        ChangeFeedFilter filter = ChangeFeedArguments.filter(call);
        ChangeFeedArguments.Start start =
                ChangeFeedArguments.start(feed, call.arguments().textOrNull(ChangeFeedDescriptors.FEED_CURSOR));
        return new ChangeFeedClientSubscription(feed, start.position(), start.recovered(), filter, events, sink);
    }
}
