package io.synap.client.live;

import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Consumer;

/**
 * Publishes items by polling a source according to the subscriber's demand. Thread-safe. While the server is
 * unavailable, it retries with exponential backoff.
 */
public final class PullPublisher<T> implements Flow.Publisher<T> {
    private final Consumer<CompletionStage<?>> keepAlive;
    private final Executor executor;
    private final PullSource<T> source;
    private final int pullMax;

    /**
     * @param executor runs the subscribers' methods, one after another for each subscriber
     * @param pullMax the maximum number of items per request to the source
     */
    public PullPublisher(Executor executor, PullSource<T> source, int pullMax) {
        this(until -> {}, executor, source, pullMax);
    }

    /** @param keepAlive keeps the JVM alive until a listener has ended */
    public PullPublisher(Consumer<CompletionStage<?>> keepAlive, Executor executor, PullSource<T> source, int pullMax) {
        this.keepAlive = keepAlive;
        this.executor = executor;
        this.source = source;
        this.pullMax = pullMax;
    }

    void keepJvmAlive(CompletionStage<?> until) {
        keepAlive.accept(until);
    }

    @Override
    public void subscribe(Flow.Subscriber<? super T> subscriber) {
        new PullSubscription<T>(Objects.requireNonNull(subscriber, "subscriber"), executor, source, pullMax).start();
    }
}
