package io.synap.spring;

import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.job.Job;
import io.synap.client.job.JobFailedException;
import io.synap.client.job.JobRun;
import io.synap.client.job.JobTimeoutException;
import io.synap.client.job.Jobs;
import io.synap.client.job.RunOptions;
import io.synap.client.transaction.Transaction;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ParameterizedTypeReference;

/**
 * Starts, awaits and cancels jobs. Thread-safe; its methods block, except those that add a step to a
 * transaction. Payloads and results are JSON, by the application's mapper bean, as in a {@link JobListener}.
 * {@link #of} returns the whole API, which also has asynchronous methods.
 */
public final class SynapJobs {
    private final SynapClient client;
    private final SynapCodecs codecs;

    SynapJobs(SynapClient client, SynapCodecs codecs) {
        this.client = client;
        this.codecs = codecs;
    }

    /** Starts a job, and returns its id. */
    public String run(String type, Object payload) {
        return run(type, payload, RunOptions.none());
    }

    /** Starts a job with options, such as a key, a time or a fairness key, and returns its id. */
    public String run(String type, Object payload, RunOptions options) {
        return client.jobs(codecOf(payload))
                .blocking()
                .run(type, payload, options)
                .id();
    }

    /** Starts a job, and waits for it as {@link #waitFor} does. */
    public <R> JobRun<R> runAndWait(String type, Object payload, Class<R> resultType, Duration timeout) {
        return runAndWait(type, payload, RunOptions.none(), resultType, timeout);
    }

    public <R> JobRun<R> runAndWait(
            String type, Object payload, RunOptions options, Class<R> resultType, Duration timeout) {
        return client.jobs(codecOf(payload), codecs.<R>json(resultType))
                .blocking()
                .runAndWait(type, payload, options, timeout);
    }

    /**
     * Waits until a job has completed, and returns its run with the result.
     *
     * @throws JobFailedException if the job has ended in another way
     * @throws JobTimeoutException if it has not ended in time
     */
    public <R> JobRun<R> waitFor(String id, Class<R> resultType, Duration timeout) {
        return client.jobs(Codec.text(), codecs.<R>json(resultType)).blocking().waitFor(id, timeout);
    }

    /** Cancels a job that waits or runs, and returns its run. A job that has ended stays as it is. */
    public JobRun<?> cancel(String id) {
        return client.jobs().blocking().cancel(id);
    }

    /** Returns the current state of a job, with the reason why it waits or with its result. */
    public <R> JobRun<R> getRun(String id, Class<R> resultType) {
        return client.jobs(Codec.text(), codecs.<R>json(resultType)).blocking().getRun(id);
    }

    /** Adds the start of a job to a transaction of the client. The stage completes with its commit. */
    public CompletionStage<String> runIn(Transaction transaction, String type, Object payload, RunOptions options) {
        return transaction.jobs(codecOf(payload)).run(type, payload, options).thenApply(JobRun::id);
    }

    /**
     * In a {@link JobListener}: adds the completion of its job to a transaction. After the commit, the return value of the
     * listener is ignored.
     *
     * @param result null for none
     */
    public void completeIn(Transaction transaction, Job<?> job, @Nullable Object result) {
        if (result == null) {
            transaction.jobs().complete(job);
        } else {
            transaction.jobs(Codec.text(), codecOf(result)).complete(job, result);
        }
    }

    /** Returns the client's job API for these types. */
    public <P, R> Jobs<P, R> of(Class<P> payloadType, Class<R> resultType) {
        return client.jobs(codecs.json(payloadType), codecs.json(resultType));
    }

    /** Returns the client's job API for generic types, such as {@code List<Order>}. */
    public <P, R> Jobs<P, R> of(ParameterizedTypeReference<P> payloadType, ParameterizedTypeReference<R> resultType) {
        return client.jobs(codecs.json(payloadType.getType()), codecs.json(resultType.getType()));
    }

    private Codec<Object> codecOf(Object payload) {
        return codecs.json(payload.getClass());
    }
}
