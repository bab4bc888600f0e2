package io.synap.server.data.feed;

import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.SubscriptionSource;

/** Opens subscriptions to the changes of all families. Confined to one event loop. */
final class ChangeSubscriptionSource implements SubscriptionSource {
    private final ClusterFeedPoller poller;
    private final ChangeEventCache events;

    ChangeSubscriptionSource(ClusterFeedPoller poller, ChangeJsonWriter json) {
        this.poller = poller;
        this.events = new ChangeEventCache("change", json::writeFeedMembers);
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        ChangeFeedFilter filter = ChangeFeedArguments.filter(call);
        ChangeFeedStart start =
                ChangeFeedStart.of(poller.feed(), call.arguments().textOrNull(ChangeFeedDescriptors.FEED_CURSOR), -1L);
        return new ChangeFeedClientSubscription(poller, start, -1L, filter, events, sink);
    }
}
