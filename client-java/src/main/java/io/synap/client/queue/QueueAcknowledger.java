package io.synap.client.queue;

import io.synap.client.callback.Guard;
import io.synap.client.callback.HandlerErrorText;
import io.synap.client.callback.OwnThreads;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.transport.TransactionOutcome;
import io.synap.client.transport.TransactionParticipant;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Utf8Text;
import io.synap.client.wire.Value;
import io.synap.client.work.Batches;
import io.synap.client.work.PermanentFailureException;
import io.synap.client.work.PostponeException;
import io.synap.client.work.Settling;
import io.synap.client.work.WorkerListener;
import io.synap.protocol.error.ErrorCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * Settles a queue worker's messages, that is, acks, nacks or rejects (dead-letters) them, and extends their leases.
 * Thread-safe. A receipt is the token that identifies one delivery of a message. A release is a nack that does not
 * count as a failed delivery.
 *
 * <p>A {@link Held} is an in-flight message, and {@link InHand} tracks all of them. A message is "finished" once it was
 * removed there or replaced by a redelivery, and is then skipped.
 */
final class QueueAcknowledger<T> implements Settling<Held<T>>, TransactionParticipant {
    private static final int NANOS_PER_MILLI = 1_000_000;
    private static final Command ACK = Command.inSession("queue.ack");
    private static final Command NACK = Command.inSession("queue.nack");
    private static final Command REJECT = Command.inSession("queue.reject");
    private static final Command EXTEND = Command.inSession("queue.extend");

    /** The maximum number of messages in one call. */
    private static final int BATCH_MESSAGES_MAX = 1000;

    /** The maximum number of concurrent ack requests. */
    private static final int ACK_CALLS_MAX = 4;

    /** The maximum number of concurrent acks that are one request each, such as the results of jobs. */
    private static final int SINGLE_ACK_CALLS_MAX = 256;

    /** The maximum number of concurrent nack and reject requests. */
    private static final int FAILURE_CALLS_MAX = 64;

    /**
     * A worker's failure policy.
     *
     * @param retry how a failed message is nacked
     * @param permanentFailure which failures reject the message at once
     */
    record Policy(long leaseMillis, Nack retry, Predicate<Throwable> permanentFailure, WorkerListener listener) {}

    /** An ack in progress. */
    private record Ack<T>(Held<T> item, String receipt) {}

    /**
     * A pending nack, release or reject.
     *
     * @param more the request arguments besides the queue and the receipts
     */
    private record NackOrReject<T>(List<Held<T>> items, Command command, Arguments more) {}

    private final QueueWorkerDependencies workerDependencies;
    private final String queue;
    private final InHand<T> inFlightTracker;
    private final Policy policy;
    private final Batches<Ack<T>> acks;
    private final Batches<Ack<T>> singleAcks;
    private final Batches<NackOrReject<T>> nacksAndRejects;

    QueueAcknowledger(
            QueueWorkerDependencies workerDependencies, String queue, InHand<T> inFlightTracker, Policy policy) {
        this.workerDependencies = workerDependencies;
        this.queue = queue;
        this.inFlightTracker = inFlightTracker;
        this.policy = policy;
        this.acks = new Batches<>(BATCH_MESSAGES_MAX, ACK_CALLS_MAX, OwnThreads.BACKGROUND, this::sendAcks);
        this.singleAcks =
                new Batches<>(1, SINGLE_ACK_CALLS_MAX, OwnThreads.BACKGROUND, one -> sendSingleAck(one.get(0)));
        this.nacksAndRejects =
                new Batches<>(1, FAILURE_CALLS_MAX, OwnThreads.BACKGROUND, failed -> sendNackOrReject(failed.get(0)));
    }

    /** The end of a lease that starts now, by {@link System#nanoTime}. */
    long nextLeaseDeadlineNanos() {
        return System.nanoTime() + policy.leaseMillis * NANOS_PER_MILLI;
    }

    /** Queues acks for messages whose handler has succeeded. */
    @Override
    public void succeeded(List<Held<T>> items) {
        if (items.size() == 1) {
            Held<T> item = items.get(0);
            if (!inFlightTracker.isFinished(item)) {
                enqueue(new Ack<>(item, inFlightTracker.markProcessed(item)));
            }
            return;
        }
        List<Ack<T>> done = new ArrayList<>(items.size());
        for (Held<T> item : items) {
            if (!inFlightTracker.isFinished(item)) {
                done.add(new Ack<>(item, inFlightTracker.markProcessed(item)));
            }
        }
        acks.addAll(done);
    }

    @Override
    public void stepAdded(Step step, TransactionOutcome outcome) {
        settledReceipts(step).forEach(receipt -> inFlightTracker.addTransaction(receipt, outcome));
    }

    /** Forgets the messages that a transaction has settled, so that they are neither extended nor settled again. */
    @Override
    public void committed(List<Step> steps) {
        for (Step step : steps) {
            for (String receipt : settledReceipts(step)) {
                inFlightTracker.findRunning(receipt).ifPresent(this::forget);
            }
        }
    }

    private List<String> settledReceipts(Step step) {
        if (completesJobOfQueue(step)) {
            return step.arguments().get("receipt").textIfAny().stream().toList();
        }
        List<String> receipts = step.settledReceipts("queue");
        return receipts.isEmpty() || step.arguments().get("queue").textIfAny().equals(Optional.of(queue))
                ? receipts
                : List.of();
    }

    private boolean completesJobOfQueue(Step step) {
        return step.command().equals("jobs.report")
                && step.arguments().get("complete").equals(new Value.Flag(true))
                && step.arguments()
                        .get("type")
                        .textIfAny()
                        .map(JobQueueNames::queueOf)
                        .equals(Optional.of(queue));
    }

    private void forget(Held<T> item) {
        if (!inFlightTracker.receipt(item).equals(item.delivery.receipt())) {
            // The transaction has nacked it, and its next delivery has arrived first. That one needs its own handler.
            unused(List.of(item));
        }
        inFlightTracker.remove(item);
    }

    private void enqueue(Ack<T> ack) {
        (ack.item.acknowledgement == null ? acks : singleAcks).add(ack);
    }

    private CompletionStage<?> sendSingleAck(Ack<T> ack) {
        return Objects.requireNonNull(ack.item.acknowledgement)
                .send(ack.receipt)
                .whenComplete((done, failure) -> {
                    if (failure == null) {
                        inFlightTracker.remove(ack.item);
                        return;
                    }
                    Throwable reason = Caller.cause(failure);
                    if (reason instanceof PermanentFailureException) {
                        rejectAndReport(ack.item, reason);
                    } else if (reason instanceof PostponeException) {
                        failed(List.of(ack.item), reason);
                    } else {
                        onAckRefused(ack, reason, !isClientClosed(reason));
                    }
                });
    }

    private static boolean isClientClosed(Throwable failure) {
        return failure instanceof SynapClientException clientError && clientError.is(ClientFault.CLIENT_CLOSED);
    }

    private CompletionStage<?> sendAcks(List<Ack<T>> batch) {
        List<String> receipts = new ArrayList<>(batch.size());
        batch.forEach(each -> receipts.add(each.receipt));
        return call(ACK, Arguments.none(), receipts).handle((settlement, failure) -> {
            if (failure != null) {
                batch.forEach(each -> onAckRefused(each, failure, !isClientClosed(failure)));
            } else if (settlement.isComplete()) {
                inFlightTracker.removeAll(items(batch));
            } else {
                onPartialAck(batch, settlement);
            }
            return settlement;
        });
    }

    private List<Held<T>> items(List<Ack<T>> batch) {
        List<Held<T>> items = new ArrayList<>(batch.size());
        batch.forEach(each -> items.add(each.item));
        return items;
    }

    private void onPartialAck(List<Ack<T>> batch, Settlement settlement) {
        Map<String, SynapClientException> reasons = new HashMap<>();
        settlement.refused().forEach(each -> reasons.put(each.receipt(), each.reason()));
        for (Ack<T> each : batch) {
            SynapClientException reason = reasons.get(each.receipt);
            if (reason == null) {
                inFlightTracker.remove(each.item);
            } else {
                onAckRefused(each, reason, /* mayRetry= */ true);
            }
        }
    }

    /**
     * Handles an ack that failed because the message was or will be redelivered. Retries with the later receipt, if
     * there is one.
     */
    private void onAckRefused(Ack<T> ack, Throwable reason, boolean mayRetry) {
        Optional<String> laterReceipt = inFlightTracker.onAckRefused(ack.item, ack.receipt);
        if (laterReceipt.isPresent() && mayRetry) {
            enqueue(new Ack<>(ack.item, laterReceipt.get()));
        } else {
            policy.listener.notSettled(ack.item.delivery, reason);
        }
    }

    /** Acknowledges a message that was delivered again after it had been processed. */
    void acknowledge(Held<T> item) {
        enqueue(new Ack<>(item, item.delivery.receipt()));
    }

    @Override
    public boolean isFailure(Throwable reason) {
        return !(reason instanceof PostponeException);
    }

    /**
     * Nacks or rejects messages whose handler has thrown. A {@link BatchFailureException} names the failed ones, and
     * the rest are acked.
     */
    @Override
    public void failed(List<Held<T>> items, Throwable reason) {
        if (reason instanceof PostponeException postponement) {
            release(items, Nack.postponed(postponement.delay()));
            return;
        }
        if (reason instanceof BatchFailureException batchFailure) {
            Set<Long> ids = new HashSet<>();
            batchFailure.failed().forEach(each -> ids.add(each.messageId()));
            List<Held<T>> failed = new ArrayList<>();
            List<Held<T>> succeeded = new ArrayList<>();
            items.forEach(each -> (ids.contains(each.delivery.messageId()) ? failed : succeeded).add(each));
            // If the exception names a message outside this batch, the whole batch fails instead.
            if (failed.size() == ids.size()) {
                succeeded(succeeded);
                nackOrRejectAll(failed, reason);
                return;
            }
        }
        nackOrRejectAll(items, reason);
    }

    private void nackOrRejectAll(List<Held<T>> items, Throwable reason) {
        List<Held<T>> inFlight =
                items.stream().filter(each -> !inFlightTracker.isFinished(each)).toList();
        if (inFlight.isEmpty()) {
            return;
        }
        String truncatedError = HandlerErrorText.of(reason);
        boolean isPermanent = reason instanceof PermanentFailureException
                || (reason instanceof SynapClientException clientError && clientError.is(ClientFault.CODEC_FAILED))
                || isPermanentFailure(reason);
        Arguments extraArguments = Arguments.none();
        if (isPermanent) {
            nacksAndRejects.add(new NackOrReject<>(
                    inFlight, REJECT, extraArguments.text("error", Utf8Text.wellFormed(truncatedError))));
            return;
        }
        List<Held<T>> alreadyCounted = new ArrayList<>();
        List<Held<T>> uncounted = new ArrayList<>();
        inFlight.forEach(each -> (inFlightTracker.isFailureCounted(each) ? alreadyCounted : uncounted).add(each));
        // The server has already counted a failure for these messages, and redelivered them while the handler ran. They
        // are released, because a nack would count a second failure.
        unused(alreadyCounted);
        if (!uncounted.isEmpty()) {
            nacksAndRejects.add(new NackOrReject<>(
                    uncounted, NACK, policy.retry.because(truncatedError).writeTo(extraArguments)));
        }
    }

    /** Asks the application's predicate. If it throws an exception, the message is nacked. */
    private boolean isPermanentFailure(Throwable reason) {
        try {
            return policy.permanentFailure.test(reason);
        } catch (Throwable e) {
            Guard.log("a worker's rejectIf threw an exception", e);
            return false;
        }
    }

    /** Rejects a message for a failure outside its handler: its payload is undecodable, or its result is refused. */
    void rejectAndReport(Held<T> item, Throwable reason) {
        policy.listener.handlerFailed(List.of(item.delivery), reason);
        nackOrRejectAll(List.of(item), reason);
        inFlightTracker.remove(item);
    }

    private CompletionStage<?> sendNackOrReject(NackOrReject<T> failure) {
        List<String> receipts = new ArrayList<>(failure.items.size());
        failure.items.forEach(each -> receipts.add(inFlightTracker.receipt(each)));
        // This must happen first: the server may deliver the messages again at once, and then they must count as
        // new.
        inFlightTracker.removeAll(failure.items);
        return call(failure.command, failure.more, receipts).whenComplete((settlement, refusal) -> {
            if (refusal != null) {
                failure.items.forEach(each -> policy.listener.notSettled(each.delivery, Caller.cause(refusal)));
            }
        });
    }

    /** Releases messages that no handler has processed. */
    @Override
    public void unused(List<Held<T>> items) {
        release(items, Nack.released());
    }

    private void release(List<Held<T>> items, Nack nack) {
        List<Held<T>> inFlight =
                items.stream().filter(each -> !inFlightTracker.isFinished(each)).toList();
        for (List<Held<T>> batch : splitIntoBatches(inFlight)) {
            nacksAndRejects.add(new NackOrReject<>(batch, NACK, nack.writeTo(Arguments.none())));
        }
    }

    /**
     * Extends the leases of these running messages and of all waiting ones, if less than two thirds of the lease
     * remain.
     */
    @Override
    public void keep(List<Held<T>> items) {
        long renewBeforeNanos = System.nanoTime() + policy.leaseMillis * NANOS_PER_MILLI / 3 * 2;
        var unused = extend(inFlightTracker.leasesExpiringBefore(renewBeforeNanos, items));
    }

    /** Checks after a reconnect which leases are still valid. */
    void verifyLeases() {
        List<Held<T>> items = inFlightTracker.unverifiedLeases();
        if (items.isEmpty()) {
            inFlightTracker.markLeasesVerified();
            return;
        }
        // Processing continues whatever the responses are: at worst an ack is refused.
        var unused = extend(items).whenComplete((nothing, never) -> inFlightTracker.markLeasesVerified());
    }

    /** Extends leases. Completes when all responses have arrived; never fails. */
    private CompletionStage<Void> extend(List<Held<T>> items) {
        List<CompletableFuture<?>> responses = new ArrayList<>();
        for (List<Held<T>> batch : splitIntoBatches(items)) {
            responses.add(extendBatch(batch).toCompletableFuture());
        }
        return CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new));
    }

    private CompletionStage<?> extendBatch(List<Held<T>> items) {
        Map<String, Held<T>> byReceipt = new HashMap<>();
        items.forEach(each -> byReceipt.put(inFlightTracker.receipt(each), each));
        long leaseDeadlineNanos = nextLeaseDeadlineNanos();
        Arguments lease = Arguments.none().integer("lease_ms", policy.leaseMillis);
        return call(EXTEND, lease, List.copyOf(byReceipt.keySet())).handle((settlement, failure) -> {
            if (failure == null) {
                onLeasesExtended(byReceipt, settlement, leaseDeadlineNanos);
            }
            return settlement;
        });
    }

    private void onLeasesExtended(Map<String, Held<T>> byReceipt, Settlement settlement, long leaseDeadlineNanos) {
        for (Settlement.Refusal refusal : settlement.refused()) {
            Held<T> item = byReceipt.remove(refusal.receipt());
            if (item == null) {
                continue;
            }
            if (inFlightTracker.markLeaseLost(item, refusal.receipt())) {
                policy.listener.notSettled(item.delivery, refusal.reason());
            } else if (refusal.reason().is(ErrorCode.MESSAGE_NOT_FOUND) && inFlightTracker.isFinished(item)) {
                // A prefetched message that was cancelled gets no handler, and keeps its place until it is settled.
                nacksAndRejects.add(
                        new NackOrReject<>(List.of(item), NACK, Nack.released().writeTo(Arguments.none())));
            }
        }
        byReceipt.forEach((receipt, item) -> inFlightTracker.onLeaseExtended(item, receipt, leaseDeadlineNanos));
    }

    /** Completes when all queued acks, nacks and rejects have been answered. */
    @Override
    public CompletionStage<Void> settled() {
        return acks.idle().thenCompose(done -> singleAcks.idle()).thenCompose(done -> nacksAndRejects.idle());
    }

    private CompletionStage<Settlement> call(Command command, Arguments extraArguments, List<String> receipts) {
        Arguments arguments =
                Arguments.none().text("queue", queue).and(extraArguments).texts("receipts", receipts);
        return workerDependencies.caller().call(command, arguments, QueueResponseDecoder.SETTLEMENT);
    }

    private List<List<Held<T>>> splitIntoBatches(List<Held<T>> items) {
        List<List<Held<T>>> parts = new ArrayList<>();
        for (int from = 0; from < items.size(); from += BATCH_MESSAGES_MAX) {
            parts.add(items.subList(from, Math.min(items.size(), from + BATCH_MESSAGES_MAX)));
        }
        return parts;
    }
}
