package io.synap.client.room;

import io.synap.client.callback.HandlerErrorText;
import io.synap.client.callback.OwnThreads;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
import io.synap.client.transport.HandlerTransactions;
import io.synap.client.transport.TransactionOutcome;
import io.synap.client.transport.TransactionParticipant;
import io.synap.client.work.Batches;
import io.synap.client.work.Handler;
import io.synap.client.work.PermanentFailureException;
import io.synap.client.work.Settling;
import io.synap.client.work.TransactionWait;
import io.synap.client.work.WorkerListener;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** Acks and nacks the events of a shared group's worker. Thread-safe. */
final class SharedGroupAcknowledger<T> implements Settling<GroupDelivery<T>>, TransactionParticipant {
    private static final int BATCH_MAX = 500;
    private static final int IN_FLIGHT_MAX = 2;

    /** An event to nack. */
    private record Failed<T>(GroupDelivery<T> delivery, Throwable reason) {}

    private final SharedGroup<T> group;
    private final Duration lease;
    private final WorkerListener listener;
    private final Batches<GroupDelivery<T>> acks;
    private final Batches<Failed<T>> failures;
    private final Batches<GroupDelivery<T>> releases;
    private final Batches<GroupDelivery<T>> extensions;
    /** By the receipt of each event in a handler: whether a transaction has settled it. */
    private final Map<String, Boolean> running = new ConcurrentHashMap<>();
    /** By receipt, for those events in a handler that have transactions. */
    private final Map<String, HandlerTransactions> transactions = new ConcurrentHashMap<>();

    SharedGroupAcknowledger(SharedGroup<T> group, Duration lease, WorkerListener listener) {
        this.group = group;
        this.lease = lease;
        this.listener = listener;
        this.acks = new Batches<>(BATCH_MAX, IN_FLIGHT_MAX, OwnThreads.BACKGROUND, this::ack);
        this.failures = new Batches<>(1, IN_FLIGHT_MAX, OwnThreads.BACKGROUND, this::nack);
        this.releases = new Batches<>(BATCH_MAX, IN_FLIGHT_MAX, OwnThreads.BACKGROUND, this::releaseUnused);
        this.extensions = new Batches<>(BATCH_MAX, IN_FLIGHT_MAX, OwnThreads.BACKGROUND, this::extend);
    }

    /** Returns a handler whose transactions can settle its events. */
    Handler<GroupDelivery<T>> tracking(Handler<GroupDelivery<T>> handler) {
        return items -> {
            items.forEach(each -> running.put(each.receipt(), false));
            return TransactionWait.after(handler.handle(items), items, each -> transactions.get(each.receipt()));
        };
    }

    @Override
    public void stepAdded(Step step, TransactionOutcome outcome) {
        for (String receipt : settledReceipts(step)) {
            // This is atomic with the removal from `running`, so no entry outlasts its handler.
            running.computeIfPresent(receipt, (key, isSettled) -> {
                transactions
                        .computeIfAbsent(key, absent -> new HandlerTransactions())
                        .add(outcome);
                return isSettled;
            });
        }
    }

    @Override
    public void committed(List<Step> steps) {
        steps.forEach(step -> settledReceipts(step).forEach(receipt -> running.replace(receipt, true)));
    }

    private List<String> settledReceipts(Step step) {
        List<String> receipts = step.settledReceipts("stream");
        return receipts.isEmpty() || group.isNamedBy(step.arguments()) ? receipts : List.of();
    }

    /** Forgets events whose handler has ended, and returns those that no transaction has settled. */
    private List<GroupDelivery<T>> unsettled(List<GroupDelivery<T>> items) {
        List<GroupDelivery<T>> unsettled = items.stream()
                .filter(each -> !Boolean.TRUE.equals(running.remove(each.receipt())))
                .toList();
        items.forEach(each -> transactions.remove(each.receipt()));
        return unsettled;
    }

    @Override
    public void succeeded(List<GroupDelivery<T>> items) {
        acks.addAll(unsettled(items));
    }

    @Override
    public void failed(List<GroupDelivery<T>> items, Throwable reason) {
        failures.addAll(unsettled(items).stream()
                .map(each -> new Failed<>(each, reason))
                .toList());
    }

    @Override
    public void unused(List<GroupDelivery<T>> items) {
        releases.addAll(unsettled(items));
    }

    @Override
    public void keep(List<GroupDelivery<T>> items) {
        extensions.addAll(items);
    }

    @Override
    public CompletionStage<Void> settled() {
        return acks.idle().thenCompose(done -> failures.idle()).thenCompose(done -> releases.idle());
    }

    private CompletionStage<?> ack(List<GroupDelivery<T>> items) {
        return reportFailures(items, group.ackAll(SharedGroup.receipts(items)));
    }

    private CompletionStage<?> nack(List<Failed<T>> batch) {
        Failed<T> failed = batch.get(0);
        List<GroupDelivery<T>> items = List.of(failed.delivery());
        String error = HandlerErrorText.of(failed.reason());
        List<String> receipts = SharedGroup.receipts(items);
        return reportFailures(
                items,
                failed.reason() instanceof PermanentFailureException
                        ? group.rejectAll(receipts, error)
                        : group.nackAll(receipts, EventNack.withBackoff().because(error)));
    }

    private CompletionStage<?> releaseUnused(List<GroupDelivery<T>> items) {
        return reportFailures(items, group.releaseAll(SharedGroup.receipts(items)));
    }

    /**
     * Extends leases. A refusal needs no report: the event was settled meanwhile, or settling it will be refused too.
     */
    private CompletionStage<?> extend(List<GroupDelivery<T>> items) {
        return group.extendAll(SharedGroup.receipts(items), lease);
    }

    private CompletionStage<?> reportFailures(List<GroupDelivery<T>> items, CompletionStage<List<Settled>> response) {
        return response.whenComplete((results, failure) -> {
            if (failure != null) {
                Throwable reason = Caller.cause(failure);
                items.forEach(each -> listener.notSettled(each, reason));
                return;
            }
            for (int i = 0; i < results.size(); i++) {
                Settled result = results.get(i);
                if (!result.isDone()) {
                    listener.notSettled(
                            items.get(i),
                            SynapClientException.ofServer(
                                    result.refusal().orElse(""), result.error().orElse("")));
                }
            }
        });
    }
}
