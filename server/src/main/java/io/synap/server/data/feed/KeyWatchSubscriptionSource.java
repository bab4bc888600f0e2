package io.synap.server.data.feed;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.SubscriptionSource;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Opens subscriptions to the changes of keys. Confined to one event loop. */
final class KeyWatchSubscriptionSource implements SubscriptionSource {
    private final ClusterFeedPoller poller;
    private final ChangeFeed feed;
    private final ShardAccessor accessor;
    private final ChangeEventCache events;
    private final ChangeEventCache compatEvents;
    private final NativeByteString name = new NativeByteString();

    KeyWatchSubscriptionSource(ClusterFeedPoller poller, ShardAccessor accessor, ChangeJsonWriter json) {
        this.accessor = accessor;
        this.poller = poller;
        this.feed = poller.feed();
        this.events = new ChangeEventCache("change", json::writeWatchMembers);
        this.compatEvents = new ChangeEventCache("message", json::writeCompatMembers);
    }

    @Override
    public long shards(RequestParameters arguments) {
        long shards =
                ChangeFeedArguments.shards(ChangeFeedArguments.texts(arguments, ChangeFeedDescriptors.KEYS.name()));
        return runsOnOwner(shards) ? shards : 0;
    }

    /**
     * Whether a watch runs in the group of its shards, and ends when they leave. That group pushes the changes, which
     * keeps the latency of a lock's watch low. Any node serves a watch of several shards.
     */
    private boolean runsOnOwner(long shards) {
        return Long.bitCount(shards) == 1 || (!accessor.groups().servesAll() && !feed.coversCluster());
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        RequestParameters arguments = call.arguments();
        List<String> keys = ChangeFeedArguments.texts(arguments, ChangeFeedDescriptors.KEYS.name());
        ChangeFeedFilter filter = ChangeFeedArguments.keyFilter(call, keys);
        long shards = ChangeFeedArguments.shards(keys);
        boolean runsOnOwner = runsOnOwner(shards);
        accessor.requireShardsServed(runsOnOwner || accessor.groups().servesAll() ? shards : 0);
        @Nullable String cursor = arguments.textOrNull(ChangeFeedDescriptors.FEED_CURSOR);
        // The cursor takes precedence: a client that reconnects with one may still have its original from_version in
        // the URL.
        boolean versioned = arguments.has(ChangeFeedDescriptors.FROM_VERSION) && cursor == null;
        ChangeFeedStart start = versioned
                ? afterVersion(
                        ChangeFeedArguments.versionedKey(keys), arguments.integer(ChangeFeedDescriptors.FROM_VERSION))
                : ChangeFeedStart.of(feed, cursor, shards);
        if (start instanceof ChangeFeedStart.Local local
                && (versioned || !feed.coversCluster())
                && !feed.hasServedSince(local.position(), shards)) {
            // The log lacks the changes that other groups made, and its entries from before the shard's migration are
            // stale.
            start = new ChangeFeedStart.Local(feed.latestPosition(), /* recovered= */ false);
        }
        ChangeEventCache eventCache = call.dialect() == ApiDialect.SHORT ? compatEvents : events;
        ChangeFeedClientSubscription subscription =
                new ChangeFeedClientSubscription(poller, start, shards, filter, eventCache, sink);
        if (runsOnOwner) {
            subscription.endOnShardMove();
            // Check again, because a shard may have migrated before the watch was registered.
            try {
                accessor.requireShardsServed(shards);
            } catch (SynapException e) {
                subscription.close();
                throw e;
            }
        }
        return subscription;
    }

    /** A version from before a migration names no log, but it can be resumed if the key still has it. */
    private ChangeFeedStart afterVersion(String key, long version) {
        int shard = HashSlots.shardOf(key.getBytes(StandardCharsets.UTF_8));
        ChangeFeedPosition position = feed.positionAfterVersion(shard, version);
        ChangeFeedPosition latest = feed.latestPosition();
        boolean isUnchanged = !feed.hasServedSince(position, 1L << shard) && hasVersion(key, version);
        return ChangeFeedStart.atOrOldest(feed, isUnchanged ? latest : position);
    }

    private boolean hasVersion(String key, long version) {
        name.set(key);
        try {
            long entry =
                    accessor.open(name.address(), name.length()).peek(name.address(), name.length(), accessor.now());
            return entry != 0 && KeyValueEntry.version(entry) == version;
        } finally {
            accessor.close();
        }
    }
}
