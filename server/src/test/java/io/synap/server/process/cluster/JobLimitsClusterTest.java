package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.job.BlockingJobs;
import io.synap.client.job.JobType;
import io.synap.client.job.JobTypeSettings;
import io.synap.client.job.RunOptions;
import io.synap.client.work.Worker;
import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three members run the jobs of several tenants, and the leader is killed twice. The worker could run far more jobs at
 * once than the type allows. {@code -Dsynap.jobs} sets their number.
 */
@Tag("nightly")
@Timeout(900)
final class JobLimitsClusterTest {
    private static final int JOBS = Integer.getInteger("synap.jobs", 100_000);
    private static final String TYPE = "mail";
    private static final int TENANTS = 8;
    private static final int IN_FLIGHT_MAX = 96;
    private static final int FAIRNESS_IN_FLIGHT_MAX = 16;
    private static final int PRODUCERS = 64;

    /** Counts the handlers that run at the same time. Thread-safe. */
    private static final class RunningHandlers {
        final AtomicInteger current = new AtomicInteger();
        final AtomicInteger peak = new AtomicInteger();

        void enter() {
            peak.accumulateAndGet(current.incrementAndGet(), Math::max);
        }
    }

    private final RunningHandlers ofType = new RunningHandlers();
    private final List<RunningHandlers> ofTenants =
            Stream.generate(RunningHandlers::new).limit(TENANTS).toList();
    private final Set<Integer> handled = ConcurrentHashMap.newKeySet();

    /** Each job takes this long, so that the handlers overlap. */
    private final Executor afterWork = CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS, Runnable::run);

    /** No handler ends before the limit of the type has been reached. */
    private final CompletableFuture<Boolean> limitReached = new CompletableFuture<>();

    private final CompletableFuture<Boolean> firstKillIsDue = new CompletableFuture<>();
    private final CompletableFuture<Boolean> secondKillIsDue = new CompletableFuture<>();
    private final CompletableFuture<Boolean> allHandled = new CompletableFuture<>();

    @Test
    void eachJobIsCompletedOnceWithinTheLimitsOfItsTypeAndTenant(@TempDir Path folder) throws Exception {
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        try (ClusterProcesses members = new ClusterProcesses(folder);
                SynapClient client = connect(members)) {
            BlockingJobs<String, String> jobs = client.jobs().blocking();
            var _ = jobs.declareType(
                    TYPE,
                    JobTypeSettings.none()
                            .attemptsMax(100)
                            .inFlightMax(IN_FLIGHT_MAX)
                            .fairnessInFlightMax(FAIRNESS_IN_FLIGHT_MAX));
            try (Worker _ = client.jobs()
                    .worker(TYPE)
                    .concurrency(4 * IN_FLIGHT_MAX)
                    .lease(Duration.ofSeconds(10))
                    .handleAsyncWithResult(job -> handle(Integer.parseInt(job.payload())))) {
                killLeaderDuring(startJobs(jobs, 0, JOBS / 2, threads), firstKillIsDue, members);
                killLeaderDuring(startJobs(jobs, JOBS / 2, JOBS, threads), secondKillIsDue, members);
                var _ = allHandled.get();
                Eventually.untilAskingRarely(() -> isIdle(jobs.getType(TYPE)));
            }

            JobType type = jobs.getType(TYPE);
            assertThat(type.completed()).isEqualTo(JOBS);
            assertThat(type.deadLetters()).isZero();
            assertThat(ofType.peak).hasValue(IN_FLIGHT_MAX);
            assertThat(ofTenants)
                    .allSatisfy(tenant -> assertThat(tenant.peak).hasValueBetween(1, FAIRNESS_IN_FLIGHT_MAX));
        } finally {
            threads.shutdownNow();
        }
    }

    private static SynapClient connect(ClusterProcesses members) {
        members.awaitVoters();
        ClientOptions options = new ClientOptions().deadline(Duration.ofMinutes(1));
        for (int member = 0; member < ClusterProcesses.COUNT; member++) {
            options = options.endpoint("127.0.0.1:" + members.get(member).httpPort());
        }
        return SynapClient.connect(options);
    }

    private static boolean isIdle(JobType type) {
        return type.waiting() + type.running() == 0;
    }

    /** The first tenant has twice the share of the others, so that its own limit applies. */
    private static int tenantOf(int job) {
        return job % (TENANTS + 1) % TENANTS;
    }

    private static CompletableFuture<?> startJobs(
            BlockingJobs<String, String> jobs, int from, int to, Executor threads) {
        return CompletableFuture.allOf(IntStream.range(0, PRODUCERS)
                .mapToObj(producer -> CompletableFuture.runAsync(
                        () -> {
                            for (int job = from + producer; job < to; job += PRODUCERS) {
                                RunOptions options =
                                        RunOptions.none().key("n" + job).fairnessKey("tenant" + tenantOf(job));
                                var _ = jobs.run(TYPE, String.valueOf(job), options);
                            }
                        },
                        threads))
                .toArray(CompletableFuture<?>[]::new));
    }

    private void killLeaderDuring(
            CompletableFuture<?> starts, CompletableFuture<Boolean> isDue, ClusterProcesses members) throws Exception {
        int leader = members.awaitLeader();
        // A failed start ends the wait too.
        var _ = CompletableFuture.anyOf(isDue, starts.thenCompose(_ -> isDue)).get();
        members.get(leader).kill();
        assertThat(handled.size()).as("the handled jobs at the kill").isLessThan(JOBS);
        members.startAgain(leader);
        members.awaitVoters();
        var _ = starts.get();
    }

    private CompletableFuture<String> handle(int job) {
        RunningHandlers ofTenant = ofTenants.get(tenantOf(job));
        ofType.enter();
        ofTenant.enter();
        completeIf(ofType.peak.get() >= IN_FLIGHT_MAX, limitReached);
        return limitReached.thenApplyAsync(
                _ -> {
                    handled.add(job);
                    completeIf(handled.size() >= JOBS / 6, firstKillIsDue);
                    completeIf(handled.size() >= 2 * JOBS / 3, secondKillIsDue);
                    completeIf(handled.size() == JOBS, allHandled);
                    ofTenant.current.decrementAndGet();
                    ofType.current.decrementAndGet();
                    return String.valueOf(job);
                },
                afterWork);
    }

    private static void completeIf(boolean condition, CompletableFuture<Boolean> signal) {
        if (condition) {
            signal.complete(true);
        }
    }
}
