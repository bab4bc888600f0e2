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
    private final ShardAccessor access;
    private final ChangeEventCache events;
    private final ChangeEventCache compat;

    KeyWatchSubscriptionSource(ChangeFeed feed, ShardAccessor access, ChangeJsonWriter json) {
        this.access = access;
        this.feed = feed;
        this.events = new ChangeEventCache("change", json::watched);
        this.compat = new ChangeEventCache("message", json::compatMembers);
    }

    @Override
    public long shards(RequestParameters arguments) {
        return ChangeFeedArguments.shards(ChangeFeedArguments.texts(arguments, ChangeFeedDescriptors.KEYS.name()));
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        RequestParameters arguments = call.arguments();
        List<String> keys = ChangeFeedArguments.texts(arguments, ChangeFeedDescriptors.KEYS.name());
        ChangeFeedFilter filter = ChangeFeedArguments.keys(call, keys);
        long shards = ChangeFeedArguments.shards(keys);
        access.ensureServed(shards);
        @Nullable String cursor = arguments.textOrNull(ChangeFeedDescriptors.FEED_CURSOR);
        // A client that reconnects with a cursor may still have the first version in its path.
        boolean versioned = arguments.has(ChangeFeedDescriptors.FROM_VERSION) && cursor == null;
        ChangeFeedArguments.Start start = versioned
                ? ChangeFeedArguments.after(feed, keys, arguments.integer(ChangeFeedDescriptors.FROM_VERSION))
                : ChangeFeedArguments.start(feed, cursor);
        ChangeEventCache form = call.dialect() == ApiDialect.SHORT ? compat : events;
        if (hasMovedSince(start, shards)) {
            // The log lacks what has happened in other groups, and what it has from an earlier stay is out of date.
            start = new ChangeFeedArguments.Start(feed.now(), false);
        }
        ChangeFeedClientSubscription stream =
                new ChangeFeedClientSubscription(feed, start.position(), start.recovered(), filter, form, sink);
        stream.endWith(access.groups().watches(), shards);
        try {
            access.ensureServed(shards);
        } catch (SynapException left) {
            stream.close();
            throw left;
        }
        return stream;
    }

    private boolean hasMovedSince(ChangeFeedArguments.Start start, long shards) {
        boolean moved = false;
        for (long rest = shards; rest != 0; rest &= rest - 1) {
            int index = Long.numberOfTrailingZeros(rest);
            if (access.shard(index).placement().moves() > 0) {
                long arrived = access.openAt(index).moveStep();
                access.close();
                moved |= start.position().sequences().get(index) < arrived;
            }
        }
        return moved;
    }
}
