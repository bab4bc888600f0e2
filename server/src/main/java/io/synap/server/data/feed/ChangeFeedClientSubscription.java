package io.synap.server.data.feed;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.topology.ShardMoveNotifier;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.ResultEncoder;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's subscription to changes. Confined to its event loop, except for the callbacks of the feed. The changes that
 * are buffered here are limited, and the log is read again for slow clients.
 *
 * <p>The changes come from this node's log while it has all shards of the subscription, and otherwise from the
 * {@link ClusterFeedPoller}. The sources hand over an exact position, so the client does not notice a switch.
 */
final class ChangeFeedClientSubscription implements SubscriptionHandle {
    private static final Logger LOG = LoggerFactory.getLogger(ChangeFeedClientSubscription.class);
    private static final long COVERAGE_CHECK_SECONDS = 1;

    /** A change or a gap. */
    private sealed interface Item {
        record Changed(ChangeFeedEntry change, Source source) implements Item {}

        record Gap(String cursor) implements Item {}
    }

    private interface Source {
        /** Reports that a change has left the buffer. */
        void markDelivered(ChangeFeedEntry change);

        /** Called whenever the client accepts events. */
        void resume();

        void close();
    }

    private final ClusterFeedPoller poller;
    private final ChangeFeed feed;
    private final long shards;
    private final ChangeFeedFilter filter;
    private final ChangeEventCache events;
    private final SubscriptionSink sink;
    private final ArrayDeque<Item> buffered = new ArrayDeque<>();

    /** Completes when {@link #startCursor} and {@link #recovered} are known. */
    private final CompletableFuture<@Nullable Void> opened = new CompletableFuture<>();

    private String startCursor = "";
    private boolean recovered;
    private Source source;
    private ShardMoveNotifier.@Nullable Watch watch;
    private @Nullable Future<?> coverageCheck;

    /** A failure while the confirmation is on its way. Clients ignore an end that precedes it. */
    private @Nullable SynapException earlyFailure;

    private boolean isConfirmed;
    private boolean closed;

    /** @param shards the shards of the names that the filter can match; bit i is shard i */
    ChangeFeedClientSubscription(
            ClusterFeedPoller poller,
            ChangeFeedStart start,
            long shards,
            ChangeFeedFilter filter,
            ChangeEventCache events,
            SubscriptionSink sink) {
        this.poller = poller;
        this.feed = poller.feed();
        this.shards = shards;
        this.filter = filter;
        this.events = events;
        this.sink = sink;
        this.source = switch (start) {
            case ChangeFeedStart.Local local -> {
                startCursor = local.position().cursor();
                recovered = local.recovered();
                opened.complete(null);
                yield new LocalSource(local.position(), feed.coversCluster() ? shards : shards & servedShards());
            }
            case ChangeFeedStart.Cluster cluster -> pollFrom(cluster.position());
        };
        events.onSubscribe();
    }

    /** Ends the subscription when one of its shards migrates away, so that the client resumes in the target group. */
    void endOnShardMove() {
        watch = feed.node()
                .groups()
                .moveNotifier()
                .add(shards, sink.loop(), shard -> end(ShardNotServedException.moving(shard)));
    }

    @Override
    public @Nullable CompletionStage<?> ready() {
        return opened.state() == Future.State.SUCCESS ? null : opened;
    }

    @Override
    public void describe(ResultEncoder out) {
        out.name("cursor").text(startCursor);
        out.name("recovered").flag(recovered);
    }

    @Override
    public String cursor() {
        return startCursor;
    }

    @Override
    public void resume() {
        isConfirmed = opened.isDone();
        if (earlyFailure != null) {
            end(earlyFailure);
        }
        send();
        try {
            if (!closed) {
                source.resume();
            }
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
        if (coverageCheck != null) {
            coverageCheck.cancel(false);
        }
        buffered.clear();
        events.onUnsubscribe();
        source.close();
        opened.completeExceptionally(new SynapException(ErrorCode.SHARD_MOVING));
    }

    private void end(SynapException reason) {
        if (closed || opened.completeExceptionally(reason)) {
            close();
        } else if (isConfirmed) {
            close();
            sink.end(reason);
        } else {
            earlyFailure = reason;
        }
    }

    private void send() {
        boolean sent = false;
        while (!buffered.isEmpty() && sink.capacity() > 0 && !closed) {
            switch (buffered.remove()) {
                case Item.Changed changed -> {
                    sink.send(events.eventFor(changed.change()));
                    changed.source().markDelivered(changed.change());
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

    private long servedShards() {
        return feed.node().groups().servedShards();
    }

    private Source pollFrom(ClusterFeedPosition position) {
        ClusterSource cluster = new ClusterSource(position);
        poller.add(cluster);
        return cluster;
    }

    private void switchTo(Supplier<Source> next) {
        source.close();
        try {
            source = next.get();
            resume();
        } catch (SynapException e) {
            end(e);
        }
    }

    /** Makes the client of an isolated copy resubscribe, once the other groups recognize that copy. */
    private void endOnceClusterIsCovered(int missingShard) {
        Runnable check = () -> {
            if (feed.coversCluster()) {
                end(ShardNotServedException.moving(missingShard));
            }
        };
        coverageCheck = sink.loop()
                .scheduleWithFixedDelay(check, COVERAGE_CHECK_SECONDS, COVERAGE_CHECK_SECONDS, TimeUnit.SECONDS);
    }

    /** Receives the changes of this node's log. */
    private final class LocalSource implements Source, ChangeFeedListener {
        private final ChangeFeedPosition from;
        /** The shards whose migration ends this source. */
        private final long localShards;

        private @Nullable ChangeFeedSubscription subscription;

        LocalSource(ChangeFeedPosition from, long localShards) {
            this.from = from;
            this.localShards = localShards;
        }

        @Override
        public void resume() {
            if (subscription == null) {
                subscription = feed.subscribe(from, filter.untilMigrationOf(localShards), this);
            }
            if (localShards != shards && coverageCheck == null) {
                endOnceClusterIsCovered(Long.numberOfTrailingZeros(shards & ~localShards));
            }
        }

        @Override
        public void markDelivered(ChangeFeedEntry change) {
            Objects.requireNonNull(subscription).markDelivered(change);
        }

        @Override
        public void close() {
            if (subscription != null) {
                subscription.close();
            }
        }

        // --- From the feed's thread ---

        @Override
        public void changes(List<ChangeFeedEntry> changes) {
            runOnEventLoop(() -> {
                changes.forEach(change -> buffered.add(new Item.Changed(change, this)));
                send();
            });
        }

        @Override
        public void onGap(String cursor) {
            runOnEventLoop(() -> {
                buffered.add(new Item.Gap(cursor));
                ChangeFeedPosition position = ChangeFeedPosition.parse(cursor);
                // The trimmed part of the log may have contained a migration.
                if (feed.coversCluster() && !feed.hasServedSince(position, shards)) {
                    switchTo(() -> pollFrom(ClusterFeedPosition.of(position, shards)));
                }
                send();
            });
        }

        @Override
        public void onMigration(int shard, ChangeFeedPosition position) {
            runOnEventLoop(() -> {
                if (watch != null || (filter.isKeyWatch() && !feed.coversCluster())) {
                    end(ShardNotServedException.moving(shard));
                } else if (feed.coversCluster()) {
                    switchTo(() -> pollFrom(ClusterFeedPosition.of(position, shards)));
                } else {
                    feed.countGap();
                    buffered.add(new Item.Gap(position.cursor()));
                    switchTo(() -> new LocalSource(position, localShards & ~(1L << shard)));
                }
            });
        }

        @Override
        public void onFailure(SynapException reason) {
            runOnEventLoop(() -> end(reason));
        }

        private void runOnEventLoop(Runnable task) {
            try {
                sink.loop().execute(() -> {
                    if (!closed && equals(source)) {
                        task.run();
                    }
                });
            } catch (RejectedExecutionException e) {
                // The server stops, and the client is disconnected.
                LOG.debug("an event loop rejected a change feed task", e);
            }
        }
    }

    /** Receives the changes of all shard groups. */
    private final class ClusterSource extends ClusterFeedReader implements Source {
        private long pendingBytes;
        private boolean isPaused;

        ClusterSource(ClusterFeedPosition from) {
            super(ChangeFeedClientSubscription.this.filter, from);
        }

        @Override
        public void resume() {
            if (isPaused && buffered.isEmpty()) {
                isPaused = false;
                poller.wake(this);
            }
        }

        @Override
        public void markDelivered(ChangeFeedEntry change) {
            pendingBytes -= change.estimatedBytes();
        }

        @Override
        public void close() {
            poller.remove(this);
        }

        @Override
        boolean isPaused() {
            return isPaused;
        }

        @Override
        int capacity() {
            long freeBytes = isPaused ? 0 : feed.pendingBytesMax() - pendingBytes;
            return Math.clamp(Math.ceilDiv(freeBytes, ChangeFeedEntry.OVERHEAD_BYTES), 0, Integer.MAX_VALUE);
        }

        @Override
        void add(ChangeFeedEntry change) {
            // After a reconnect, clients skip as many changes without a cursor as they had received. The groups can
            // then
            // be merged in another order, so every change needs a cursor.
            ChangeFeedEntry entry = change.withCursor(position.cursor());
            buffered.add(new Item.Changed(entry, this));
            pendingBytes += entry.estimatedBytes();
            feed.countSentChange();
        }

        @Override
        void beforeChanges() {
            if (!opened.isDone()) {
                startCursor = position.cursor();
                recovered = !position.takeGap();
                // No event may precede the confirmation.
                isPaused = true;
                opened.complete(null);
            } else if (position.takeGap()) {
                feed.countGap();
                buffered.add(new Item.Gap(position.cursor()));
            }
        }

        @Override
        void afterChanges() {
            if (isPaused) {
                return;
            }
            send();
            isPaused = !buffered.isEmpty();
            ChangeFeedPosition local = closed || isPaused ? null : feed.toLocal(position);
            if (local != null) {
                switchTo(() -> new LocalSource(local, shards));
            }
        }

        @Override
        void onFailure(SynapException reason) {
            end(reason);
        }
    }
}
