package io.synap.logs.query.tail;

import io.synap.client.room.RoomItem;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Buffers a tail's undecoded events: one large batch or many small ones. If a large batch arrives while the shared
 * limit is reached, the buffer closes itself and the tail rereads that batch later. Thread-safe.
 */
final class LiveTailBuffer implements Flow.Subscriber<RoomItem<byte[]>> {
    private static final int BYTES_MAX = 32 << 10;

    /** The estimated heap overhead of an item, excluding its data. */
    private static final int ITEM_BYTES = 1 << 10;

    /** The limit shared by all buffers. */
    static final int TOTAL_BYTES_MAX = 8 << 20;

    private final AtomicLong totalBytes;
    private final Runnable onNonEmpty;
    private final Consumer<Throwable> onEnd;
    private final ArrayDeque<RoomItem<byte[]>> items = new ArrayDeque<>();
    private Flow.@Nullable Subscription subscription;
    private long bytes;
    private boolean requested;
    private boolean closed;

    /** @param onNonEmpty called when the buffer becomes non-empty; neither callback may block */
    LiveTailBuffer(AtomicLong totalBytes, Runnable onNonEmpty, Consumer<Throwable> onEnd) {
        this.totalBytes = totalBytes;
        this.onNonEmpty = onNonEmpty;
        this.onEnd = onEnd;
    }

    synchronized List<RoomItem<byte[]>> items() {
        return List.copyOf(items);
    }

    synchronized boolean isClosed() {
        return closed;
    }

    synchronized boolean isFull() {
        return bytes >= BYTES_MAX;
    }

    synchronized void removeFirst() {
        if (!closed) {
            addBytes(-bytes(items.remove()));
            request();
        }
    }

    private synchronized void addBytes(long delta) {
        bytes += delta;
        totalBytes.addAndGet(delta);
    }

    private static int bytes(RoomItem<byte[]> item) {
        return ITEM_BYTES
                + (item instanceof RoomItem.Event<byte[]> next
                        ? next.event().data().map(data -> data.length).orElse(0)
                        : 0);
    }

    private synchronized void request() {
        if (subscription != null && !requested && !isFull()) {
            requested = true;
            subscription.request(1);
        }
    }

    void close() {
        Flow.Subscription open;
        synchronized (this) {
            closed = true;
            items.clear();
            addBytes(-bytes);
            open = subscription;
        }
        if (open != null) {
            open.cancel();
        }
    }

    @Override
    public void onSubscribe(Flow.Subscription opened) {
        synchronized (this) {
            subscription = opened;
            if (!closed) {
                request();
                return;
            }
        }
        opened.cancel();
    }

    @Override
    public void onNext(RoomItem<byte[]> item) {
        if (bytes(item) > BYTES_MAX && totalBytes.get() >= TOTAL_BYTES_MAX) {
            close();
        } else {
            add(item);
        }
    }

    private synchronized void add(RoomItem<byte[]> item) {
        if (closed) {
            return;
        }
        requested = false;
        items.add(item);
        addBytes(bytes(item));
        if (items.size() == 1) {
            onNonEmpty.run();
        }
        request();
    }

    @Override
    public void onError(Throwable reason) {
        onEnd.accept(reason);
    }

    @Override
    public void onComplete() {
        onEnd.accept(new SynapException(ErrorCode.SHUTTING_DOWN));
    }
}
