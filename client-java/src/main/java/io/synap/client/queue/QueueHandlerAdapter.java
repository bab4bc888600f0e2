package io.synap.client.queue;

import io.synap.client.error.SynapClientException;
import io.synap.client.work.Handler;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Passes messages to the application's handler, except those that cannot be decoded or need no processing any more.
 * Thread-safe.
 */
final class QueueHandlerAdapter<T> implements Handler<Held<T>> {
    private static final CompletionStage<?> NOTHING = CompletableFuture.completedStage(Boolean.TRUE);

    private final Handler<Delivery<T>> handler;
    private final InHand<T> heldMessages;
    private final QueueAcknowledger<T> leases;

    QueueHandlerAdapter(Handler<Delivery<T>> handler, InHand<T> heldMessages, QueueAcknowledger<T> leases) {
        this.handler = handler;
        this.heldMessages = heldMessages;
        this.leases = leases;
    }

    @Override
    public CompletionStage<?> handle(List<Held<T>> items) throws Exception {
        if (items.size() == 1) {
            return handle(items.getFirst());
        }
        List<Delivery<T>> ready = new ArrayList<>(items.size());
        for (Held<T> item : items) {
            if (heldMessages.begin(item) && isReadable(item)) {
                ready.add(item.delivery);
            }
        }
        return ready.isEmpty() ? NOTHING : handler.handle(List.copyOf(ready));
    }

    /** A message that cannot be decoded fails as if the handler had failed. */
    private CompletionStage<?> handle(Held<T> item) throws Exception {
        if (!heldMessages.begin(item)) {
            return NOTHING;
        }
        var _ = item.delivery.payload();
        return handler.handle(List.of(item.delivery));
    }

    private boolean isReadable(Held<T> item) {
        try {
            var _ = item.delivery.payload();
            return true;
        } catch (SynapClientException e) {
            leases.unreadable(item, e);
            return false;
        }
    }
}
