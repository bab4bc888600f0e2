package io.synap.client.job;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/**
 * The job commands that can be steps of a transaction. Each method adds a step, and its stage completes with the commit.
 * Confined to the thread that builds the transaction.
 *
 * <p>The queue of the type must be in the shard group of the transaction's other names. A type such as
 * {@code {shop}mail} is in the shard of its hash tag.
 *
 * {@snippet :
 * var transaction = client.transaction();
 * transaction.kv().set("{shop}order:7", "paid");
 * transaction.jobs().run("{shop}mail", "{\"order\":7}");
 * transaction.commitAndWait();
 * }
 *
 * @param <P> the type of payloads
 * @param <R> the type of results
 */
public final class JobSteps<P, R> {
    private final Caller stepCaller;
    private final Codec<P> payloads;
    private final Codec<R> results;

    /** @param stepCaller records its calls as the steps of a transaction */
    public JobSteps(Caller stepCaller, Codec<P> payloads, Codec<R> results) {
        this.stepCaller = stepCaller;
        this.payloads = Objects.requireNonNull(payloads, "payloads");
        this.results = Objects.requireNonNull(results, "results");
    }

    /** Starts a job. */
    public CompletionStage<JobRun<R>> run(String type, P payload) {
        return run(type, payload, RunOptions.none());
    }

    /** Starts a job. A known key starts none, and does not abort the transaction. */
    public CompletionStage<JobRun<R>> run(String type, P payload, RunOptions options) {
        return add(JobCommands.RUN, JobCommands.newRun(type, payloads, payload, options));
    }

    /** Cancels a job that waits or runs. A job that has ended stays as it is. */
    public CompletionStage<JobRun<R>> cancel(String id) {
        return add(JobCommands.CANCEL, JobCommands.id(id));
    }

    /** Like {@link #complete(Job, Object)}, without a result. */
    public CompletionStage<JobRun<R>> complete(Job<?> job) {
        return add(JobCommands.REPORT, completion(job));
    }

    /**
     * In a handler: completes its job with this result. The transaction fails if the job was cancelled or its lease is
     * lost. After the commit, the worker does not settle the job again, and ignores what the handler returns. If no such
     * transaction commits, the attempt fails.
     */
    public CompletionStage<JobRun<R>> complete(Job<?> job, R result) {
        String json = JobJson.encode(results, Objects.requireNonNull(result, "result"));
        return add(JobCommands.REPORT, completion(job).json("result", json));
    }

    private static Arguments completion(Job<?> job) {
        return JobCommands.type(job.type()).text("receipt", job.receipt()).flag("complete", true);
    }

    private CompletionStage<JobRun<R>> add(Command command, Arguments arguments) {
        return stepCaller.call(command, arguments, reply -> new JobRun<>(reply.tree(), results));
    }
}
