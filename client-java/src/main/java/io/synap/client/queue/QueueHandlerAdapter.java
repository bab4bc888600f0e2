package io.synap.client.queue;

import io.synap.client.error.SynapClientException;
import io.synap.client.work.Handler;
import io.synap.client.work.TransactionWait;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Passes messages to the application's handler, except those that cannot be decoded or need no processing any more.
 * Thread-safe.
 */
final class QueueHandlerAdapter<T> implements Handler<Held<T>> {
    private static final CompletionStage<?> SKIPPED = CompletableFuture.completedStage(Boolean.TRUE);

    private final Handler<Delivery<T>> handler;
    private final InHand<T> heldMessages;
    private final QueueAcknowledger<T> acknowledger;

    QueueHandlerAdapter(Handler<Delivery<T>> handler, InHand<T> heldMessages, QueueAcknowledger<T> acknowledger) {
        this.handler = handler;
        this.heldMessages = heldMessages;
        this.acknowledger = acknowledger;
    }

    @Override
    public CompletionStage<?> handle(List<Held<T>> items) throws Exception {
        try {
            return afterTransactions(callHandler(items), items);
        } catch (BatchFailureException partial) {
            // The messages that it does not name are acknowledged, so their transactions must succeed.
            Set<Long> failed =
                    partial.failed().stream().map(Delivery::messageId).collect(Collectors.toSet());
            List<Held<T>> others = items.stream()
                    .filter(each -> !failed.contains(each.delivery.messageId()))
                    .toList();
            return afterTransactions(SKIPPED, others).thenCompose(done -> CompletableFuture.failedStage(partial));
        }
    }

    private CompletionStage<?> afterTransactions(CompletionStage<?> handled, List<Held<T>> items) {
        return TransactionWait.after(handled, items, each -> each.transactions);
    }

    private CompletionStage<?> callHandler(List<Held<T>> items) throws Exception {
        if (items.size() == 1) {
            return handle(items.get(0));
        }
        List<Delivery<T>> ready = new ArrayList<>(items.size());
        for (Held<T> item : items) {
            if (heldMessages.tryStart(item) && isReadable(item)) {
                ready.add(item.delivery);
            }
        }
        return ready.isEmpty() ? SKIPPED : handler.handle(List.copyOf(ready));
    }

    /** A message that cannot be decoded fails as if the handler had failed. */
    private CompletionStage<?> handle(Held<T> item) throws Exception {
        if (!heldMessages.tryStart(item)) {
            return SKIPPED;
        }
        // Decodes the payload up front, so that a codec error is thrown before the handler runs.
        item.delivery.payload();
        return handler.handle(List.of(item.delivery));
    }

    private boolean isReadable(Held<T> item) {
        try {
            item.delivery.payload();
            return true;
        } catch (SynapClientException e) {
            acknowledger.rejectAndReport(item, e);
            return false;
        }
    }
}
