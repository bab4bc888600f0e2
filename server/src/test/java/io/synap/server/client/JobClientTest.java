package io.synap.server.client;

import static io.synap.server.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.codec.JsonCodec;
import io.synap.client.error.InvalidRequestException;
import io.synap.client.job.BlockingJobs;
import io.synap.client.job.Job;
import io.synap.client.job.JobFailedException;
import io.synap.client.job.JobFilter;
import io.synap.client.job.JobRun;
import io.synap.client.job.JobStatus;
import io.synap.client.job.JobTimeoutException;
import io.synap.client.job.JobType;
import io.synap.client.job.JobTypeSettings;
import io.synap.client.job.Jobs;
import io.synap.client.job.RunOptions;
import io.synap.client.job.RunScanFilter;
import io.synap.client.job.Schedule;
import io.synap.client.job.ScheduleSettings;
import io.synap.client.job.ScheduleTick;
import io.synap.client.queue.PublishOptions;
import io.synap.client.queue.PurgeScope;
import io.synap.client.queue.QueueSettings;
import io.synap.client.queue.QueueStats;
import io.synap.client.queue.WaitingReason;
import io.synap.client.transaction.Transaction;
import io.synap.client.work.PostponeException;
import io.synap.client.work.Worker;
import io.synap.client.work.WorkerListener;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.FaultProxy;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Jobs with the Java client, over a WebSocket and in the process. */
@Timeout(120)
final class JobClientTest {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final JobTypeSettings IMPATIENT =
            JobTypeSettings.none().attemptsMax(2).backoff(Duration.ofMillis(10));

    private static final LogServerFixture server = LogServerFixture.shared();
    private static final SynapClient remote = SynapClient.connect("127.0.0.1:" + server.port());

    private final String type = LogServerFixture.newId();
    private final Queue<Throwable> reported = new ConcurrentLinkedQueue<>();
    private final WorkerListener listener = new WorkerListener() {
        @Override
        public void handlerFailed(List<?> items, Throwable reason) {
            reported.add(reason);
        }

        @Override
        public void notSettled(Object item, Throwable reason) {
            reported.add(reason);
        }
    };

    record Values(String text, double share, BigDecimal price, BigInteger large, List<Map<String, Boolean>> nested) {}

    @AfterAll
    static void stop() {
        remote.close();
    }

    private static SynapClient client(boolean embedded) {
        return embedded ? server.client() : remote;
    }

    private Jobs<String, String> declared(SynapClient client) {
        client.jobs().blocking().declareType(type, IMPATIENT);
        return client.jobs();
    }

    private QueueStats stats() {
        return remote.queues().blocking().stats(Jobs.queueOf(type));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void payloadAndResultKeepEveryCharacterAndDigit(boolean embedded) {
        Jobs<Values, Values> jobs = client(embedded).jobs(JsonCodec.of(Values.class), JsonCodec.of(Values.class));
        jobs.blocking().declareType(type);
        Values values = new Values(
                "\"süd\" \\ \n \uD83D\uDE00",
                1.5,
                new BigDecimal("12.50"),
                BigInteger.TWO.pow(70),
                List.of(Map.of("a\"", true)));
        Queue<Job<Values>> received = new ConcurrentLinkedQueue<>();
        try (Worker _ = jobs.worker(type).handleWithResult(job -> {
            received.add(job);
            job.report(40, "halfway");
            return job.payload();
        })) {
            JobRun<Values> run = jobs.blocking()
                    .runAndWait(type, values, RunOptions.none().key("k").correlationId("c"), SOON);

            assertThat(run.result()).contains(values);
            assertThat(run.note()).contains("halfway");
            assertThat(jobs.blocking().waitFor(type + ":k", SOON).result()).contains(values);
            assertThat(jobs.blocking().listRuns(JobFilter.all().type(type).status(JobStatus.COMPLETED)))
                    .extracting(JobRun::id)
                    .containsExactly(run.id());
            assertThat(received).singleElement().satisfies(job -> {
                assertThat(job.id()).isEqualTo(run.id());
                assertThat(job.attempt()).isEqualTo(1);
                assertThat(job.correlationId()).contains("c");
            });
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void waitEndsWithItsTimeoutOrWithTheLastFailedAttempt(boolean embedded) {
        Jobs<String, String> jobs = declared(client(embedded));
        assertThatThrownBy(() ->
                        jobs.blocking().runAndWait(type, "{}", RunOptions.none().key("k"), Duration.ofMillis(50)))
                .isInstanceOfSatisfying(
                        JobTimeoutException.class,
                        late -> assertThat(late.jobId()).isEqualTo(type + ":k"));
        until(() -> stats().depth() == 1);

        try (Worker _ = jobs.worker(type).listener(listener).handle(job -> {
            throw new IOException("attempt " + job.attempt());
        })) {
            assertThatThrownBy(() -> jobs.blocking().waitFor(type + ":k", SOON))
                    .hasMessageContaining("attempt 2")
                    .isInstanceOfSatisfying(
                            JobFailedException.class,
                            failed -> assertThat(failed.run().status()).isEqualTo(JobStatus.DEAD));
        }
        assertThatThrownBy(() -> jobs.blocking().waitFor("absent", SOON)).hasMessageContaining("JOB_NOT_FOUND");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void unusableResultFailsTheJobWithoutARetry(boolean embedded) {
        Jobs<String, String> jobs = declared(client(embedded));
        Map<String, String> results =
                Map.of("1", '"' + "x".repeat(1_500_000) + '"', "2", "not JSON", "3", "\"\uD800\"");
        try (Worker _ = jobs.worker(type).listener(listener).handleWithResult(job -> results.get(job.payload()))) {
            for (String payload : results.keySet()) {
                assertThatThrownBy(() -> jobs.blocking().runAndWait(type, payload, SOON))
                        .isInstanceOf(JobFailedException.class)
                        .hasMessageContaining("the result ");
            }
            assertThat(jobs.blocking().runAndWait(type, "4", SOON).result()).isEmpty();
        }
        assertThat(stats().counts().delivered()).isEqualTo(4);
        assertThatThrownBy(() -> jobs.blocking().run(type, "not JSON")).isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void messageThatIsNoJobBecomesADeadLetterAndABareObjectIsHandled() {
        Queue<String> received = new ConcurrentLinkedQueue<>();
        try (Worker _ = declared(remote)
                .worker(type)
                .listener(listener)
                .handle(job -> received.add(job.id() + " " + job.payload()))) {
            remote.queues().blocking().publishAll(Jobs.queueOf(type), List.of("[]", "{}"));
            until(() -> stats().deadLetters() == 1 && stats().counts().acked() == 1);
        }
        assertThat(received).containsExactly(type + ":message:2 {}");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cancelInterruptsTheHandlerAndItsWorkerContinues(boolean embedded) {
        Jobs<String, String> jobs = declared(client(embedded));
        CompletableFuture<String> started = new CompletableFuture<>();
        CompletableFuture<Boolean> isCancelledAtInterrupt = new CompletableFuture<>();
        try (Worker worker = jobs.worker(type).listener(listener).handleWithResult(job -> {
            if (started.complete(job.id())) {
                try {
                    new CountDownLatch(1).await();
                } finally {
                    isCancelledAtInterrupt.complete(job.isCancelled());
                }
            }
            return String.valueOf(Thread.currentThread().isInterrupted());
        })) {
            CompletableFuture<JobRun<String>> first =
                    jobs.runAndWait(type, "{}", SOON).toCompletableFuture();

            assertThat(jobs.blocking().cancel(started.join()).status()).isEqualTo(JobStatus.CANCELLED);

            assertThat(isCancelledAtInterrupt.join()).isTrue();
            assertThatThrownBy(first::join).hasCauseInstanceOf(JobFailedException.class);
            assertThat(jobs.blocking().runAndWait(type, "{}", SOON).result()).contains("false");
            assertThat(worker.figures().failed()).isZero();
        }
        assertThat(reported).isEmpty();
    }

    @Test
    void copyOfACancelledJobIsCancelledOnlyByItsOwnId() {
        Jobs<String, String> jobs = declared(remote);
        String original = jobs.blocking().run(type, "{}").id();
        jobs.blocking().cancel(original);
        PublishOptions header = PublishOptions.none().header("job_id", original);
        remote.queues().blocking().publish(Jobs.queueOf(type), "{\"id\":\"" + original + "\"}", header);
        CompletableFuture<String> stage = new CompletableFuture<>();
        AtomicInteger lookups = new AtomicInteger();
        ClientOptions options = new ClientOptions().endpoint("127.0.0.1:" + server.port());
        options.observer(command -> {
            lookups.addAndGet(command.name().equals("jobs.get_run") ? 1 : 0);
            return failure -> {};
        });
        try (SynapClient client = SynapClient.connect(options);
                Worker _ = client.jobs().worker(type).handleAsyncWithResult(job -> stage)) {
            until(() -> lookups.get() >= 2 || stage.isDone());
            assertThat(stage).isNotDone();

            jobs.blocking().cancel(type + ":message:2");

            until(stage::isCancelled);
        }
    }

    @Test
    void cancelCancelsTheStageOfAnAsynchronousHandler() {
        Jobs<String, String> jobs = declared(remote);
        CompletableFuture<String> started = new CompletableFuture<>();
        CompletableFuture<String> stage = new CompletableFuture<>();
        try (Worker _ = jobs.worker(type).listener(listener).handleAsyncWithResult(job -> {
            started.complete(job.id());
            return stage;
        })) {
            jobs.blocking().run(type, "{}");
            jobs.blocking().cancel(started.join());
            until(stage::isCancelled);
        }
        assertThat(reported).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"report", "result", "transaction"})
    void callThatMeetsACancelIsNoFailure(String call) {
        Jobs<String, String> jobs = declared(remote);
        CompletableFuture<String> started = new CompletableFuture<>();
        try (Worker _ = jobs.worker(type).listener(listener).handleWithResult(job -> {
            started.complete(job.id());
            jobs.blocking().cancel(job.id());
            if (call.equals("report")) {
                job.report(50);
            } else if (call.equals("transaction")) {
                Transaction transaction = remote.transaction();
                transaction.jobs().complete(job);
                transaction.commitAndWait();
            }
            return "1";
        })) {
            jobs.blocking().run(type, "{}");
            started.join();
        }
        assertThat(jobs.blocking().getRun(started.join()).status()).isEqualTo(JobStatus.CANCELLED);
        assertThat(reported).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void postponedJobUsesNoAttempt(boolean embedded) {
        Jobs<String, String> jobs = declared(client(embedded));
        AtomicInteger calls = new AtomicInteger();
        try (Worker _ = jobs.worker(type).listener(listener).handleWithResult(job -> {
            if (calls.incrementAndGet() <= 2) {
                throw new PostponeException(Duration.ofMillis(1));
            }
            if (calls.get() <= 4) {
                job.postpone(Duration.ofMillis(1));
            }
            return "[" + calls.get() + "," + job.attempt() + "]";
        })) {
            assertThat(jobs.blocking().runAndWait(type, "{}", SOON).result()).contains("[5,1]");
        }
        assertThat(reported).isEmpty();
    }

    @Test
    void lostConnectionNeitherStartsNorHandlesAJobTwice() throws IOException {
        try (FaultProxy proxy = new FaultProxy(server.port());
                SynapClient client = SynapClient.connect(proxy.endpoint())) {
            Jobs<String, String> jobs = declared(client);
            proxy.stall(FaultProxy.From.SERVER);
            CompletableFuture<JobRun<String>> run =
                    jobs.runAndWait(type, "{}", SOON).toCompletableFuture();
            until(() -> stats().depth() == 1);
            proxy.reset();
            proxy.heal();

            AtomicInteger calls = new AtomicInteger();
            try (Worker _ = jobs.worker(type).listener(listener).handleWithResult(job -> {
                if (calls.incrementAndGet() == 1) {
                    proxy.reset();
                }
                return calls.toString();
            })) {
                assertThat(run.join().result()).contains("1");
            }
            assertThat(stats().counts().published()).isEqualTo(1);
        }
    }

    @Test
    void startWithoutAKeyWhoseReplyIsLostIsExecutedOnce() throws IOException {
        try (FaultProxy proxy = new FaultProxy(server.port());
                SynapClient client = SynapClient.connect(proxy.endpoint())) {
            Jobs<String, String> jobs = declared(client);
            proxy.stall(FaultProxy.From.SERVER);
            CompletableFuture<JobRun<String>> run = jobs.run(type, "{}").toCompletableFuture();
            until(() -> stats().depth() == 1);
            proxy.reset();
            proxy.heal();

            String id = run.join().id();
            assertThat(jobs.blocking().scanRuns(type, RunScanFilter.all()))
                    .extracting(JobRun::id)
                    .containsExactly(id);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void optionsReachTheRunAndTheHandler(boolean embedded) {
        Jobs<String, String> jobs = declared(client(embedded));
        RunOptions options = RunOptions.none()
                .key("k")
                .replace()
                .priority(7)
                .orderingKey("o")
                .fairnessKey("acme");
        Instant later = Instant.now().plus(Duration.ofDays(30));

        assertThat(jobs.blocking().run(type, "1", options.runAt(later)).replaced())
                .isFalse();
        assertThat(jobs.blocking().run(type, "2", options.runAt(later)).replaced())
                .isTrue();

        JobRun<String> waiting = jobs.blocking().getRunWithPayload(type + ":k");
        assertThat(waiting.payload(Codec.text())).contains("2");
        assertThat(waiting.waitingReason()).contains(WaitingReason.DELAY);
        assertThat(waiting.runAt().map(Instant::toEpochMilli)).contains(later.toEpochMilli());
        assertThat(waiting.priority()).hasValue(7);
        assertThat(waiting.orderingKey()).contains("o");
        assertThat(waiting.fairnessKey()).contains("acme");
        try (Worker _ = jobs.worker(type)
                .handleWithResult(job -> "\"%s %d %s %s\""
                        .formatted(
                                job.payload(),
                                job.priority(),
                                job.orderingKey().orElse(""),
                                job.fairnessKey().orElse("")))) {
            assertThat(jobs.blocking().runAndWait(type, "3", options, SOON).result())
                    .contains("\"3 7 o acme\"");
        }
    }

    @Test
    void messageHasItsKeysWhenItIsStoredAndDelivered() {
        var queues = remote.queues().blocking();
        queues.create(type, QueueSettings.none().fairnessInFlightMax(2));
        PublishOptions options = PublishOptions.none().messageKey("k").fairnessKey("acme");
        queues.publish(type, "old", options);

        assertThat(queues.publish(type, "ignored", options).duplicate()).isTrue();
        assertThat(queues.publish(type, "new", options.replace().delayMax(SOON)).replaced())
                .isTrue();

        assertThat(queues.stats(type).settings().fairnessInFlightMax()).hasValue(2);
        assertThat(queues.peekByKey(type, "k").message()).satisfies(stored -> {
            assertThat(stored.messageKey()).contains("k");
            assertThat(stored.fairnessKey()).contains("acme");
            assertThat(stored.waitingReason()).contains(WaitingReason.NO_WORKER);
        });
        assertThat(queues.receive(type)).hasValueSatisfying(delivery -> {
            assertThat(delivery.payload()).isEqualTo("new");
            assertThat(delivery.messageKey()).contains("k");
            assertThat(delivery.trusted()).isFalse();
        });
    }

    @Test
    void scanReadsAllPagesAndFilters() {
        Jobs<String, String> jobs = declared(remote);
        List<CompletableFuture<JobRun<String>>> started = IntStream.range(0, 450)
                .mapToObj(i -> jobs.run(type, "{}", RunOptions.none().correlationId("c" + i % 3))
                        .toCompletableFuture())
                .toList();
        List<String> ids = started.stream().map(each -> each.join().id()).toList();
        jobs.blocking().cancel(ids.getFirst());

        assertThat(jobs.blocking().scanRuns(type, RunScanFilter.all()).map(JobRun::id))
                .containsExactlyInAnyOrderElementsOf(ids);
        RunScanFilter filter = RunScanFilter.all().status(JobStatus.WAITING).correlationId("c0");
        assertThat(jobs.blocking().scanRuns(type, filter)).hasSize(149);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void jobThatATransactionCompletesIsNotSettledAgain(boolean embedded) {
        SynapClient client = client(embedded);
        String tagged = "{" + type + "}ship";
        String large = '"' + "x".repeat(300_000) + '"';
        client.jobs().blocking().declareType(tagged, IMPATIENT);
        Transaction start = client.transaction();
        start.kv().set("{" + type + "}order", "paid");
        CompletableFuture<JobRun<String>> started =
                start.jobs().run(tagged, "{}").toCompletableFuture();
        start.commitAndWait();

        try (Worker _ = client.jobs().worker(tagged).listener(listener).handleWithResult(job -> {
            Transaction end = client.transaction();
            end.kv().increment("{" + type + "}shipped");
            end.jobs().complete(job, large);
            if (job.attempt() == 2) {
                end.commitAndWait();
            }
            return "not JSON, and never sent";
        })) {
            assertThat(client.jobs()
                            .blocking()
                            .waitFor(started.join().id(), SOON)
                            .result())
                    .contains(large);
        }
        assertThat(client.kv().blocking().get("{" + type + "}shipped")).contains("1");
        // The first attempt has left its transaction uncommitted.
        assertThat(reported).singleElement().isInstanceOf(IllegalStateException.class);
    }

    @Test
    void cancelledJobKeepsItsPlaceUntilItsHandlerEnds() {
        BlockingJobs<String, String> jobs = remote.jobs().blocking();
        jobs.declareType(type, JobTypeSettings.none().inFlightMax(1));
        String slow = jobs.run(type, "1").id();
        String next = jobs.run(type, "2").id();
        CompletableFuture<Job<String>> started = new CompletableFuture<>();
        CompletableFuture<String> end = new CompletableFuture<>();
        try (Worker _ = remote.jobs()
                .worker(type)
                .concurrency(2)
                .lease(Duration.ofHours(1))
                .listener(listener)
                .handleWithResult(job -> started.complete(job) ? end.join() : "2")) {
            started.join();
            jobs.cancel(slow);
            until(started.join()::isCancelled);

            assertThat(jobs.getRun(next).waitingReason()).contains(WaitingReason.IN_FLIGHT_LIMIT);
            end.complete("1");
            assertThat(jobs.waitFor(next, Duration.ofSeconds(20)).result()).contains("2");
        }
        assertThat(reported).isEmpty();
    }

    @Test
    void newJobWithTheSameKeyDoesNotHideTheCancel() {
        Jobs<String, String> jobs = declared(remote);
        RunOptions key = RunOptions.none().key("k");
        CompletableFuture<String> stage = new CompletableFuture<>();
        AtomicInteger lookups = new AtomicInteger();
        ClientOptions options = new ClientOptions().endpoint("127.0.0.1:" + server.port());
        options.observer(command -> {
            lookups.addAndGet(command.name().equals("jobs.get_run") ? 1 : 0);
            return failure -> {};
        });
        try (SynapClient client = SynapClient.connect(options);
                Worker _ = client.jobs().worker(type).handleAsyncWithResult(job -> {
                    jobs.blocking().cancel(job.id());
                    jobs.blocking().run(type, "2", key.delay(Duration.ofHours(1)));
                    return stage;
                })) {
            jobs.blocking().run(type, "1", key);
            until(stage::isCancelled);
        }
        assertThat(lookups).hasValue(1);
    }

    @Test
    void purgeTellsTheHandlerLikeACancel() {
        Jobs<String, String> jobs = declared(remote);
        CompletableFuture<String> stage = new CompletableFuture<>();
        try (Worker _ = jobs.worker(type).listener(listener).handleAsyncWithResult(job -> {
            remote.queues().blocking().purge(Jobs.queueOf(type), PurgeScope.ALL);
            return stage;
        })) {
            jobs.blocking().run(type, "{}");
            until(stage::isCancelled);
        }
        assertThat(reported).isEmpty();
    }

    @Test
    void moreWaitsThanCallsInFlightLeaveCapacityForTheWorker() {
        try (SynapClient client = SynapClient.connect(
                new ClientOptions().endpoint("127.0.0.1:" + server.port()).inFlightMax(256))) {
            Jobs<String, String> jobs = declared(client);
            List<CompletableFuture<JobRun<String>>> runs = IntStream.range(0, 300)
                    .mapToObj(i ->
                            jobs.runAndWait(type, Integer.toString(i), SOON).toCompletableFuture())
                    .toList();
            // A quarter of the calls may wait, and the other jobs have not been started.
            until(() -> stats().depth() == 64);
            // The waits for jobs do not use the transport's slots for long polls.
            client.queues().blocking().create(type);
            assertThat(client.within(Duration.ofSeconds(5)).queues().blocking().receive(type, Duration.ofMillis(1)))
                    .isEmpty();
            String cancelled = remote.jobs().blocking().run(type, "{}").id();
            remote.jobs().blocking().cancel(cancelled);
            assertThatThrownBy(() -> jobs.blocking().waitFor(cancelled, Duration.ZERO))
                    .isInstanceOf(JobFailedException.class);
            assertThat(stats().depth()).isEqualTo(64);

            try (Worker _ = jobs.worker(type).concurrency(8).handleWithResult(Job::payload)) {
                for (int i = 0; i < runs.size(); i++) {
                    assertThat(runs.get(i).join().result()).contains(Integer.toString(i));
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void declarationsCanBeRepeatedAndKeepOtherSettings(boolean embedded) {
        BlockingJobs<String, String> jobs = client(embedded).jobs().blocking();
        jobs.declareType(
                type, JobTypeSettings.none().inFlightMax(5).rateMax(100).ratePeriod(Duration.ofMinutes(1)));
        assertThat(jobs.declareType(type, IMPATIENT))
                .extracting(JobType::attemptsMax, JobType::inFlightMax, JobType::rateMax, JobType::ratePeriod)
                .containsExactly(2, 5, 100, Duration.ofMinutes(1));
        assertThatThrownBy(() -> jobs.createType(type, IMPATIENT)).hasMessageContaining("ID_TAKEN");
        assertThat(jobs.updateType(type, JobTypeSettings.none().rateMax(0)).rateMax())
                .isZero();
        assertThat(jobs.listTypes(JobFilter.all().type(type))).containsExactly(jobs.getType(type));

        ScheduleSettings settings = ScheduleSettings.none()
                .timeZone(ZoneId.of("Europe/Berlin"))
                .payload("{\"share\":0.5}")
                .overlap(ScheduleSettings.Overlap.SKIP);
        jobs.declareSchedule(type, type, "0 7 1 1 *", settings);
        jobs.pauseSchedule(type);
        assertThat(jobs.declareSchedule(type, type, "0 7 1 1 *", settings))
                .extracting(Schedule::payload, Schedule::overlap, Schedule::paused)
                .containsExactly("{\"share\":0.5}", ScheduleSettings.Overlap.SKIP, true);
        assertThat(jobs.resumeSchedule(type).nextTick()).isPresent();
        jobs.updateSchedule(type, ScheduleSettings.none().cron("0 8 1 1 *"));
        assertThat(jobs.listSchedules(JobFilter.all().type(type))).containsExactly(jobs.getSchedule(type));
        Instant after = Instant.parse("2030-06-01T00:00:00Z");
        assertThat(jobs.getTimes(type, after, 1))
                .isEqualTo(jobs.getTimes("0 8 1 1 *", ZoneId.of("Europe/Berlin"), after, 1))
                .extracting(ScheduleTick::time)
                .containsExactly(Instant.parse("2031-01-01T07:00:00Z"));
        assertThat(jobs.runSchedule(type).schedule()).contains(type);

        jobs.deleteSchedule(type);
        jobs.deleteType(type);
        assertThat(jobs.listTypes(JobFilter.all().type(type))).isEmpty();
    }
}
