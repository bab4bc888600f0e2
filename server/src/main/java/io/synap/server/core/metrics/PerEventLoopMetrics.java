package io.synap.server.core.metrics;

import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** Metrics that each event loop counts separately, and that are added up by a scrape. Thread-safe. */
public final class PerEventLoopMetrics<T> implements Iterable<T> {
    private final List<T> all = new CopyOnWriteArrayList<>();
    private final Supplier<T> factory;

    public PerEventLoopMetrics(Supplier<T> factory) {
        this.factory = factory;
    }

    /** Creates the metrics of another event loop. */
    public T add() {
        T ofLoop = factory.get();
        all.add(ofLoop);
        return ofLoop;
    }

    @Override
    public Iterator<T> iterator() {
        return all.iterator();
    }

    public long sum(ToLongFunction<T> count) {
        long sum = 0;
        for (T each : all) {
            sum += count.applyAsLong(each);
        }
        return sum;
    }
}
