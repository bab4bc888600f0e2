package io.synap.client.job;

import io.synap.client.transport.Caller;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** The blocking version of {@link Jobs}: each method waits for the result. Immutable and thread-safe. */
public final class BlockingJobs<P, R> {
    private final Jobs<P, R> jobs;

    BlockingJobs(Jobs<P, R> jobs) {
        this.jobs = jobs;
    }

    public JobType declareType(String type) {
        return Caller.await(jobs.declareType(type));
    }

    public JobType declareType(String type, JobTypeSettings settings) {
        return Caller.await(jobs.declareType(type, settings));
    }

    public JobType createType(String type, JobTypeSettings settings) {
        return Caller.await(jobs.createType(type, settings));
    }

    public JobType getType(String type) {
        return Caller.await(jobs.getType(type));
    }

    public JobType updateType(String type, JobTypeSettings settings) {
        return Caller.await(jobs.updateType(type, settings));
    }

    public void deleteType(String type) {
        Caller.await(jobs.deleteType(type));
    }

    public Stream<JobType> listTypes(JobFilter filter) {
        return jobs.listTypes(filter).stream();
    }

    public JobRun<R> run(String type, P payload) {
        return Caller.await(jobs.run(type, payload));
    }

    public JobRun<R> run(String type, P payload, RunOptions options) {
        return Caller.await(jobs.run(type, payload, options));
    }

    /** Starts a job, and waits for it as {@link #waitFor} does. */
    public JobRun<R> runAndWait(String type, P payload, Duration timeout) {
        return awaitEnd(jobs.runAndWait(type, payload, timeout));
    }

    /** Starts a job, and waits for it as {@link #waitFor} does. */
    public JobRun<R> runAndWait(String type, P payload, RunOptions options, Duration timeout) {
        return awaitEnd(jobs.runAndWait(type, payload, options, timeout));
    }

    /**
     * An interrupt ends the wait, but not the job.
     *
     * @throws JobFailedException if the job has ended without completing
     * @throws JobTimeoutException if it has not ended in time
     */
    public JobRun<R> waitFor(String id, Duration timeout) {
        return awaitEnd(jobs.waitFor(id, timeout));
    }

    public JobRun<R> cancel(String id) {
        return Caller.await(jobs.cancel(id));
    }

    public JobRun<R> getRun(String id) {
        return Caller.await(jobs.getRun(id));
    }

    public JobRun<R> getRunWithPayload(String id) {
        return Caller.await(jobs.getRunWithPayload(id));
    }

    public Stream<JobRun<R>> scanRuns(String type, RunScanFilter filter) {
        return jobs.scanRuns(type, filter).stream();
    }

    public Stream<JobRun<R>> listRuns(JobFilter filter) {
        return jobs.listRuns(filter).stream();
    }

    public Schedule declareSchedule(String id, String type, String cron, ScheduleSettings settings) {
        return Caller.await(jobs.declareSchedule(id, type, cron, settings));
    }

    public Schedule createSchedule(String id, String type, String cron, ScheduleSettings settings) {
        return Caller.await(jobs.createSchedule(id, type, cron, settings));
    }

    public Schedule getSchedule(String id) {
        return Caller.await(jobs.getSchedule(id));
    }

    public Schedule updateSchedule(String id, ScheduleSettings settings) {
        return Caller.await(jobs.updateSchedule(id, settings));
    }

    public void deleteSchedule(String id) {
        Caller.await(jobs.deleteSchedule(id));
    }

    public Stream<Schedule> listSchedules(JobFilter filter) {
        return jobs.listSchedules(filter).stream();
    }

    public Schedule pauseSchedule(String id) {
        return Caller.await(jobs.pauseSchedule(id));
    }

    public Schedule resumeSchedule(String id) {
        return Caller.await(jobs.resumeSchedule(id));
    }

    public JobRun<R> runSchedule(String id) {
        return Caller.await(jobs.runSchedule(id));
    }

    public JobRun<R> runSchedule(String id, String correlationId, String causationId) {
        return Caller.await(jobs.runSchedule(id, correlationId, causationId));
    }

    public List<ScheduleTick> getTimes(String schedule, Instant after, int count) {
        return Caller.await(jobs.getTimes(schedule, after, count));
    }

    public List<ScheduleTick> getTimes(String cron, ZoneId zone, Instant after, int count) {
        return Caller.await(jobs.getTimes(cron, zone, after, count));
    }

    private JobRun<R> awaitEnd(CompletionStage<JobRun<R>> wait) {
        try {
            return Caller.await(wait);
        } catch (IllegalStateException e) {
            // Caller.await wraps every failure that is not the error of a call.
            if (e.getCause() instanceof RuntimeException failure) {
                failure.fillInStackTrace();
                throw failure;
            }
            throw e;
        } finally {
            wait.toCompletableFuture().cancel(false);
        }
    }
}
