package io.synap.server.cluster.replica;

import io.synap.protocol.text.Plural;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.replica.HistoryFileFetcher;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.tiering.DiskHistoryFileStore;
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
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches missing and damaged history files (immutable files of older stream events) from other servers, called
 * sources, on a dedicated thread. Thread-safe.
 *
 * <p>An attempt tries each source once. Files that reads are waiting for have priority. Failed attempts are retried
 * indefinitely, because a server with the file can return at any time. The backoff doubles up to five minutes, but is
 * one second while a read waits.
 */
final class HistoryFileRepair {
    /** Keeps the shifted backoff from overflowing. */
    private static final int DOUBLINGS_MAX = 16;

    /**
     * The failed attempts for one history file.
     *
     * @param missingOnRunningSources whether, in the last attempt, at least one source responded and every running source lacked the file
     * @param lostEverywhere whether every source responded and lacked the file
     */
    private record Failures(int count, long lastNanos, boolean missingOnRunningSources, boolean lostEverywhere) {}

    /** A read that waits for a repair, with its remaining attempts. */
    private static final class WaitingRead {
        private final CompletableFuture<Void> done = new CompletableFuture<>();

        /** Confined to the repair thread. */
        private int attemptsLeft = READ_ATTEMPTS_MAX;
    }

    /**
     * The outcome of one attempt.
     *
     * @param runningSources the number of sources that are running
     * @param respondingSources the number of sources that sent all requested files that they have
     * @param problems why each source did not supply all files
     */
    private record Attempt(int sources, int runningSources, int respondingSources, String problems) {
        /** Returns whether every running source has responded, so that an immediate retry would not help. */
        boolean isConclusive() {
            return respondingSources > 0 && respondingSources == runningSources;
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(HistoryFileRepair.class);
    private static final long BACKOFF_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
    private static final long BACKOFF_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);
    private static final int READ_ATTEMPTS_MAX = 3;

    /** A read that arrives during an attempt waits for this many files at most. */
    private static final int FILES_PER_ATTEMPT = 16;

    private final ReplicationService.Dependencies dependencies;
    private final ClusterScheduler scheduler;
    private final DiskHistoryFileStore store;
    private final HistoryFileFetcher fetcher;
    private final ReplicationThread thread =
            new ReplicationThread("synap-history-repair", this::repairDueFiles, () -> {});
    private final Map<HistoryFileId, WaitingRead> waitingReads = new ConcurrentHashMap<>();
    private final Map<HistoryFileId, Failures> failures = new ConcurrentHashMap<>();
    private final LongAdder repaired = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private volatile @Nullable HistoryFileSources sources;
    private volatile @Nullable PrimaryConnector connector;
    private volatile boolean closed;

    /** The source of the last repaired file, which is asked first. Confined to the repair thread. */
    private String preferredSource = "";

    HistoryFileRepair(ReplicationService.Dependencies dependencies, ReplicationStorage storage) {
        this.dependencies = dependencies;
        this.scheduler = dependencies.node().scheduler();
        this.store = storage.historyFiles();
        this.fetcher = new HistoryFileFetcher(storage, new SecureRandom(), scheduler::nanoTime);
        store.setRepairAction(this::repairForRead);
        store.onUnavailable(thread::wake);
        dependencies.node().history().setLossCheck(this::isLostEverywhere);
    }

    /** Starts the repair thread. Reads that need a repair wait until then. */
    void start(HistoryFileSources fileSources) {
        sources = fileSources;
        thread.start();
    }

    private CompletionStage<Void> repairForRead(HistoryFileId fileId) {
        WaitingRead read = waitingReads.computeIfAbsent(fileId, _ -> new WaitingRead());
        if (closed) {
            failReads("the server is closing");
        }
        thread.wake();
        return read.done;
    }

    /** Whether this server has each file that a running source has. */
    boolean hasAllObtainableFiles() {
        return store.missingOrDamagedFiles().stream()
                .map(failures::get)
                .allMatch(fileFailures -> fileFailures != null && fileFailures.missingOnRunningSources());
    }

    private boolean isLostEverywhere(HistoryFileId fileId) {
        HistoryFileSources fileSources = sources;
        Failures fileFailures = failures.get(fileId);
        return fileSources != null
                && (fileSources.names().isEmpty() || (fileFailures != null && fileFailures.lostEverywhere()));
    }

    long repairedFiles() {
        return repaired.sum();
    }

    /** The attempts after which a file was still missing. */
    long failedAttempts() {
        return failed.sum();
    }

    /** Makes one repair attempt if any file is due. Returns the nanoseconds until the next call. */
    private long repairDueFiles() {
        HistoryFileSources fileSources = Objects.requireNonNull(sources);
        List<String> names = new ArrayList<>(fileSources.names());
        if (names.isEmpty()) {
            failReads("no other server has a copy");
            return BACKOFF_NANOS_MIN;
        }
        Set<HistoryFileId> neededFiles = new HashSet<>(store.missingOrDamagedFiles());
        neededFiles.addAll(waitingReads.keySet());
        failures.keySet().retainAll(neededFiles);
        List<HistoryFileId> due = neededFiles.stream().filter(this::isDue).toList();
        if (due.isEmpty()) {
            return BACKOFF_NANOS_MIN;
        }
        List<HistoryFileId> urgent =
                due.stream().filter(waitingReads::containsKey).toList();
        List<HistoryFileId> batch = (urgent.isEmpty() ? due : urgent)
                .stream().limit(FILES_PER_ATTEMPT).toList();
        Collections.rotate(names, -Math.max(0, names.indexOf(preferredSource)));
        Attempt attempt = tryRepair(fileSources, names, batch);
        if (!closed) {
            // If no source responded, back off for all due files, because their attempts would fail too.
            recordOutcome(attempt.respondingSources() == 0 ? due : batch, attempt);
        }
        return 0;
    }

    private boolean isDue(HistoryFileId fileId) {
        Failures fileFailures = failures.get(fileId);
        if (fileFailures == null) {
            return true;
        }
        int doublings = waitingReads.containsKey(fileId) ? 0 : Math.min(fileFailures.count() - 1, DOUBLINGS_MAX);
        return scheduler.nanoTime() - fileFailures.lastNanos()
                >= Math.min(BACKOFF_NANOS_MIN << doublings, BACKOFF_NANOS_MAX);
    }

    /** Asks the sources in order for the files that are still missing. */
    private Attempt tryRepair(HistoryFileSources fileSources, List<String> names, List<HistoryFileId> batch) {
        List<HistoryFileId> missing = new ArrayList<>(batch);
        missing.removeIf(store::isStored);
        List<String> problems = new ArrayList<>();
        int runningSources = 0;
        int respondingSources = 0;
        for (String name : names) {
            if (missing.isEmpty() || closed) {
                break;
            }
            try {
                HistoryFileSources.Endpoint endpoint = fileSources.locate(name);
                runningSources++;
                fetch(endpoint, missing);
                respondingSources++;
                // This text is reported only for files that are still missing afterwards.
                problems.add(name + ": it has no intact file either");
            } catch (IOException
                    | IllegalArgumentException
                            e) { // An IllegalArgumentException means that the member was removed from the cluster.
                problems.add(name + ": " + e.getMessage());
            }
            missing.removeIf(fileId -> recordIfRepaired(fileId, name));
        }
        return new Attempt(names.size(), runningSources, respondingSources, String.join("; ", problems));
    }

    private void fetch(HistoryFileSources.Endpoint endpoint, List<HistoryFileId> fileIds) throws IOException {
        try (PrimaryConnector client =
                new PrimaryConnector(dependencies.vertx(), dependencies.tls(), endpoint.address())) {
            connector = client;
            if (!closed) {
                fetcher.fetch(client.connect(), dependencies.secret().orToken(endpoint::token), fileIds);
            }
        } finally {
            connector = null;
        }
    }

    /** Asks a server that is not one of the sources for all missing files, once and on the calling thread. */
    void fetchMissingFrom(PeerAddress address) {
        List<List<HistoryFileId>> batches = store.missingOrDamagedFiles().stream()
                .gather(Gatherers.windowFixed(FILES_PER_ATTEMPT))
                .toList();
        try {
            for (int i = 0; i < batches.size() && !closed; i++) {
                try (PrimaryConnector client =
                        new PrimaryConnector(dependencies.vertx(), dependencies.tls(), address)) {
                    fetcher.fetch(client.connect(), dependencies.secret(), batches.get(i));
                }
            }
        } catch (IOException e) {
            LOG.warn("history files cannot be fetched from {}: {}", address, e.getMessage());
        }
    }

    private boolean recordIfRepaired(HistoryFileId fileId, String source) {
        if (!store.isStored(fileId)) {
            return false;
        }
        LOG.info("the history file {} was missing or damaged, and is repaired from {}", fileId, source);
        repaired.increment();
        preferredSource = source;
        return true;
    }

    private void recordOutcome(List<HistoryFileId> fileIds, Attempt attempt) {
        List<HistoryFileId> missing =
                fileIds.stream().filter(fileId -> !store.isStored(fileId)).toList();
        if (!missing.isEmpty()) {
            failed.increment();
        }
        // Warn only when a file fails for the first time.
        if (!failures.keySet().containsAll(missing)) {
            LOG.warn(
                    "{} cannot be repaired yet, such as {}: {}",
                    Plural.of(missing.size(), "history file"),
                    missing.getFirst(),
                    attempt.problems());
        }
        fileIds.forEach(fileId -> recordFileOutcome(fileId, attempt));
    }

    private void recordFileOutcome(HistoryFileId fileId, Attempt attempt) {
        WaitingRead read = waitingReads.get(fileId);
        if (store.isStored(fileId)) {
            failures.remove(fileId);
            if (read != null) {
                waitingReads.remove(fileId);
                read.done.complete(null);
            }
            return;
        }
        Failures fileFailures = failures.get(fileId);
        int count = fileFailures == null ? 1 : fileFailures.count() + 1;
        failures.put(
                fileId,
                new Failures(
                        count,
                        scheduler.nanoTime(),
                        attempt.isConclusive(),
                        attempt.respondingSources() == attempt.sources()));
        if (read != null && (attempt.isConclusive() || --read.attemptsLeft == 0)) {
            failRead(fileId, attempt.problems());
        }
    }

    private void failReads(String reason) {
        waitingReads.keySet().forEach(fileId -> failRead(fileId, reason));
    }

    private void failRead(HistoryFileId fileId, String reason) {
        WaitingRead read = waitingReads.remove(fileId);
        if (read != null) {
            read.done.completeExceptionally(
                    new IOException("the history file " + fileId + " cannot be repaired: " + reason));
        }
    }

    void close() {
        closed = true;
        PrimaryConnector activeConnector = connector;
        if (activeConnector != null) {
            // Abort the transfer first; the thread would otherwise block on it.
            activeConnector.close();
        }
        thread.close();
        failReads("the server is closing");
    }
}
