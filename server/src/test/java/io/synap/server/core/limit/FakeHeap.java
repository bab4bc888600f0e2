package io.synap.server.core.limit;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** A heap of 100 MB that stands for the heap of the process until it is closed. Thread-safe. */
public final class FakeHeap implements AutoCloseable {
    public static final long MB = 1_000_000;

    private final AtomicLong live = new AtomicLong();
    private final AtomicLong garbage = new AtomicLong();
    private final AtomicLong nanos = new AtomicLong();
    private final AtomicInteger fullCollections = new AtomicInteger();
    private final RetainedHeapLimit limit;

    public FakeHeap() {
        this(false);
    }

    FakeHeap(boolean ofMember) {
        limit = new RetainedHeapLimit(100 * MB, ofMember, () -> live.get() + garbage.get(), this::collect, nanos::get);
        RetainedHeapLimit.install(limit);
    }

    private void collect() {
        garbage.set(0);
        fullCollections.incrementAndGet();
    }

    /** Reports a collection that has left this much. */
    public void collected(int liveMegabytes, int garbageMegabytes) {
        live.set(liveMegabytes * MB);
        garbage.set(garbageMegabytes * MB);
        limit.onGc();
    }

    /** Lets time pass without a collection, while objects become garbage. */
    void shrinks(int liveMegabytes, int seconds) {
        garbage.addAndGet(live.getAndSet(liveMegabytes * MB) - liveMegabytes * MB);
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
    }

    public int fullCollections() {
        return fullCollections.get();
    }

    @Override
    public void close() {
        RetainedHeapLimit.install(null);
    }
}
