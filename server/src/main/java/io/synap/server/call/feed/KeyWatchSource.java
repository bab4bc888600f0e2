package io.synap.server.call.feed;

import io.synap.protocol.error.SynapException;
import io.synap.server.call.CommandCall;
import io.synap.server.call.Dialect;
import io.synap.server.call.LiveSource;
import io.synap.server.call.LiveSubscription;
import io.synap.server.call.Outlet;
import io.synap.server.feed.ChangeFeed;
import io.synap.server.feed.ChangeFilter;
import io.synap.server.node.Access;
import io.synap.server.value.Parameters;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Opens subscriptions to the changes of keys. Confined to one event loop. */
final class KeyWatchSource implements LiveSource {
    private final ChangeFeed feed;
    private final Access access;
    private final ChangeEvents events;
    private final ChangeEvents published;

    KeyWatchSource(ChangeFeed feed, Access access, ChangeJson json) {
        this.access = access;
        this.feed = feed;
        this.events = new ChangeEvents("change", json::watched);
        this.published = new ChangeEvents("message", json::published);
    }

    @Override
    public long shards(Parameters arguments) {
        return FeedArguments.shards(FeedArguments.texts(arguments, "keys"));
    }

    @Override
    public LiveSubscription open(CommandCall call, Outlet outlet) {
        Parameters arguments = call.arguments();
        List<String> keys = FeedArguments.texts(arguments, "keys");
        ChangeFilter filter = FeedArguments.keys(call, keys);
        long shards = FeedArguments.shards(keys);
        access.ensureServed(shards);
        @Nullable String cursor = arguments.textOrNull("cursor");
        // A client that reconnects with a cursor may still have the first version in its path.
        boolean versioned = arguments.has("from_version") && cursor == null;
        FeedArguments.Start start = versioned
                ? FeedArguments.after(feed, keys, arguments.integer("from_version"))
                : FeedArguments.start(feed, cursor);
        ChangeEvents form = call.dialect() == Dialect.SHORT ? published : events;
        if (hasMovedSince(start, shards)) {
            // The log lacks what has happened in other groups, and what it has from an earlier stay is out of date.
            start = new FeedArguments.Start(feed.now(), false);
        }
        FeedStream stream = new FeedStream(feed, start.position(), start.recovered(), filter, form, outlet);
        stream.endWith(access.groups().watches(), shards);
        try {
            access.ensureServed(shards);
        } catch (SynapException left) {
            stream.close();
            throw left;
        }
        return stream;
    }

    private boolean hasMovedSince(FeedArguments.Start start, long shards) {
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
