package io.synap.client.live;

import io.synap.client.callback.Guard;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.protocol.error.ErrorCode;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Consumes publishers without implementing a {@link Flow.Subscriber}. Stateless.
 *
 * {@snippet :
 * try (var listening = Live.forEach(client.pubsub().subscribe("news.>"), item -> System.out.println(item))) {
 *     client.pubsub().blocking().publish("news.today", "hello");
 * }
 * }
 */
public final class Live {
    /** The number of items to prefetch, so that demand is signaled in batches. */
    private static final int PREFETCH_ITEMS = 256;

    private static final System.Logger LOG = System.getLogger(Live.class.getName());

    private Live() {}

    /**
     * Calls a consumer for each item, one after another, until the subscription is closed or ends. If the consumer
     * throws an exception, it is logged and the subscription ends. It keeps the JVM alive until it ends or its
     * client is closed.
     */
    public static <T> Listening forEach(Flow.Publisher<T> publisher, Consumer<? super T> consumer) {
        Each<T> each = subscribe(publisher, consumer);
        if (publisher instanceof LivePublisher<T> live) {
            live.keepJvmAlive(each.ended);
        } else if (publisher instanceof PullPublisher<T> pull) {
            pull.keepJvmAlive(each.ended);
        }
        return each;
    }

    /** Like {@link #forEach}, but the JVM may exit while the subscription is open, as suits the invalidation of a cache. */
    public static <T> Listening forEachInBackground(Flow.Publisher<T> publisher, Consumer<? super T> consumer) {
        return subscribe(publisher, consumer);
    }

    private static <T> Each<T> subscribe(Flow.Publisher<T> publisher, Consumer<? super T> consumer) {
        Each<T> each = new Each<>(Objects.requireNonNull(consumer, "consumer"));
        publisher.subscribe(each);
        return each;
    }

    /** Returns a blocking iterator over the items, which must be closed. */
    public static <T> LiveItems<T> items(Flow.Publisher<T> publisher) {
        LiveItems<T> items = new LiveItems<>(PREFETCH_ITEMS);
        publisher.subscribe(items.subscriber());
        return items;
    }

    /** Returns a blocking stream of the items, which must be closed. */
    public static <T> Stream<T> stream(Flow.Publisher<T> publisher) {
        LiveItems<T> items = items(publisher);
        Iterable<T> all = () -> items;
        return StreamSupport.stream(all.spliterator(), false).onClose(items::close);
    }

    private static final class Each<T> implements Flow.Subscriber<T>, Listening {
        private final Consumer<? super T> consumer;
        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        /** Whether the application has called {@code ended()}, and can therefore resubscribe after a failure. */
        private volatile boolean isObserved;

        // Guarded by this.
        private Flow.@Nullable Subscription subscription;
        private boolean closed;
        private int outstandingDemand;

        Each(Consumer<? super T> consumer) {
            this.consumer = consumer;
        }

        @Override
        public void onSubscribe(Flow.Subscription opened) {
            boolean shouldCancel;
            synchronized (this) {
                shouldCancel = closed || subscription != null;
                if (!shouldCancel) {
                    subscription = opened;
                    outstandingDemand = PREFETCH_ITEMS;
                }
            }
            if (shouldCancel) {
                opened.cancel();
            } else {
                opened.request(PREFETCH_ITEMS);
            }
        }

        @Override
        public void onNext(T item) {
            Flow.Subscription open;
            int additionalDemand = 0;
            synchronized (this) {
                open = subscription;
                if (closed || open == null) {
                    return;
                }
                if (--outstandingDemand <= PREFETCH_ITEMS / 2) {
                    additionalDemand = PREFETCH_ITEMS - outstandingDemand;
                    outstandingDemand = PREFETCH_ITEMS;
                }
            }
            try {
                consumer.accept(item);
            } catch (Throwable e) {
                Guard.log("a subscription ends because its consumer threw an exception", e);
                ended.completeExceptionally(e);
                close();
                return;
            }
            if (additionalDemand > 0) {
                open.request(additionalDemand);
            }
        }

        @Override
        public void onError(Throwable reason) {
            boolean isExpected = reason instanceof SynapClientException clientError
                    && (clientError.is(ClientFault.CLIENT_CLOSED)
                            || (isObserved && clientError.is(ErrorCode.SHARD_MOVING)));
            if (!isExpected) {
                LOG.log(System.Logger.Level.WARNING, "a subscription has ended: {0}", reason.toString());
            }
            ended.completeExceptionally(reason);
        }

        @Override
        public void onComplete() {
            ended.complete(null);
        }

        @Override
        public CompletionStage<Void> ended() {
            isObserved = true;
            return ended.minimalCompletionStage();
        }

        @Override
        public void close() {
            Flow.Subscription open;
            synchronized (this) {
                if (closed) {
                    return;
                }
                closed = true;
                open = subscription;
            }
            if (open != null) {
                open.cancel();
            }
            ended.complete(null);
        }
    }
}
