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
    static final int SUBSCRIPTIONS_MAX = 200;

    private final ExtensionHost service;
    private final SubscriptionSink sink;
    private final Function<LogProjectStore, T> query;
    private final Consumer<T> consumer;
    private final Consumer<SynapException> ended;

    private boolean asked;
    private boolean closed;

    /** @throws SynapException TOO_MANY_SUBSCRIPTIONS */
    ExtensionSubscriptionPoller(
            ExtensionHost service,
            SubscriptionSink sink,
            Function<LogProjectStore, T> query,
            Consumer<T> consumer,
            Consumer<SynapException> ended) {
        this.service = service;
        this.sink = sink;
        this.query = query;
        this.consumer = consumer;
        this.ended = ended;
        if (!service.pollerPermits().tryAcquire()) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_SUBSCRIPTIONS,
                    "a server has at most " + SUBSCRIPTIONS_MAX + " streams of windows and tails of all projects");
        }
    }

    /** Schedules one poll after this delay, unless one is pending. */
    void schedulePoll(long pauseMillis) {
        if (!asked && !closed) {
            asked = true;
            var _ = sink.loop().schedule(this::run, pauseMillis, TimeUnit.MILLISECONDS);
        }
    }

    private void run() {
        if (!closed) {
            var _ = service.read(query).whenCompleteAsync(this::answered, sink.loop());
        }
    }

    private void answered(T answer, @Nullable Throwable failure) {
        asked = false;
        if (closed) {
            return;
        }
        try {
            switch (failure) {
                case null -> consumer.accept(answer);
                case SynapException busy when busy.code() == ErrorCode.TOO_MANY_REQUESTS -> schedulePoll(1000);
                case SynapException known -> ended.accept(known);
                default -> {
                    LoggerFactory.getLogger(ExtensionSubscriptionPoller.class).error("a subscription failed", failure);
                    ended.accept(new SynapException(ErrorCode.INTERNAL));
                }
            }
        } catch (SynapException refused) {
            ended.accept(refused);
        }
    }

    void close() {
        if (!closed) {
            closed = true;
            service.pollerPermits().release();
        }
    }
}
