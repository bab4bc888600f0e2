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
 * Executes one run at a time, and stores the last ones. Thread-safe.
 *
 * <p>A run is stored as running before it writes, and until its data is removed. So the next start, or the next leader, finds what a
 * crash has left.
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
    private final AtomicReference<@Nullable ActiveRun> turn = new AtomicReference<>();

    /** The last run whose end could not be stored. Without it, a client would wait for that end forever. */
    private volatile @Nullable BuiltInBenchmarkRun unstored;

    BuiltInBenchmarkRunner(LogProjectStore store) {
        this.store = store;
    }

    /** The newest first. */
    List<BuiltInBenchmarkRun> runs() {
        BuiltInBenchmarkRun failed = unstored;
        return store.metadata().list(KIND).stream()
                .map(run -> failed != null && run.runs() && run.id().equals(failed.id())
                        ? run.ended(BuiltInBenchmarkRun.FAILED, failed.error())
                        : run)
                .sorted(Comparator.comparingLong(BuiltInBenchmarkRun::startedMs).reversed())
                .toList();
    }

    /** @throws SynapException LIMIT_REACHED, OUT_OF_MEMORY */
    synchronized void start(BuiltInBenchmarkRun run) {
        ActiveRun other = turn.get();
        if (other != null) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the benchmark " + other.id + " is running; wait for its end, or cancel it");
        }
        removeLeftovers();
        BuiltInBenchmarkLoad.ensureMemory(store.client());
        runs().stream().skip(RUNS_MAX - 1).forEach(old -> store.metadata().remove(KIND, "", old.id()));
        put(run);
        ActiveRun own = new ActiveRun(run.id());
        turn.set(own);
        var _ = Thread.ofPlatform().name("synap-benchmark").daemon().start(() -> execute(run, own));
    }

    private void execute(BuiltInBenchmarkRun run, ActiveRun own) {
        try {
            BuiltInBenchmarkRun ended;
            try (BuiltInBenchmarkLoad workload = new BuiltInBenchmarkLoad(store.client(), run)) {
                ended = measure(run, workload, own);
            }
            // A client that sees the end can start the next run.
            synchronized (this) {
                put(ended);
                turn.set(null);
            }
        } catch (RuntimeException failed) {
            LOG.warn("the benchmark {} could not end; its data is removed later: {}", run.id(), failed.toString());
            synchronized (this) {
                unstored = run.ended(BuiltInBenchmarkRun.FAILED, String.valueOf(failed.getMessage()));
                turn.compareAndSet(own, null);
            }
        } finally {
            turn.compareAndSet(own, null);
            own.ended.countDown();
        }
    }

    private BuiltInBenchmarkRun measure(BuiltInBenchmarkRun started, BuiltInBenchmarkLoad workload, ActiveRun own) {
        Runnable check = () -> {
            if (own.cancelled) {
                throw new CancellationException();
            }
            BuiltInBenchmarkLoad.ensureMemory(store.client());
        };
        BuiltInBenchmarkRun run = started;
        try {
            for (String family : run.families()) {
                check.run();
                for (BuiltInBenchmarkLoad.Operation operation : workload.prepare(family)) {
                    run = run.with(new BuiltInBenchmarkTimer(operation, run).take(check), runs());
                    put(run);
                }
            }
            return run.ended(BuiltInBenchmarkRun.COMPLETED, null);
        } catch (CancellationException cancelled) {
            return run.ended(BuiltInBenchmarkRun.CANCELLED, null);
        } catch (SynapException | SynapClientException failed) {
            return run.ended(BuiltInBenchmarkRun.FAILED, failed.getMessage());
        }
    }

    /** Ends the current run, and waits a while for that. */
    void cancel(Duration waitMax) {
        cancel(null, waitMax);
    }

    /** The same, if it has this id. */
    void cancel(@Nullable String id, Duration waitMax) {
        ActiveRun current = turn.get();
        if (current != null && (id == null || current.id.equals(id))) {
            current.cancelled = true;
            try {
                var _ = current.ended.await(waitMax.toNanos(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException hurried) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Ends the runs that are stored as running, although no thread executes them. */
    synchronized void removeLeftovers() {
        ActiveRun current = turn.get();
        for (BuiltInBenchmarkRun run : store.metadata().list(KIND)) {
            if (run.runs() && (current == null || !current.id.equals(run.id()))) {
                new BuiltInBenchmarkLoad(store.client(), run).close();
                put(run.ended(BuiltInBenchmarkRun.FAILED, "the server has stopped, or could no longer write"));
            }
        }
    }

    private void put(BuiltInBenchmarkRun run) {
        store.metadata().put(KIND, "", run.id(), run);
    }
}
