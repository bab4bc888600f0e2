package io.synap.server.transport.embedded;

import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Feed;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import io.synap.server.core.dispatch.SubscriptionEvent;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One subscription of an embedded client. Thread-safe. Events wait in a queue, which credit limits, until a thread that
 * has left the loop delivers them to the listener: one thread at a time, in order.
 */
final class EmbeddedSubscription implements Feed {
    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedSubscription.class);

    private sealed interface Item {}

    private record Opened(Value description) implements Item {}

    private record Received(SubscriptionEvent event) implements Item {}

    private record Ended(Optional<SynapClientException> reason) implements Item {}

    private final EmbeddedTransport transport;
    private final String name;
    private final Listener listener;
    private final CompletableFuture<Void> endFuture = new CompletableFuture<>();

    // Guarded by this.
    private final ArrayDeque<Item> items = new ArrayDeque<>();
    private boolean delivering;
    private boolean closed;

    EmbeddedSubscription(EmbeddedTransport transport, String name, Listener listener) {
        this.transport = transport;
        this.name = name;
        this.listener = listener;
    }

    String name() {
        return name;
    }

    /** Returns whether no events will follow those that are already queued. */
    synchronized boolean isClosed() {
        return closed;
    }

    private boolean isFinished() {
        return endFuture.isDone();
    }

    void opened(Value description) {
        enqueue(new Opened(description));
    }

    /** @param event an event that is already encoded */
    void event(SubscriptionEvent event) {
        enqueue(new Received(event));
    }

    void ended(Optional<SynapClientException> reason) {
        enqueue(new Ended(reason));
    }

    private synchronized void enqueue(Item item) {
        if (!closed) {
            closed = item instanceof Ended;
            items.add(item);
        }
    }

    /** Delivers the waiting events, unless another thread does. */
    void deliver() {
        for (Item next = beginDelivery(); next != null; next = next()) {
            try {
                deliver(next);
            } catch (Throwable e) {
                LOG.error("a listener of subscription {} threw an exception", name, e);
            }
        }
    }

    private synchronized @Nullable Item beginDelivery() {
        if (delivering) {
            return null;
        }
        delivering = true;
        return next();
    }

    private synchronized @Nullable Item next() {
        Item next = items.poll();
        delivering = next != null;
        return next;
    }

    private void deliver(Item item) {
        switch (item) {
            case Opened(Value description) -> listener.opened(description);
            case Received(SubscriptionEvent event) -> deliver(WireEvent.read(name, event.proto()));
            case Ended(Optional<SynapClientException> reason) -> finish(reason);
        }
    }

    private void deliver(WireEvent event) {
        if (isFinished()) {
            return;
        }
        if (event.type().equals("end")) {
            synchronized (this) {
                closed = true;
            }
            finish(Optional.of(SynapClientException.ofServer(
                    event.get("code").text(), event.get("error").text())));
        } else {
            listener.event(event);
        }
    }

    private void finish(Optional<SynapClientException> reason) {
        transport.unregister(this);
        try {
            if (!isFinished()) {
                listener.ended(reason);
            }
        } finally {
            endFuture.complete(null);
        }
    }

    @Override
    public void credit(long amount) {
        transport.credit(this, amount, /* replace= */ false);
    }

    @Override
    public void revokeCredit() {
        transport.credit(this, 0, /* replace= */ true);
    }

    @Override
    public CompletionStage<Void> close() {
        transport.unsubscribe(this);
        return endFuture.copy();
    }
}
