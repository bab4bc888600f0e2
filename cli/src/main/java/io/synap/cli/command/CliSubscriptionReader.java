package io.synap.cli.command;

import io.synap.client.error.SynapClientException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Receives the items of a subscription, one at a time, until it ends, a count or a time is reached, or the waiting thread
 * is interrupted. Thread-safe.
 */
public final class CliSubscriptionReader<T> implements Flow.Subscriber<T> {
    /** Handles an item, and returns whether it counts toward the item limit. */
    @FunctionalInterface
    public interface ItemHandler<T> {
        boolean handle(T item);
    }

    private final ItemHandler<T> handler;
    private final long count;
    private final CountDownLatch finished = new CountDownLatch(1);
    private volatile Flow.@Nullable Subscription subscription;
    private volatile @Nullable Throwable failure;
    private long handledCount;

    private CliSubscriptionReader(ItemHandler<T> handler, long count) {
        this.handler = handler;
        this.count = count;
    }

    /**
     * Subscribes, waits for the end, and returns the exit code.
     *
     * @param count the number of items to take; 0 for no limit
     * @param time the time limit, if there is one
     */
    public static <T> int run(Flow.Publisher<T> source, long count, Optional<Duration> time, ItemHandler<T> handler) {
        CliSubscriptionReader<T> subscriptionReader = new CliSubscriptionReader<>(handler, count);
        source.subscribe(subscriptionReader);
        return subscriptionReader.await(time);
    }

    private int await(Optional<Duration> time) {
        try {
            if (time.isPresent()) {
                var _ = finished.await(time.get().toMillis(), TimeUnit.MILLISECONDS);
            } else {
                finished.await();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return ExitCodes.INTERRUPTED;
        } finally {
            cancel();
        }
        return exitCodeOrThrow();
    }

    private int exitCodeOrThrow() {
        Throwable reason = failure;
        return switch (reason) {
            case null -> ExitCodes.OK;
            case SynapClientException clientError -> throw clientError.again();
            case RuntimeException other -> throw other;
            default -> throw new IllegalStateException(reason);
        };
    }

    private void cancel() {
        Flow.Subscription open = subscription;
        if (open != null) {
            open.cancel();
        }
    }

    @Override
    public void onSubscribe(Flow.Subscription opened) {
        subscription = opened;
        if (finished.getCount() == 0) {
            opened.cancel();
        }
        opened.request(1);
    }

    @Override
    public void onNext(T item) {
        try {
            if (handler.handle(item)) {
                handledCount++;
            }
        } catch (RuntimeException e) {
            failure = e;
            end();
            return;
        }
        Flow.Subscription open = subscription;
        if (count > 0 && handledCount >= count) {
            end();
        } else if (open != null) {
            open.request(1);
        }
    }

    @Override
    public void onError(Throwable reason) {
        failure = reason;
        end();
    }

    @Override
    public void onComplete() {
        end();
    }

    private void end() {
        finished.countDown();
        cancel();
    }
}
