package io.synap.server.cluster.replica;

import io.synap.protocol.tiering.RunId;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.replication.replica.RunFetcher;
import io.synap.replication.tiering.FileRunStore;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces missing and damaged history files by those of other servers, on a thread of its own. Thread-safe.
 *
 * <p>An attempt asks each source once. Files that reads wait for come first. After a failure the pause doubles up to five minutes,
 * because a server with the file can return at any time; a read shortens it to a second.
 */
final class RunRepair {
    /**
     * The failed attempts for one run.
     *
     * @param lost whether at least one source has answered the last one, and each that runs has said that it lacks the file
     * @param lostEverywhere whether each source has said that
     */
    private record Failures(int count, long lastNanos, boolean lost, boolean lostEverywhere) {}

    /** A read that waits, and the attempts that are left for it. */
    private static final class WaitingRead {
        private final CompletableFuture<Void> done = new CompletableFuture<>();

        /** Confined to the repair thread. */
        private int attemptsLeft = READ_ATTEMPTS_MAX;
    }

    /**
     * @param located the sources that run
     * @param answered those that have sent each file that they have
     * @param problems why each source has not sent all files
     */
    private record Attempt(int sources, int located, int answered, String problems) {
        boolean isConclusive() {
            return answered > 0 && answered == located;
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(RunRepair.class);
    private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);
    private static final int READ_ATTEMPTS_MAX = 3;

    /** A read that arrives during an attempt waits for this many files at most. */
    private static final int RUNS_PER_ATTEMPT = 16;

    private final ReplicationService.Dependencies parts;
    private final FileRunStore store;
    private final RunFetcher fetcher;
    private final ReplicationThread thread = new ReplicationThread("synap-history-repair", this::step, () -> {});
    private final Map<RunId, WaitingRead> reads = new ConcurrentHashMap<>();
    private final Map<RunId, Failures> failures = new ConcurrentHashMap<>();
    private final LongAdder repaired = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private volatile @Nullable RunSources sources;
    private volatile @Nullable PrimaryConnector connector;
    private volatile boolean closed;

    /** The source of the last repaired file, which is asked first. Confined to the repair thread. */
    private String preferred = "";

    RunRepair(ReplicationService.Dependencies parts, ReplicationStorage target) {
        this.parts = parts;
        this.store = target.runs();
        this.fetcher = new RunFetcher(target, new SecureRandom(), System::nanoTime);
        store.useRepair(this::repairForRead);
        store.onUnavailable(thread::wake);
        parts.node().history().setLossCheck(this::isLostEverywhere);
    }

    /** Reads that need a repair wait for this. */
    void start(RunSources from) {
        sources = from;
        thread.start();
    }

    private CompletionStage<Void> repairForRead(RunId run) {
        WaitingRead read = reads.computeIfAbsent(run, _ -> new WaitingRead());
        if (closed) {
            failReads("the server is closing");
        }
        thread.wake();
        return read.done;
    }

    /** Whether this server has each file that a running source has. */
    boolean hasAllObtainable() {
        return store.unavailable().stream().map(failures::get).allMatch(each -> each != null && each.lost());
    }

    private boolean isLostEverywhere(RunId run) {
        RunSources from = sources;
        Failures last = failures.get(run);
        return from != null && (from.names().isEmpty() || (last != null && last.lostEverywhere()));
    }

    long repairedFiles() {
        return repaired.sum();
    }

    /** The attempts after which a file was still missing. */
    long failedAttempts() {
        return failed.sum();
    }

    private long step() {
        RunSources from = Objects.requireNonNull(sources);
        List<String> names = new ArrayList<>(from.names());
        if (names.isEmpty()) {
            failReads("no other server has a copy");
            return PAUSE_NANOS_MIN;
        }
        Set<RunId> wanted = new HashSet<>(store.unavailable());
        wanted.addAll(reads.keySet());
        failures.keySet().retainAll(wanted);
        List<RunId> due = wanted.stream().filter(this::isDue).toList();
        if (due.isEmpty()) {
            return PAUSE_NANOS_MIN;
        }
        List<RunId> urgent = due.stream().filter(reads::containsKey).toList();
        List<RunId> batch = (urgent.isEmpty() ? due : urgent)
                .stream().limit(RUNS_PER_ATTEMPT).toList();
        Collections.rotate(names, -Math.max(0, names.indexOf(preferred)));
        Attempt attempt = attempt(from, names, batch);
        if (!closed) {
            // If no source answers, further attempts for the other files would fail alike.
            settle(attempt.answered() == 0 ? due : batch, attempt);
        }
        return 0;
    }

    private boolean isDue(RunId run) {
        Failures before = failures.get(run);
        if (before == null) {
            return true;
        }
        int doublings = reads.containsKey(run) ? 0 : Math.min(before.count() - 1, 16);
        return System.nanoTime() - before.lastNanos() >= Math.min(PAUSE_NANOS_MIN << doublings, PAUSE_NANOS_MAX);
    }

    private Attempt attempt(RunSources from, List<String> names, List<RunId> batch) {
        List<RunId> lacking = new ArrayList<>(batch);
        lacking.removeIf(store::isStored);
        List<String> problems = new ArrayList<>();
        int located = 0;
        int answered = 0;
        for (String name : names) {
            if (lacking.isEmpty() || closed) {
                break;
            }
            try {
                RunSources.Endpoint endpoint = from.locate(name);
                located++;
                fetch(endpoint, lacking);
                answered++;
                problems.add(name + ": it has no intact file either");
            } catch (IOException | IllegalArgumentException unreachable) { // the latter if a member was removed
                problems.add(name + ": " + unreachable.getMessage());
            }
            lacking.removeIf(run -> noteIfRepaired(run, name));
        }
        return new Attempt(names.size(), located, answered, String.join("; ", problems));
    }

    private void fetch(RunSources.Endpoint endpoint, List<RunId> runs) throws IOException {
        try (PrimaryConnector client = new PrimaryConnector(parts.vertx(), parts.tls(), endpoint.address())) {
            connector = client;
            if (!closed) {
                fetcher.fetch(client.connect(), parts.secret().orToken(endpoint::token), runs);
            }
        } finally {
            connector = null;
        }
    }

    private boolean noteIfRepaired(RunId run, String source) {
        if (!store.isStored(run)) {
            return false;
        }
        LOG.info("the history file {} was missing or damaged, and is repaired from {}", run, source);
        repaired.increment();
        preferred = source;
        return true;
    }

    private void settle(List<RunId> runs, Attempt attempt) {
        List<RunId> lacking = runs.stream().filter(run -> !store.isStored(run)).toList();
        if (!lacking.isEmpty()) {
            failed.increment();
        }
        if (!failures.keySet().containsAll(lacking)) {
            LOG.warn(
                    "{} history files cannot be repaired yet, such as {}: {}",
                    lacking.size(),
                    lacking.getFirst(),
                    attempt.problems());
        }
        runs.forEach(run -> settle(run, attempt));
    }

    private void settle(RunId run, Attempt attempt) {
        WaitingRead read = reads.get(run);
        if (store.isStored(run)) {
            failures.remove(run);
            if (read != null) {
                reads.remove(run);
                read.done.complete(null);
            }
            return;
        }
        Failures before = failures.get(run);
        int count = before == null ? 1 : before.count() + 1;
        failures.put(
                run,
                new Failures(
                        count, System.nanoTime(), attempt.isConclusive(), attempt.answered() == attempt.sources()));
        if (read != null && (attempt.isConclusive() || --read.attemptsLeft == 0)) {
            failRead(run, attempt.problems());
        }
    }

    private void failReads(String reason) {
        reads.keySet().forEach(run -> failRead(run, reason));
    }

    private void failRead(RunId run, String reason) {
        WaitingRead read = reads.remove(run);
        if (read != null) {
            read.done.completeExceptionally(
                    new IOException("the history file " + run + " cannot be repaired: " + reason));
        }
    }

    void close() {
        closed = true;
        PrimaryConnector open = connector;
        if (open != null) {
            // Ends the transfer, for which the thread would wait.
            open.close();
        }
        thread.close();
        failReads("the server is closing");
    }
}
