package io.synap.cli.redis;

import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.ServerAddress;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.CliResultBuilder;
import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.cli.resp.CliRespConnection;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@code import redis --follow}, which replicates a live Redis into Synap until the user stops it to switch
 * the clients over. Each Redis primary has one thread that receives its replication stream into a spool (a buffer on
 * disk) and one that applies it. The calling thread polls the offsets, shows the lag, and decides whether the copy is
 * complete. Confined to that thread.
 *
 * <p>An applied offset is negative until the primary's initial snapshot is loaded. A primary "is current" if it
 * answered the last poll, so that its offset is up to date. A stop request is one Ctrl-C. TTLs are suspended during the
 * run, and restored at its end.
 */
final class RedisFollower {
    /** The number of times that a wait loop checks its condition within one poll interval. */
    private static final int CHECKS_PER_POLL = 20;

    /**
     * @param source opens a connection to a primary
     * @param synap opens connections to all shard groups
     * @param deadline how long a primary may be unreachable
     */
    record Settings(
            Function<ServerAddress, CliRespConnection> source,
            Supplier<RedisNodeConnections> synap,
            Path spoolFolder,
            long spoolBytesMax,
            Duration deadline) {}

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** The source is considered quiescent after this long without a write. */
    private static final Duration QUIET_PERIOD = Duration.ofSeconds(1);

    private static final Duration STATUS_INTERVAL = Duration.ofSeconds(2);
    private static final int REDIS_MAJOR_VERSION_MIN = 7;

    private interface Work {
        void run() throws IOException, InterruptedException;
    }

    private final RedisNodeConnections source;
    private final Settings settings;
    private final CliOutput output;
    private final SuspendedExpiry expiry = new SuspendedExpiry();
    private final List<FollowedPrimary> primaries = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private long writesAtLastPoll;
    private long lastWriteNanos = System.nanoTime();
    private long lastStatusNanos = System.nanoTime();
    private boolean wasSafeToSwitch;

    RedisFollower(RedisNodeConnections source, Settings settings, CliOutput output) {
        this.source = source;
        this.settings = settings;
        this.output = output;
    }

    /** Follows until it is stopped or fails, prints the report, and returns the exit code. */
    int run() {
        source.all().forEach(RedisFollower::checkPrimary);
        String problem;
        try (RedisNodeConnections synap = settings.synap().get();
                StopRequests stopRequests = new StopRequests()) {
            synap.requireAllSlots();
            RedisImportTarget target = RedisImportTarget.of(synap, /* replaces= */ true);
            target.requireNoKeys("--follow");
            try {
                long evictedAtStart = target.evictedKeyCount().orElse(0);
                startReplication();
                follow(target, stopRequests, evictedAtStart);
                // A flush or SWAPDB misses a shard that has migrated meanwhile, without an error.
                synap.requireAllSlots();
                var _ = target.sync();
                problem = "";
            } catch (ImportAbortedException | SynapClientException | UncheckedIOException e) {
                problem = explain(e);
            } finally {
                stop();
            }
        }
        return report(problem, expiry.resume(settings.synap(), output));
    }

    private static void checkPrimary(Node node) {
        try {
            String version = node.info("server").getOrDefault("redis_version", "0.");
            if (Integer.parseInt(version.substring(0, version.indexOf('.'))) < REDIS_MAJOR_VERSION_MIN) {
                throw new IllegalArgumentException("--follow needs Redis 7.0 or later, or Valkey");
            }
            if ("1".equals(node.info("cluster").get("cluster_enabled"))
                    && node.tryCall("CLUSTER", "SLOTS").isEmpty()) {
                throw new IllegalArgumentException("the Redis user needs +cluster|slots to find all primaries");
            }
            if (!"master".equals(node.info("replication").get("role"))) {
                throw new IllegalArgumentException(node.address + " is not a primary; --follow needs the primary");
            }
        } catch (SynapClientException e) {
            throw RedisImportCommand.asSourceFailure(e, node.address);
        }
    }

    private void startReplication() {
        for (Node node : source.all()) {
            // In a cluster, a FLUSHALL from this primary must delete only the keys of its hash slots.
            Optional<Predicate<byte[]>> ownKeys = source.all().size() == 1
                    ? Optional.empty()
                    : Optional.of(key -> source.nodeFor(key).equals(node));
            FollowedPrimary primary = new FollowedPrimary(node, ownKeys, settings, expiry, output);
            primaries.add(primary);
            startThread("synap-follow-receive", primary.link::run);
            startThread("synap-follow-apply", () -> primary.applier.run(output));
        }
    }

    private void startThread(String name, Work work) {
        threads.add(Thread.ofPlatform().name(name).daemon().start(() -> {
            try {
                work.run();
            } catch (IOException | InterruptedException | RuntimeException | Error e) {
                failure.compareAndSet(null, e);
            }
        }));
    }

    /** Returns once a stop has been requested and Synap has caught up with the source. */
    private void follow(RedisImportTarget target, StopRequests stopRequests, long evictedAtStart) {
        while (stopRequests.count() == 0) {
            var _ = poll(target, evictedAtStart);
            stopRequests.await(POLL_INTERVAL);
        }
        var _ = poll(target, evictedAtStart);
        if (primaries.stream().anyMatch(each -> each.applier.appliedOffset() < 0)) {
            throw new ImportAbortedException("it was stopped before the snapshot was loaded");
        }
        output.note("stopping after the source's current offset; Ctrl-C again stops at once");
        // The targets are the primaries' offsets after the stop request. Once all are applied, the write count is
        // recorded (-1 until then). Any further write means that clients still use the source.
        Map<FollowedPrimary, Long> targetOffsets = new HashMap<>();
        long writesAtTarget = -1;
        while (!poll(target, evictedAtStart)) {
            primaries.stream()
                    .filter(FollowedPrimary::isCurrent)
                    .forEach(each -> targetOffsets.putIfAbsent(each, each.offset()));
            if (writesAtTarget >= 0 && writesAtLastPoll > writesAtTarget) {
                throw new ImportAbortedException("the source still receives writes");
            }
            if (primaries.stream()
                            .allMatch(each ->
                                    each.applier.appliedOffset() >= targetOffsets.getOrDefault(each, Long.MAX_VALUE))
                    && writesAtTarget < 0) {
                writesAtTarget = appliedWriteCount();
            }
            stopRequests.await(POLL_INTERVAL);
            if (stopRequests.count() > 1) {
                throw new ImportAbortedException("it was stopped before it had caught up");
            }
        }
    }

    private long appliedWriteCount() {
        return primaries.stream().mapToLong(each -> each.applier.writes()).sum();
    }

    /**
     * Polls the primaries, updates the write count, and prints the status. Returns whether it is safe to cut over:
     * Synap has caught up, and there was no write for {@link #QUIET_PERIOD}. Throws if replication has failed.
     */
    private boolean poll(RedisImportTarget target, long evictedAtStart) {
        long start = System.nanoTime();
        for (FollowedPrimary primary : primaries) {
            primary.poll(node -> {
                if (source.haveSlotsMoved(node)) {
                    throw new ImportAbortedException("the source cluster has migrated a slot, or has failed over");
                }
            });
        }
        // Key expiry advances the source's offset even without client writes. So wait up to one poll interval for the
        // appliers to reach the offsets that were just read.
        while (!isCaughtUp() && System.nanoTime() - start < POLL_INTERVAL.toNanos()) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos() / CHECKS_PER_POLL);
        }
        boolean isCaughtUp = isCaughtUp();
        if (appliedWriteCount() != writesAtLastPoll) {
            writesAtLastPoll = appliedWriteCount();
            lastWriteNanos = System.nanoTime();
        }
        rethrowThreadFailure();
        if (target.evictedKeyCount().orElse(0) != evictedAtStart) {
            throw new ImportAbortedException("Synap has evicted keys; raise its memory.max");
        }
        if (primaries.stream().anyMatch(each -> each.applier.appliedOffset() < 0)) {
            lastWriteNanos = System.nanoTime();
        }
        boolean isSafeToSwitch = isCaughtUp && start - lastWriteNanos >= QUIET_PERIOD.toNanos();
        printStatus(isSafeToSwitch);
        return isSafeToSwitch;
    }

    private boolean isCaughtUp() {
        return primaries.stream().allMatch(each -> each.isCurrent() && each.applier.appliedOffset() >= each.offset());
    }

    private void rethrowThreadFailure() {
        switch (failure.get()) {
            case null -> {
                // All threads are running.
            }
            case ImportAbortedException cause -> throw cause;
            case SynapClientException cause -> throw cause;
            case UncheckedIOException cause -> throw cause;
            case IOException failed -> throw new UncheckedIOException(failed);
            case Throwable other -> throw new ImportAbortedException("this program has failed with " + other, other);
        }
    }

    private void printStatus(boolean isSafeToSwitch) {
        long lagNanos =
                primaries.stream().mapToLong(FollowedPrimary::lagNanos).max().orElse(0);
        if (isSafeToSwitch == wasSafeToSwitch
                && (isSafeToSwitch || System.nanoTime() - lastStatusNanos < STATUS_INTERVAL.toNanos())) {
            return;
        }
        wasSafeToSwitch = isSafeToSwitch;
        lastStatusNanos = System.nanoTime();
        long lagBytes = primaries.stream().mapToLong(FollowedPrimary::lagBytes).sum();
        output.note(String.format(
                Locale.ROOT, "lag %,d bytes, %.1f s; %s", lagBytes, lagNanos / 1e9, statusText(isSafeToSwitch)));
    }

    private String statusText(boolean isSafeToSwitch) {
        if (primaries.stream().anyMatch(each -> each.applier.appliedOffset() < 0)) {
            long keys =
                    primaries.stream().mapToLong(each -> each.applier.keys()).sum();
            return String.format(Locale.ROOT, "loading the snapshot, %,d keys", keys);
        }
        if (!primaries.stream().allMatch(FollowedPrimary::isCurrent)) {
            return "the source does not answer, so the lag can be greater";
        }
        if (!snapshotResults().skipped.isEmpty()) {
            return "parts of the snapshot were skipped; Ctrl-C lists them";
        }
        return isSafeToSwitch
                ? "no writes: safe to switch; press Ctrl-C"
                : String.format(Locale.ROOT, "%,d writes; stop the writers to switch", writesAtLastPoll);
    }

    private RedisImportCheckpoint snapshotResults() {
        RedisImportCheckpoint all = new RedisImportCheckpoint();
        primaries.forEach(each -> all.add(each.applier.snapshotResults()));
        return all;
    }

    static boolean isDisconnect(SynapClientException failure) {
        return failure.is(ClientFault.CONNECTION_LOST)
                || failure.is(ClientFault.DEADLINE_PASSED)
                || failure.is(ClientFault.NOT_CONNECTED);
    }

    /**
     * Describes a failure. Source failures are always a {@link ImportAbortedException}; other exceptions come from Synap or
     * the spool.
     */
    static String explain(RuntimeException stopped) {
        return switch (stopped) {
            case SynapClientException lost
            when isDisconnect(lost) ->
                "the connection to Synap is lost, so it is unknown which writes it has: " + lost.detail();
            case SynapClientException moved
            when moved.code().equals("MOVED") -> "Synap has migrated a shard; wait for the end of its rebalance";
            case SynapClientException refused -> "Synap answers " + refused.code() + " " + refused.detail();
            case UncheckedIOException failed -> "the spool cannot be used: " + failed.getCause();
            default -> String.valueOf(stopped.getMessage());
        };
    }

    private void stop() {
        primaries.forEach(FollowedPrimary::close);
        for (Thread each : threads) {
            while (each.isAlive()) {
                LockSupport.parkNanos(POLL_INTERVAL.toNanos() / CHECKS_PER_POLL);
                // Clears the interrupt flag, which would make parkNanos return at once.
                var _ = Thread.interrupted();
            }
        }
    }

    /**
     * Prints the final report and returns the exit code. Each argument is an error message, or empty if there was no
     * error.
     */
    private int report(String problem, String ttlProblem) {
        RedisImportCheckpoint loaded = snapshotResults();
        boolean isComplete = problem.isEmpty() && ttlProblem.isEmpty() && loaded.skipped.isEmpty();
        CliResultBuilder results = RedisImportCommand.counts(loaded)
                .number("writes", appliedWriteCount())
                .number(
                        "source_offset",
                        primaries.stream()
                                .mapToLong(each -> Math.max(each.offset(), each.applier.appliedOffset()))
                                .sum())
                .number(
                        "applied_offset",
                        primaries.stream()
                                .mapToLong(each -> Math.max(0, each.applier.appliedOffset()))
                                .sum())
                .flag("complete", isComplete);
        if (!problem.isEmpty()) {
            results = results.text("problem", problem);
        }
        if (!ttlProblem.isEmpty()) {
            results = results.text("ttls", ttlProblem);
        }
        var _ = loaded.print(results, output);
        if (isComplete) {
            output.note("everything up to the source's offset is in Synap; switch the clients");
        } else if (!problem.isEmpty()) {
            output.note("the copy is incomplete, so do not switch; empty Synap and follow again");
        }
        return isComplete ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }
}
