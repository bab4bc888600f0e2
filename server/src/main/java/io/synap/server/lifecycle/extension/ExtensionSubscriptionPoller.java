package io.synap.server.lifecycle.extension;

import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.SubscriptionSink;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Polls the log analysis for a subscription. Queries run in the read pool, so a subscription has no thread. Confined to
 * its event loop.
 */
final class ExtensionSubscriptionPoller<T> {
    /** The delay before the next poll if the read pool is full. */
    private static final int BUSY_RETRY_MILLIS = 1000;

    static final int SUBSCRIPTIONS_MAX = 200;

    private final ExtensionHost host;
    private final SubscriptionSink sink;
    private final Function<LogProjectStore, T> query;
    private final Consumer<T> consumer;
    private final Consumer<SynapException> onEnd;

    private boolean isPollPending;
    private boolean closed;

    /** @throws SynapException TOO_MANY_SUBSCRIPTIONS */
    ExtensionSubscriptionPoller(
            ExtensionHost host,
            SubscriptionSink sink,
            Function<LogProjectStore, T> query,
            Consumer<T> consumer,
            Consumer<SynapException> onEnd) {
        this.host = host;
        this.sink = sink;
        this.query = query;
        this.consumer = consumer;
        this.onEnd = onEnd;
        if (!host.pollerPermits().tryAcquire()) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_SUBSCRIPTIONS,
                    "a server has at most " + SUBSCRIPTIONS_MAX + " metric streams and all-project log tails");
        }
    }

    /** Schedules one poll after this delay, unless one is pending. */
    void schedulePoll(long delayMillis) {
        if (!isPollPending && !closed) {
            isPollPending = true;
            var _ = sink.loop().schedule(this::poll, delayMillis, TimeUnit.MILLISECONDS);
        }
    }

    private void poll() {
        if (!closed) {
            var _ = host.submitQuery(query).whenCompleteAsync(this::onResult, sink.loop());
        }
    }

    private void onResult(T result, @Nullable Throwable failure) {
        isPollPending = false;
        if (closed) {
            return;
        }
        try {
            switch (failure) {
                case null -> consumer.accept(result);
                case SynapException busy
                when busy.code() == ErrorCode.TOO_MANY_REQUESTS -> schedulePoll(BUSY_RETRY_MILLIS);
                case SynapException error -> onEnd.accept(error);
                default -> {
                    LoggerFactory.getLogger(ExtensionSubscriptionPoller.class).error("a subscription failed", failure);
                    onEnd.accept(new SynapException(ErrorCode.INTERNAL));
                }
            }
        } catch (SynapException e) {
            onEnd.accept(e);
        }
    }

    void close() {
        if (!closed) {
            closed = true;
            host.pollerPermits().release();
        }
    }
}
