package io.synap.server.core.metrics;

import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** Metrics that each event loop counts separately, and that are added up by a scrape. Thread-safe. */
public final class PerEventLoopMetrics<T> implements Iterable<T> {
    private final List<T> perLoop = new CopyOnWriteArrayList<>();
    private final Supplier<T> factory;

    public PerEventLoopMetrics(Supplier<T> factory) {
        this.factory = factory;
    }

    /** Creates the metrics of another event loop. */
    public T add() {
        T metrics = factory.get();
        perLoop.add(metrics);
        return metrics;
    }

    @Override
    public Iterator<T> iterator() {
        return perLoop.iterator();
    }

    public long sum(ToLongFunction<T> count) {
        long sum = 0;
        for (T metrics : perLoop) {
            sum += count.applyAsLong(metrics);
        }
        return sum;
    }
}
