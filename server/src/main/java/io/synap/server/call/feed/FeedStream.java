package io.synap.server.call.feed;

import io.synap.protocol.error.SynapException;
import io.synap.server.call.LiveSubscription;
import io.synap.server.call.Outlet;
import io.synap.server.feed.Change;
import io.synap.server.feed.ChangeFeed;
import io.synap.server.feed.ChangeFilter;
import io.synap.server.feed.ChangeReceiver;
import io.synap.server.feed.FeedPosition;
import io.synap.server.feed.FeedSubscription;
import io.synap.server.node.ShardAwayException;
import io.synap.server.node.ShardWatches;
import io.synap.server.value.ValueOutput;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's subscription to changes. Confined to its event loop, except the methods that the feed calls. The feed limits
 * the changes that wait here, and reads the log again for slow clients.
 */
final class FeedStream implements LiveSubscription, ChangeReceiver {
    private static final Logger LOG = LoggerFactory.getLogger(FeedStream.class);

    /** A change or a gap. */
    private sealed interface Item {
        record Changed(Change change) implements Item {}

        record Gap(String cursor) implements Item {}
    }

    private final ChangeFeed feed;
    private final FeedPosition from;
    private final boolean recovered;
    private final ChangeFilter filter;
    private final ChangeEvents events;
    private final Outlet outlet;
    private final ArrayDeque<Item> waiting = new ArrayDeque<>();
    private @Nullable FeedSubscription subscription;
    private ShardWatches.@Nullable Watch watch;
    private boolean closed;

    /** @param recovered whether the client misses no change if it starts at this position */
    FeedStream(
            ChangeFeed feed,
            FeedPosition from,
            boolean recovered,
            ChangeFilter filter,
            ChangeEvents events,
            Outlet outlet) {
        this.feed = feed;
        this.from = from;
        this.recovered = recovered;
        this.filter = filter;
        this.events = events;
        this.outlet = outlet;
        events.subscribed();
    }

    /** Ends it when one of these shards leaves, because the feed has only the changes of this group. */
    void endWith(ShardWatches watches, long shards) {
        watch = watches.add(shards, outlet.loop(), shard -> end(ShardAwayException.moving(shard)));
    }

    @Override
    public void describe(ValueOutput out) {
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
        } catch (SynapException refused) {
            end(refused);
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
        waiting.clear();
        events.unsubscribed();
        FeedSubscription open = subscription;
        if (open != null) {
            open.close();
        }
    }

    private void end(SynapException reason) {
        if (!closed) {
            close();
            outlet.end(reason);
        }
    }

    private void send() {
        FeedSubscription open = subscription;
        boolean sent = false;
        while (!waiting.isEmpty() && outlet.room() > 0 && open != null && !closed) {
            switch (waiting.remove()) {
                case Item.Changed changed -> {
                    outlet.send(events.of(changed.change()));
                    open.taken(changed.change());
                }
                case Item.Gap gap -> outlet.send(ChangeEvents.gap(gap.cursor()));
            }
            sent = true;
        }
        if (sent && !closed) {
            // The feed sends only synced changes if that is required.
            outlet.flush(0);
        }
    }

    // --- From the feed's thread ---

    @Override
    public void changes(List<Change> changes) {
        hand(() -> {
            if (!closed) {
                changes.forEach(change -> waiting.add(new Item.Changed(change)));
                send();
            }
        });
    }

    @Override
    public void gap(String cursor) {
        hand(() -> {
            if (!closed) {
                waiting.add(new Item.Gap(cursor));
                send();
            }
        });
    }

    @Override
    public void failed(SynapException reason) {
        hand(() -> end(reason));
    }

    private void hand(Runnable task) {
        try {
            outlet.loop().execute(task);
        } catch (RejectedExecutionException gone) {
            // The server stops, and the client is disconnected.
            LOG.debug("an event loop takes no more changes", gone);
        }
    }
}
