package io.synap.logs.admin.benchmark;

import io.synap.client.error.SynapClientException;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes one benchmark run at a time, and stores the most recent runs. Thread-safe.
 *
 * <p>A run is stored as running from before its first write until its data is removed. A restarted server or the next
 * leader can therefore find the data that a crash left behind.
 */
final class BuiltInBenchmarkRunner {
    static final int RUNS_MAX = 20;

    private static final Logger LOG = LoggerFactory.getLogger(BuiltInBenchmarkRunner.class);
    private static final ProjectMetadataStore.Kind<BuiltInBenchmarkRun> KIND =
            new ProjectMetadataStore.Kind<>("benchmark", BuiltInBenchmarkRun.class);

    private static final class ActiveRun {
        final String id;
        final CountDownLatch ended = new CountDownLatch(1);
        volatile boolean cancelled;

        ActiveRun(String id) {
            this.id = id;
        }
    }

    private final LogProjectStore store;
    private final AtomicReference<@Nullable ActiveRun> activeRun = new AtomicReference<>();

    /**
     * The last run whose final status could not be stored. It is reported as failed, so that clients do not wait for it
     * forever.
     */
    private volatile @Nullable BuiltInBenchmarkRun unstoredFailure;

    BuiltInBenchmarkRunner(LogProjectStore store) {
        this.store = store;
    }

    /** Returns the stored runs, newest first. */
    List<BuiltInBenchmarkRun> runs() {
        BuiltInBenchmarkRun failed = unstoredFailure;
        return store.metadata().list(KIND).stream()
                .map(run -> failed != null && run.inProgress() && run.id().equals(failed.id())
                        ? run.ended(BuiltInBenchmarkRun.FAILED, failed.error())
                        : run)
                .sorted(Comparator.comparingLong(BuiltInBenchmarkRun::startedMs).reversed())
                .toList();
    }

    /** @throws SynapException LIMIT_REACHED, OUT_OF_MEMORY */
    synchronized void start(BuiltInBenchmarkRun run) {
        ActiveRun other = activeRun.get();
        if (other != null) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the benchmark " + other.id + " is running; wait for its end, or cancel it");
        }
        removeLeftovers();
        BuiltInBenchmarkLoad.ensureMemory(store.client());
        runs().stream().skip(RUNS_MAX - 1).forEach(old -> store.metadata().remove(KIND, "", old.id()));
        put(run);
        ActiveRun active = new ActiveRun(run.id());
        activeRun.set(active);
        var _ = Thread.ofPlatform().name("synap-benchmark").daemon().start(() -> execute(run, active));
    }

    private void execute(BuiltInBenchmarkRun run, ActiveRun active) {
        try {
            BuiltInBenchmarkRun ended;
            try (BuiltInBenchmarkLoad benchmarkLoad = new BuiltInBenchmarkLoad(store.client(), run)) {
                ended = measure(run, benchmarkLoad, active);
            }
            // Do both under the lock, so that a client that sees the final status can start the next run.
            synchronized (this) {
                put(ended);
                activeRun.set(null);
            }
        } catch (RuntimeException e) {
            LOG.warn("the benchmark {} could not finish; its data will be removed later: {}", run.id(), e.toString());
            synchronized (this) {
                unstoredFailure = run.ended(BuiltInBenchmarkRun.FAILED, String.valueOf(e.getMessage()));
                activeRun.compareAndSet(active, null);
            }
        } finally {
            activeRun.compareAndSet(active, null);
            active.ended.countDown();
        }
    }

    private BuiltInBenchmarkRun measure(
            BuiltInBenchmarkRun started, BuiltInBenchmarkLoad benchmarkLoad, ActiveRun active) {
        Runnable abortIfCancelledOrLowOnMemory = () -> {
            if (active.cancelled) {
                throw new CancellationException();
            }
            BuiltInBenchmarkLoad.ensureMemory(store.client());
        };
        BuiltInBenchmarkRun run = started;
        try {
            for (String family : run.families()) {
                abortIfCancelledOrLowOnMemory.run();
                for (BuiltInBenchmarkLoad.Operation operation : benchmarkLoad.prepare(family)) {
                    run = run.withResult(
                            new BuiltInBenchmarkTimer(operation, run).measure(abortIfCancelledOrLowOnMemory), runs());
                    put(run);
                }
            }
            return run.ended(BuiltInBenchmarkRun.COMPLETED, null);
        } catch (CancellationException e) {
            return run.ended(BuiltInBenchmarkRun.CANCELLED, null);
        } catch (SynapException | SynapClientException e) {
            return run.ended(BuiltInBenchmarkRun.FAILED, e.getMessage());
        }
    }

    /** Cancels the active run, and waits up to {@code timeout} for it to end. */
    void cancel(Duration timeout) {
        cancel(null, timeout);
    }

    /** Cancels the active run if {@code id} matches or is null, and waits up to {@code timeout} for it to end. */
    void cancel(@Nullable String id, Duration timeout) {
        ActiveRun current = activeRun.get();
        if (current != null && (id == null || current.id.equals(id))) {
            current.cancelled = true;
            try {
                var _ = current.ended.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Removes the data of runs that are stored as running but have no thread, and marks those runs as failed. */
    synchronized void removeLeftovers() {
        ActiveRun current = activeRun.get();
        for (BuiltInBenchmarkRun run : store.metadata().list(KIND)) {
            if (run.inProgress() && (current == null || !current.id.equals(run.id()))) {
                new BuiltInBenchmarkLoad(store.client(), run).close();
                put(run.ended(BuiltInBenchmarkRun.FAILED, "the server has stopped, or could no longer write"));
            }
        }
    }

    /** Stores the run. The project id is empty, because runs belong to the whole server. */
    private void put(BuiltInBenchmarkRun run) {
        store.metadata().put(KIND, "", run.id(), run);
    }
}
