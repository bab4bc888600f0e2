package io.synap.server.call.logs;

import io.synap.analysis.store.LogStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.call.Outlet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Polls the log analysis for a subscription. Queries run in the read pool, so a subscription has no thread. Confined to
 * its event loop.
 */
final class Polling<T> {
    static final int SUBSCRIPTIONS_MAX = 200;

    private final LogService service;
    private final Outlet outlet;
    private final Function<LogStore, T> question;
    private final Consumer<T> taker;
    private final Consumer<SynapException> ended;

    private boolean asked;
    private boolean closed;

    /** @throws SynapException TOO_MANY_SUBSCRIPTIONS */
    Polling(
            LogService service,
            Outlet outlet,
            Function<LogStore, T> question,
            Consumer<T> taker,
            Consumer<SynapException> ended) {
        this.service = service;
        this.outlet = outlet;
        this.question = question;
        this.taker = taker;
        this.ended = ended;
        if (!service.pollings().tryAcquire()) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_SUBSCRIPTIONS,
                    "a server has at most " + SUBSCRIPTIONS_MAX + " streams of windows and tails of all projects");
        }
    }

    /** Schedules one poll after this delay, unless one is pending. */
    void ask(long pauseMillis) {
        if (!asked && !closed) {
            asked = true;
            var _ = outlet.loop().schedule(this::run, pauseMillis, TimeUnit.MILLISECONDS);
        }
    }

    private void run() {
        if (!closed) {
            var _ = service.read(question).whenCompleteAsync(this::answered, outlet.loop());
        }
    }

    private void answered(T answer, @Nullable Throwable failure) {
        asked = false;
        if (closed) {
            return;
        }
        try {
            switch (failure) {
                case null -> taker.accept(answer);
                case SynapException busy when busy.code() == ErrorCode.TOO_MANY_REQUESTS -> ask(1000);
                case SynapException known -> ended.accept(known);
                default -> {
                    LoggerFactory.getLogger(Polling.class).error("a subscription failed", failure);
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
            service.pollings().release();
        }
    }
}
