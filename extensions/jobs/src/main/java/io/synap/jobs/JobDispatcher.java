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
 * Receives the jobs that the server executes, and runs each on a virtual thread. A job stays in its queue until the heap budget has
 * capacity for it. A type uses at most as much as remains free, so a receiver that hangs leaves heap for other types. Thread-safe.
 */
final class JobDispatcher {
    private static final Logger LOG = LoggerFactory.getLogger(JobDispatcher.class);
    private static final Duration LEASE = Duration.ofSeconds(30);
    private static final long RENEWAL_NANOS = LEASE.toNanos() / 4;

    /** The thread and the connection of an attempt. */
    private static final long ATTEMPT_BYTES = 24 << 10;

    private record Attempt(String type, Delivery<byte[]> delivery) {}

    private final JobRunHistory runs;
    private final JobExecutor jobExecutor;
    private final Queues<byte[]> queues;
    private final long heapBytesMax;
    private final AtomicLong heapBytes;
    private final QueuePollBackoff pollBackoff =
            new QueuePollBackoff(() -> Math.floorDiv(System.nanoTime(), 1_000_000));
    private final PollingLoop loop = new PollingLoop("dispatcher", this::dispatch);

    // Guarded by this.
    /** The type whose turn is next comes first. */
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

    /** Attempts that run are broken off, and are repeated later. */
    synchronized void stop() {
        started = false;
        loop.stop();
        serve(List.of());
    }

    /** Runs the jobs of exactly those of these types that the server executes. */
    synchronized void serve(List<JobType> all) {
        Map<String, JobType> wanted = all.stream()
                .filter(type -> started && type.runsInServer())
                .collect(Collectors.toMap(JobType::id, type -> type));
        if (wanted.equals(types)) {
            return;
        }
        types.clear();
        types.putAll(wanted);
        Map.copyOf(attempts).forEach((thread, attempt) -> {
            if (!types.containsKey(attempt.type())) {
                attempts.remove(thread);
                thread.interrupt();
                release(attempt.delivery());
            }
        });
        loop.wake();
    }

    /** Tells that a type can have a further job. */
    void wake(String type) {
        var _ = pollBackoff.markDue(type);
        loop.wake();
    }

    /** Starts at most one job of each type. */
    private long dispatch() {
        List<JobType> all = renew();
        for (JobType type : all) {
            if (pollBackoff.isDue(type.id())) {
                pollBackoff.recordPoll(type.id(), false, false);
                runs.stats(type)
                        .filter(queue -> queue.ready() > 0 && hasCapacity(type, queue))
                        .ifPresent(_ -> queues.blocking()
                                .receive(
                                        type.queue(),
                                        ReceiveOptions.none().max(1).lease(LEASE))
                                .forEach(delivery -> begin(new Attempt(type.id(), delivery))));
            }
        }
        return pollBackoff.shortestPauseMillis(all.stream().map(JobType::id).collect(Collectors.toSet()));
    }

    /** Renews the leases if that is due, and returns the types. */
    private synchronized List<JobType> renew() {
        if (System.nanoTime() - renewedNanos > RENEWAL_NANOS) {
            renewedNanos = System.nanoTime();
            attempts.values().forEach(each -> send(queues.extend(each.delivery(), LEASE)));
        }
        return List.copyOf(types.values());
    }

    /** The HTTP client copies the payload. */
    private static long bytesOf(long payloadBytes) {
        return ATTEMPT_BYTES + 2 * payloadBytes;
    }

    /** The size of a job is known only after its receipt, so the mean of the queue decides. */
    private synchronized boolean hasCapacity(JobType type, QueueStats queue) {
        LongSummaryStatistics own = attempts.values().stream()
                .filter(each -> each.type().equals(type.id()))
                .mapToLong(each -> bytesOf(each.delivery().payload().length))
                .summaryStatistics();
        long next = bytesOf(queue.bytes() / queue.depth());
        return attempts.isEmpty()
                || (own.getCount() < type.concurrency()
                        && own.getSum() + next <= heapBytesMax - heapBytes.get() - next);
    }

    private synchronized void begin(Attempt attempt) {
        JobType type = types.get(attempt.type());
        if (type == null) {
            release(attempt.delivery());
            return;
        }
        types.putLast(type.id(), type);
        long bytes = bytesOf(attempt.delivery().payload().length);
        heapBytes.addAndGet(bytes);
        attempts.put(
                Thread.ofVirtual().name("synap-jobs-attempt").start(() -> {
                    try {
                        run(attempt);
                    } finally {
                        var _ = end();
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
            send(queues.ack(delivery));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException e) {
            // The queue has the error for the history. A defect also needs its stack trace.
            if (!(e instanceof IOException || e instanceof SynapException || e instanceof SynapClientException)) {
                LOG.warn("a job has failed", e);
            }
            if (end()) {
                send(
                        e instanceof SynapException refused && refused.code() == ErrorCode.JOB_REFUSED
                                ? queues.reject(delivery, e.toString())
                                : queues.nack(delivery, Nack.withBackoff().because(e.toString())));
            }
        }
    }

    /** Ends the attempt of this thread. False if it has ended before. */
    private synchronized boolean end() {
        return attempts.remove(Thread.currentThread()) != null;
    }

    private void release(Delivery<byte[]> delivery) {
        send(queues.nack(delivery, Nack.released()));
    }

    /** If the command fails, the lease expires and the queue delivers the job again. */
    private static void send(CompletionStage<?> command) {
        var _ = command.whenComplete((_, failure) -> {
            if (failure != null) {
                LOG.debug("the lease of a job is lost: {}", failure.toString());
            }
        });
    }
}
