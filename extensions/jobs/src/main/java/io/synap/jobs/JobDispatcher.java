package io.synap.jobs;

import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.Nack;
import io.synap.client.queue.Queues;
import io.synap.client.queue.ReceiveOptions;
import io.synap.client.wire.Value;
import io.synap.extension.storage.StorageCalls;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes the queues of webhook and built-in jobs, and runs each job on a virtual thread. An idle type waits in a long
 * poll. A job stays in its queue until the heap budget has capacity for it. One job type may use no more of the budget
 * than it leaves free, so a hanging webhook receiver cannot starve the other types. Thread-safe.
 */
final class JobDispatcher {
    private static final Logger LOG = LoggerFactory.getLogger(JobDispatcher.class);
    static final Duration LEASE = Duration.ofSeconds(30);
    private static final long RENEWAL_NANOS = LEASE.toNanos() / 4;
    private static final ReceiveOptions LONG_POLL =
            ReceiveOptions.none().lease(LEASE).waitUpTo(Duration.ofSeconds(20));

    /** The estimated heap overhead of an attempt's thread and connection. */
    private static final long ATTEMPT_BYTES = 24 << 10;

    private record Attempt(JobType type, Delivery<byte[]> delivery) {
        long heapBytes() {
            return estimateHeapBytes(delivery.payload().length);
        }
    }

    private final JobQueues jobQueues;
    private final JobExecutor executor;
    private final JobSettings settings;
    private final Queues<byte[]> queues;
    private final PollingLoopGroup<String> consumers = new PollingLoopGroup<>("dispatcher", this::receive);
    private final Map<Thread, Attempt> attempts = new ConcurrentHashMap<>();

    /** The types that have no capacity until an attempt ends. */
    private final Set<String> saturatedTypes = ConcurrentHashMap.newKeySet();

    /** Held from a check of the capacity until the jobs have started. Fair, so that the types take turns. */
    private final Lock admission = new ReentrantLock(/* fair= */ true);

    private volatile Map<String, JobType> types = Map.of();
    private volatile long renewedNanos = System.nanoTime();

    JobDispatcher(SynapClient client, JobQueues jobQueues, JobExecutor executor, JobSettings settings) {
        this.jobQueues = jobQueues;
        this.executor = executor;
        this.settings = settings;
        queues = client.queues(Codec.bytes());
    }

    /** Dispatches those of the types that run in the server. Interrupts other attempts, and releases their messages. */
    void setTypes(List<JobType> jobTypes) {
        types = jobTypes.stream().filter(JobType::runsInServer).collect(Collectors.toMap(JobType::id, type -> type));
        consumers.setKeys(types.keySet());
        attempts.forEach((thread, attempt) -> {
            if (!types.containsKey(attempt.type().id())) {
                // The release does not wait for the thread, because the server may be stopping.
                release(attempt.delivery());
                thread.interrupt();
            }
        });
    }

    /** Signals that the type or its queue has changed. */
    void wake(String type) {
        consumers.wake(type);
    }

    /** Aborts the webhook call of a message, if one is running. A built-in job continues. Does not block. */
    void abort(String queue, long messageId) {
        attempts.forEach((thread, attempt) -> {
            if (attempt.delivery().messageId() == messageId
                    && attempt.delivery().queue().equals(queue)
                    && attempt.type().handler().equals(JobType.WEBHOOK)) {
                thread.interrupt();
            }
        });
    }

    /** Renews the leases if that is due, and aborts the calls whose message has left its queue, such as by a purge. */
    void renewLeases() {
        if (System.nanoTime() - renewedNanos < RENEWAL_NANOS) {
            return;
        }
        renewedNanos = System.nanoTime();
        for (Attempt attempt : attempts.values()) {
            Delivery<byte[]> delivery = attempt.delivery();
            var _ = queues.extend(delivery, LEASE).exceptionally(failure -> {
                LOG.debug("the lease of a job is not renewed: {}", failure.toString());
                if (failure instanceof SynapClientException refused
                        && (refused.is(ErrorCode.MESSAGE_NOT_FOUND) || refused.is(ErrorCode.QUEUE_NOT_FOUND))) {
                    abort(delivery.queue(), delivery.messageId());
                }
                return null;
            });
        }
    }

    /** Starts the ready jobs of a type, or waits for the next one. Returns the pause until the next call. */
    private long receive(String id) {
        JobType type = types.get(id);
        // A queue that is missing or not migrated is left alone.
        Optional<Value> queue = type == null ? Optional.empty() : jobQueues.stats(type);
        if (type == null || queue.filter(JobQueues::isJobQueue).isEmpty()) {
            return Long.MAX_VALUE;
        }
        // The sizes of jobs are unknown until they are received, so the queue's mean message size is used.
        long meanBytes = queue.get().get("bytes").integer()
                / Math.max(1, queue.get().get("depth").integer());
        saturatedTypes.add(id);
        admission.lock();
        try {
            int count = capacity(type, meanBytes);
            if (count == 0) {
                return Long.MAX_VALUE;
            }
            saturatedTypes.remove(id);
            // One receive shares its fsync among the jobs.
            List<Delivery<byte[]>> ready = queue.get().get("ready").integer() == 0
                    ? List.of()
                    : receive(type, ReceiveOptions.none().lease(LEASE).max(count));
            ready.forEach(delivery -> start(id, delivery, /* isAdmitted= */ true));
            if (!ready.isEmpty()) {
                return 0;
            }
        } finally {
            admission.unlock();
        }
        receive(type, LONG_POLL).forEach(delivery -> start(id, delivery, /* isAdmitted= */ false));
        return 0;
    }

    private List<Delivery<byte[]>> receive(JobType type, ReceiveOptions options) {
        return StorageCalls.find(
                        ErrorCode.QUEUE_NOT_FOUND, () -> queues.blocking().receive(type.queue(), options))
                .orElse(List.of());
    }

    /** The payload counts twice, because the HTTP client copies it. */
    private static long estimateHeapBytes(long payloadBytes) {
        return ATTEMPT_BYTES + 2 * payloadBytes;
    }

    /** The number of further jobs of this type and size that may start. One job may always run, however large it is. */
    private int capacity(JobType type, long payloadBytes) {
        LongSummaryStatistics running = attempts.values().stream()
                .filter(each -> each.type().id().equals(type.id()))
                .mapToLong(Attempt::heapBytes)
                .summaryStatistics();
        // Each job adds to what the type uses, and takes as much from what it leaves free.
        long fitting = (settings.heapBytesMax() - settings.heapBytes().get() - running.getSum())
                / (2 * estimateHeapBytes(payloadBytes));
        long count = Math.min(fitting, type.concurrency() - running.getCount());
        return (int) Math.max(count, attempts.isEmpty() ? 1 : 0);
    }

    /** @param isAdmitted false after a long poll, during which other types may have used up the capacity */
    private void start(String id, Delivery<byte[]> delivery, boolean isAdmitted) {
        admission.lock();
        try {
            JobType type = types.get(id);
            if (type == null || (!isAdmitted && capacity(type, delivery.payload().length) == 0)) {
                release(delivery);
                return;
            }
            Attempt attempt = new Attempt(type, delivery);
            Thread thread = Thread.ofVirtual().name("synap-jobs-attempt").unstarted(() -> run(attempt));
            settings.heapBytes().addAndGet(attempt.heapBytes());
            attempts.put(thread, attempt);
            thread.start();
        } finally {
            admission.unlock();
        }
    }

    private void run(Attempt attempt) {
        try {
            executor.execute(attempt.type().id(), attempt.delivery());
        } catch (InterruptedException e) {
            // This also frees the place of a cancelled job in the limits of its queue.
            release(attempt.delivery());
            Thread.currentThread().interrupt();
        } finally {
            attempts.remove(Thread.currentThread());
            settings.heapBytes().addAndGet(-attempt.heapBytes());
            saturatedTypes.forEach(consumers::wake);
        }
    }

    private void release(Delivery<byte[]> delivery) {
        JobExecutor.logOnFailure(queues.nack(delivery, Nack.released()));
    }
}
