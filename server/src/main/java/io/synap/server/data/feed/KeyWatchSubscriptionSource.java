package io.synap.server.data.feed;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.SubscriptionSource;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.RequestParameters;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Opens subscriptions to the changes of keys. Confined to one event loop. */
final class KeyWatchSubscriptionSource implements SubscriptionSource {
    private final ChangeFeed feed;
    private final ShardAccessor accessor;
    private final ChangeEventCache events;
    private final ChangeEventCache compatEvents;

    KeyWatchSubscriptionSource(ChangeFeed feed, ShardAccessor accessor, ChangeJsonWriter json) {
        this.accessor = accessor;
        this.feed = feed;
        this.events = new ChangeEventCache("change", json::writeWatchMembers);
        this.compatEvents = new ChangeEventCache("message", json::writeCompatMembers);
    }

    @Override
    public long shards(RequestParameters arguments) {
        return ChangeFeedArguments.shards(ChangeFeedArguments.texts(arguments, ChangeFeedDescriptors.KEYS.name()));
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        RequestParameters arguments = call.arguments();
        List<String> keys = ChangeFeedArguments.texts(arguments, ChangeFeedDescriptors.KEYS.name());
        ChangeFeedFilter filter = ChangeFeedArguments.keyFilter(call, keys);
        long shards = ChangeFeedArguments.shards(keys);
        accessor.requireShardsServed(shards);
        @Nullable String cursor = arguments.textOrNull(ChangeFeedDescriptors.FEED_CURSOR);
        // The cursor takes precedence: a client that reconnects with one may still have its original from_version in
        // the URL.
        boolean versioned = arguments.has(ChangeFeedDescriptors.FROM_VERSION) && cursor == null;
        ChangeFeedArguments.Start start = versioned
                ? ChangeFeedArguments.after(feed, keys, arguments.integer(ChangeFeedDescriptors.FROM_VERSION))
                : ChangeFeedArguments.start(feed, cursor);
        ChangeEventCache eventCache = call.dialect() == ApiDialect.SHORT ? compatEvents : events;
        if (hasMigratedSince(start, shards)) {
            // The log lacks the changes that other groups made, and its entries from before the shard's migration are
            // stale.
            start = new ChangeFeedArguments.Start(feed.latestPosition(), /* recovered= */ false);
        }
        ChangeFeedClientSubscription subscription =
                new ChangeFeedClientSubscription(feed, start.position(), start.recovered(), filter, eventCache, sink);
        subscription.endOnShardMove(accessor.groups().moveNotifier(), shards);
        // Check again, because a shard may have migrated before the watch was registered.
        try {
            accessor.requireShardsServed(shards);
        } catch (SynapException e) {
            subscription.close();
            throw e;
        }
        return subscription;
    }

    private boolean hasMigratedSince(ChangeFeedArguments.Start start, long shards) {
        boolean moved = false;
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            int index = Long.numberOfTrailingZeros(remaining);
            if (accessor.shard(index).placement().epoch() > 0) {
                long arrivalSequence = accessor.openShardOrPlaceholder(index).lastMigrationSequence();
                accessor.close();
                moved |= start.position().sequences().get(index) < arrivalSequence;
            }
        }
        return moved;
    }
}
