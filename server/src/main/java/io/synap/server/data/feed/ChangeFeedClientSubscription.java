package io.synap.server.data.feed;

import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.topology.ShardMoveNotifier;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.ResultEncoder;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's subscription to changes. Confined to its event loop, except for the callbacks of the feed. The feed limits
 * the changes that are buffered here, and rereads the log for slow clients.
 */
final class ChangeFeedClientSubscription implements SubscriptionHandle, ChangeFeedListener {
    private static final Logger LOG = LoggerFactory.getLogger(ChangeFeedClientSubscription.class);

    /** A change or a gap. */
    private sealed interface Item {
        record Changed(ChangeFeedEntry change) implements Item {}

        record Gap(String cursor) implements Item {}
    }

    private final ChangeFeed feed;
    private final ChangeFeedPosition from;
    private final boolean recovered;
    private final ChangeFeedFilter filter;
    private final ChangeEventCache events;
    private final SubscriptionSink sink;
    private final ArrayDeque<Item> buffered = new ArrayDeque<>();
    private @Nullable ChangeFeedSubscription subscription;
    private ShardMoveNotifier.@Nullable Watch watch;
    private boolean closed;

    /** @param recovered whether the client misses no change if it starts at this position */
    ChangeFeedClientSubscription(
            ChangeFeed feed,
            ChangeFeedPosition from,
            boolean recovered,
            ChangeFeedFilter filter,
            ChangeEventCache events,
            SubscriptionSink sink) {
        this.feed = feed;
        this.from = from;
        this.recovered = recovered;
        this.filter = filter;
        this.events = events;
        this.sink = sink;
        events.onSubscribe();
    }

    /**
     * Ends the subscription when one of these shards migrates away, because the feed has only the changes of this
     * group.
     */
    void endOnShardMove(ShardMoveNotifier moveNotifier, long shards) {
        watch = moveNotifier.add(shards, sink.loop(), shard -> end(ShardNotServedException.moving(shard)));
    }

    @Override
    public void describe(ResultEncoder out) {
        out.name("cursor").text(from.cursor());
        out.name("recovered").flag(recovered);
    }

    @Override
    public String cursor() {
        return from.cursor();
    }

    @Override
    public void resume() {
        if (closed) {
            return;
        }
        if (subscription != null) {
            send();
            return;
        }
        try {
            subscription = feed.subscribe(from, filter, this);
        } catch (SynapException e) {
            end(e);
        }
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        if (watch != null) {
            watch.cancel();
        }
        buffered.clear();
        events.onUnsubscribe();
        ChangeFeedSubscription active = subscription;
        if (active != null) {
            active.close();
        }
    }

    private void end(SynapException reason) {
        if (!closed) {
            close();
            sink.end(reason);
        }
    }

    private void send() {
        ChangeFeedSubscription active = subscription;
        boolean sent = false;
        while (!buffered.isEmpty() && sink.capacity() > 0 && active != null && !closed) {
            switch (buffered.remove()) {
                case Item.Changed changed -> {
                    sink.send(events.eventFor(changed.change()));
                    active.markDelivered(changed.change());
                }
                case Item.Gap gap -> sink.send(ChangeEventCache.gap(gap.cursor()));
            }
            sent = true;
        }
        if (sent && !closed) {
            // No sync is awaited here: where the fsync policy requires it, the feed sends only synced changes.
            sink.flush(0);
        }
    }

    // --- From the feed's thread ---

    @Override
    public void changes(List<ChangeFeedEntry> changes) {
        runOnEventLoop(() -> {
            if (!closed) {
                changes.forEach(change -> buffered.add(new Item.Changed(change)));
                send();
            }
        });
    }

    @Override
    public void onGap(String cursor) {
        runOnEventLoop(() -> {
            if (!closed) {
                buffered.add(new Item.Gap(cursor));
                send();
            }
        });
    }

    @Override
    public void onFailure(SynapException reason) {
        runOnEventLoop(() -> end(reason));
    }

    private void runOnEventLoop(Runnable task) {
        try {
            sink.loop().execute(task);
        } catch (RejectedExecutionException e) {
            // The server stops, and the client is disconnected.
            LOG.debug("an event loop rejected a change feed task", e);
        }
    }
}
