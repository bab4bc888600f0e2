package io.synap.client.live;

import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;

/**
 * Publishes items by polling a source according to the subscriber's demand. Thread-safe. While the server is
 * unavailable, it retries with exponential backoff.
 */
public final class PullPublisher<T> implements Flow.Publisher<T> {
    private final Object owner;
    private final Executor executor;
    private final PullSource<T> source;
    private final int pullMax;

    /**
     * @param executor runs the subscribers' methods, one after another for each subscriber
     * @param pullMax the maximum number of items per request to the source
     */
    public PullPublisher(Executor executor, PullSource<T> source, int pullMax) {
        this(source, executor, source, pullMax);
    }

    /** @param owner the client's transport, whose close lets the JVM exit even if a listener hangs */
    public PullPublisher(Object owner, Executor executor, PullSource<T> source, int pullMax) {
        this.owner = owner;
        this.executor = executor;
        this.source = source;
        this.pullMax = pullMax;
    }

    Object owner() {
        return owner;
    }

    @Override
    public void subscribe(Flow.Subscriber<? super T> subscriber) {
        new PullSubscription<T>(Objects.requireNonNull(subscriber, "subscriber"), executor, source, pullMax).start();
    }
}
