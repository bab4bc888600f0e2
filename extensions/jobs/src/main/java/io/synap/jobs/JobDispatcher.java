package io.synap.jobs;

import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.Nack;
import io.synap.client.queue.QueueStats;
import io.synap.client.queue.Queues;
import io.synap.client.queue.ReceiveOptions;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes the queues of webhook and built-in jobs, and runs each job on a virtual thread. A job stays in its queue
 * until the heap budget has capacity for it. One job type may use no more of the budget than it leaves free, so a
 * hanging webhook receiver cannot starve the other types. Thread-safe.
 */
final class JobDispatcher {
    private static final Logger LOG = LoggerFactory.getLogger(JobDispatcher.class);
    private static final Duration LEASE = Duration.ofSeconds(30);
    private static final long RENEWAL_NANOS = LEASE.toNanos() / 4;

    /** The estimated heap overhead of an attempt's thread and connection. */
    private static final long ATTEMPT_BYTES = 24 << 10;

    private record Attempt(String type, Delivery<byte[]> delivery) {}

    private final JobRunHistory runs;
    private final JobExecutor jobExecutor;
    private final Queues<byte[]> queues;

    /** The heap budget for running jobs: an eighth of the extensions' heap limit. */
    private final long heapBytesMax;

    private final AtomicLong heapBytes;
    private final QueuePollBackoff pollBackoff =
            new QueuePollBackoff(() -> Math.floorDiv(System.nanoTime(), 1_000_000));
    private final PollingLoop loop = new PollingLoop("dispatcher", this::dispatch);

    // Guarded by this.
    /** The job types in round-robin order. */
    private final LinkedHashMap<String, JobType> types = new LinkedHashMap<>();

    private final Map<Thread, Attempt> attempts = new LinkedHashMap<>();
    private long renewedNanos = System.nanoTime();
    private boolean started;

    JobDispatcher(LogProjectStore store, JobRunHistory runs, JobExecutor jobExecutor) {
        this.runs = runs;
        this.jobExecutor = jobExecutor;
        queues = store.client().queues(Codec.bytes());
        heapBytesMax = store.settings().heapBytesMax() / 8;
        heapBytes = store.counters().jobHeapBytes;
    }

    synchronized void start() {
        started = true;
        loop.start();
    }

    /** Stops dispatching. Running attempts are interrupted, and their messages are released for redelivery. */
    synchronized void stop() {
        started = false;
        loop.stop();
        setTypes(List.of());
    }

    /**
     * Replaces the dispatched types with those in the list that run in the server, and interrupts the attempts of
     * removed types.
     */
    synchronized void setTypes(List<JobType> jobTypes) {
        Map<String, JobType> serverTypes = jobTypes.stream()
                .filter(type -> started && type.runsInServer())
                .collect(Collectors.toMap(JobType::id, type -> type));
        if (serverTypes.equals(types)) {
            return;
        }
        types.clear();
        types.putAll(serverTypes);
        Map.copyOf(attempts).forEach((thread, attempt) -> {
            if (!types.containsKey(attempt.type())) {
                attempts.remove(thread);
                thread.interrupt();
                release(attempt.delivery());
            }
        });
        loop.wake();
    }

    /** Aborts the attempt of a message that was removed from its queue, if one is running. */
    synchronized void interrupt(JobType type, long messageId) {
        Map.copyOf(attempts).forEach((thread, attempt) -> {
            if (attempt.type().equals(type.id()) && attempt.delivery().messageId() == messageId) {
                attempts.remove(thread);
                thread.interrupt();
            }
        });
    }

    /** Signals that the type's queue may have a ready job. */
    void wake(String type) {
        var _ = pollBackoff.markDue(type);
        loop.wake();
    }

    /** Starts jobs with one receive for each type, to share its fsync. Returns the milliseconds until the next poll. */
    private long dispatch() {
        List<JobType> jobTypes = renewLeasesAndListTypes();
        for (JobType type : jobTypes) {
            if (pollBackoff.isDue(type.id())) {
                // Schedule the next poll with backoff. Starting a job calls wake, which makes the type due again at
                // once.
                pollBackoff.recordPoll(type.id(), /* hasChanged= */ false, /* isEmpty= */ false);
                runs.stats(type)
                        .map(queue -> queue.ready() == 0 ? 0 : capacity(type, queue))
                        .filter(count -> count > 0)
                        .ifPresent(count -> queues.blocking()
                                .receive(
                                        type.queue(),
                                        ReceiveOptions.none().max(count).lease(LEASE))
                                .forEach(delivery -> startAttempt(new Attempt(type.id(), delivery))));
            }
        }
        return pollBackoff.shortestPauseMillis(
                jobTypes.stream().map(JobType::id).collect(Collectors.toSet()));
    }

    /** Renews the leases if that is due, and returns the types. */
    private synchronized List<JobType> renewLeasesAndListTypes() {
        if (System.nanoTime() - renewedNanos > RENEWAL_NANOS) {
            renewedNanos = System.nanoTime();
            attempts.values().forEach(each -> logOnFailure(queues.extend(each.delivery(), LEASE)));
        }
        return List.copyOf(types.values());
    }

    /** The payload counts twice, because the HTTP client copies it. */
    private static long estimateHeapBytes(long payloadBytes) {
        return ATTEMPT_BYTES + 2 * payloadBytes;
    }

    /**
     * The number of further jobs of this type that may start. Their sizes are unknown until they are received, so the
     * queue's mean message size is used. One job may always run, however large it is.
     */
    private synchronized int capacity(JobType type, QueueStats queue) {
        LongSummaryStatistics runningBytes = attempts.values().stream()
                .filter(each -> each.type().equals(type.id()))
                .mapToLong(each -> estimateHeapBytes(each.delivery().payload().length))
                .summaryStatistics();
        long nextJobBytes = estimateHeapBytes(queue.bytes() / queue.depth());
        // Each job adds to what the type uses, and takes as much from what it leaves free.
        long fitting = (heapBytesMax - heapBytes.get() - runningBytes.getSum()) / (2 * nextJobBytes);
        long count = Math.min(fitting, type.concurrency() - runningBytes.getCount());
        return (int) Math.max(count, attempts.isEmpty() ? 1 : 0);
    }

    private synchronized void startAttempt(Attempt attempt) {
        JobType type = types.get(attempt.type());
        if (type == null) {
            release(attempt.delivery());
            return;
        }
        // Move the type to the end of the round-robin order.
        types.putLast(type.id(), type);
        long bytes = estimateHeapBytes(attempt.delivery().payload().length);
        heapBytes.addAndGet(bytes);
        attempts.put(
                Thread.ofVirtual().name("synap-jobs-attempt").start(() -> {
                    try {
                        run(attempt);
                    } finally {
                        var _ = unregisterAttempt();
                        heapBytes.addAndGet(-bytes);
                        wake(attempt.type());
                    }
                }),
                attempt);
        wake(type.id());
    }

    private void run(Attempt attempt) {
        Delivery<byte[]> delivery = attempt.delivery();
        try {
            jobExecutor.handle(attempt.type(), delivery);
            logOnFailure(queues.ack(delivery));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException e) {
            // The queue records the error message for the job history. Only unexpected exceptions are logged with a
            // stack trace.
            if (!(e instanceof IOException || e instanceof SynapException || e instanceof SynapClientException)) {
                LOG.warn("a job has failed", e);
            }
            if (unregisterAttempt()) {
                logOnFailure(
                        e instanceof SynapException refused && refused.code() == ErrorCode.JOB_REFUSED
                                ? queues.reject(delivery, e.toString())
                                : queues.nack(delivery, Nack.withBackoff().because(e.toString())));
            }
        }
    }

    /** Removes the current thread's attempt. Returns false if it was already removed. */
    private synchronized boolean unregisterAttempt() {
        return attempts.remove(Thread.currentThread()) != null;
    }

    private void release(Delivery<byte[]> delivery) {
        logOnFailure(queues.nack(delivery, Nack.released()));
    }

    /** If the command fails, the lease expires and the queue delivers the job again. */
    private static void logOnFailure(CompletionStage<?> command) {
        var _ = command.whenComplete((_, failure) -> {
            if (failure != null) {
                LOG.debug("the lease of a job is lost: {}", failure.toString());
            }
        });
    }
}
