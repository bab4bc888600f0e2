package io.synap.client.job;

import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Utf8Text;
import io.synap.client.wire.Value;
import io.synap.client.work.PostponeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** A job that a worker has received. Thread-safe if its payload is. */
public final class Job<P> {
    private final JobAttempt attempt;
    private final Value message;
    private final P payload;

    Job(JobAttempt attempt, Value message, P payload) {
        this.attempt = attempt;
        this.message = message;
        this.payload = payload;
    }

    /** The id is the same in every attempt, so a handler can use it as an idempotency key. */
    public String id() {
        return attempt.id;
    }

    public String type() {
        return attempt.type;
    }

    public P payload() {
        return payload;
    }

    /** The number of this attempt, starting at 1. */
    public int attempt() {
        return attempt.delivery().deliveryCount();
    }

    /** After this many failed attempts the job becomes a dead letter. */
    public int attemptsMax() {
        return attempt.delivery().maxDeliveries();
    }

    /** The priority, from 0 to 9. */
    public int priority() {
        return attempt.delivery().priority();
    }

    public Optional<String> orderingKey() {
        return attempt.delivery().orderingKey();
    }

    /** The group of the job, such as its tenant. */
    public Optional<String> fairnessKey() {
        return attempt.delivery().fairnessKey();
    }

    /** The receipt of the delivery for which the handler was called. */
    String receipt() {
        return attempt.delivery().receipt();
    }

    public Instant createdAt() {
        return JobFields.timeIfAny(message, "created_ms").orElseGet(attempt.delivery()::publishedAt);
    }

    /** The id of the schedule that started the job. */
    public Optional<String> schedule() {
        return message.get("schedule").textIfAny();
    }

    /** The tick of the schedule that started the job. */
    public Optional<Instant> tick() {
        return JobFields.timeIfAny(message, "tick_ms");
    }

    public Optional<String> correlationId() {
        return message.get("correlation_id").textIfAny();
    }

    public Optional<String> causationId() {
        return message.get("causation_id").textIfAny();
    }

    /** Whether the worker has learnt that the job is cancelled. It then ignores how the handler ends. */
    public boolean isCancelled() {
        return attempt.isCancelled();
    }

    /**
     * Has the job delivered again after a delay, without using an attempt. It takes effect when the handler returns, and
     * the handler's result is ignored. Throwing a {@link PostponeException} does the same.
     */
    public void postpone(Duration delay) {
        attempt.postpone(new PostponeException(delay));
    }

    /**
     * Stores the progress, from 0 to 100, and waits for the reply.
     *
     * @throws SynapClientException LEASE_LOST or MESSAGE_NOT_FOUND if this worker no longer holds the job
     */
    public void report(int progress) {
        Caller.await(reportAsync(progress));
    }

    /** Like {@link #report(int)}, with a note that says what the handler is doing. */
    public void report(int progress, String note) {
        Caller.await(reportAsync(progress, note));
    }

    public CompletionStage<Void> reportAsync(int progress) {
        return attempt.report(progress(progress));
    }

    public CompletionStage<Void> reportAsync(int progress, String note) {
        return attempt.report(progress(progress).text("note", Utf8Text.wellFormed(note)));
    }

    private static Arguments progress(int percent) {
        if (percent < 0 || percent > 100) {
            throw new IllegalArgumentException("progress must be from 0 to 100, not " + percent);
        }
        return Arguments.none().integer("progress", percent);
    }

    @Override
    public String toString() {
        return "Job[" + id() + " attempt " + attempt() + "]";
    }
}
