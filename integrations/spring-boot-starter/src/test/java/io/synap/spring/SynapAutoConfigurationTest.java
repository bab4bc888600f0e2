package io.synap.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.job.Job;
import io.synap.client.job.JobFailedException;
import io.synap.client.job.JobStatus;
import io.synap.client.job.JobType;
import io.synap.client.job.RunOptions;
import io.synap.client.job.Schedule;
import io.synap.client.job.ScheduleSettings;
import io.synap.client.queue.DeadLetterFilter;
import io.synap.client.queue.QueueSettings;
import io.synap.client.queue.StoredMessage;
import io.synap.client.room.GroupDelivery;
import io.synap.client.room.SharedGroupSettings;
import io.synap.client.transaction.Transaction;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.work.PermanentFailureException;
import io.synap.client.work.PostponeException;
import io.synap.server.config.SynapConfig;
import io.synap.server.lifecycle.SynapServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import tools.jackson.databind.json.JsonMapper;

/** Runs Boot 3 applications with one real server. {@code tests/installed-client} covers Boot 4 and Actuator. */
final class SynapAutoConfigurationTest {
    private static final String KEY = "an-administrator-key-for-tests";
    private static final Duration WAIT_MAX = Duration.ofSeconds(30);

    private static SynapServer server;
    private static String endpoint;
    private static SynapClient client;

    @BeforeAll
    static void startServer(@TempDir Path folder) throws IOException {
        Path key = Files.writeString(folder.resolve("key"), KEY);
        server = SynapServer.start(SynapConfig.load(
                null,
                Map.of(),
                List.of(
                        "http.port=0",
                        "resp.enabled=false",
                        "auth.admin_key_file=" + key,
                        "persistence.dir=" + folder.resolve("data"))));
        endpoint = server.describe().replaceFirst(".*http=(\\S+).*", "$1");
        client = SynapClient.connect(new ClientOptions().endpoint(endpoint).key(KEY));
    }

    @AfterAll
    static void stopServer() {
        client.close();
        assertThat(server.close()).isTrue();
    }

    /** The name is that of the listeners' queue and room. */
    private static SpringApplicationBuilder application(String name, Class<?>... beans) {
        return new SpringApplicationBuilder(SynapAutoConfiguration.class, Calls.class)
                .sources(beans)
                .registerShutdownHook(false)
                .properties("name=" + name, "synap.endpoints=" + endpoint, "synap.key=" + KEY);
    }

    private static void publish(String name, String payload) {
        client.queues().blocking().publish(name, payload);
        client.rooms().blocking().publish(name, payload);
    }

    private static void awaitCalls(ConfigurableApplicationContext context, Object... expected) {
        await().atMost(WAIT_MAX)
                .untilAsserted(
                        () -> assertThat(context.getBean(Calls.class).arguments).containsExactlyInAnyOrder(expected));
    }

    private static Health health(ConfigurableApplicationContext context) {
        return context.getBean(HealthIndicator.class).health();
    }

    private static List<StoredMessage> deadLetters(String queue) {
        return client.queues()
                .blocking()
                .deadLetters()
                .list(queue, DeadLetterFilter.all(), 10, Optional.empty())
                .letters();
    }

    static final class Calls {
        final List<Object> arguments = new CopyOnWriteArrayList<>();
        final CountDownLatch release = new CountDownLatch(1);

        void accept(Object payload) throws IOException, InterruptedException {
            arguments.add(payload);
            switch (payload.toString()) {
                case "transient" -> throw new IOException("try again");
                case "permanent" -> throw new PermanentFailureException("give up");
                case "slow" -> assertThat(release.await(1, TimeUnit.MINUTES)).isTrue();
                default -> {}
            }
        }
    }

    abstract static class Listeners<T> {
        private final Calls calls;

        Listeners(Calls calls) {
            this.calls = calls;
        }

        @QueueListener(
                queue = "${name}",
                prefetch = "${prefetch:}",
                maxDeliveries = "2",
                backoffMin = "1ms",
                backoffMax = "${backoff:2ms}")
        void onMessage(T payload) throws IOException, InterruptedException {
            calls.accept(payload);
        }

        @GroupListener(
                room = "${name}",
                group = "g",
                prefetch = "${prefetch:}",
                maxDeliveries = "2",
                backoffMin = "1ms",
                backoffMax = "2ms")
        void onEvent(GroupDelivery<T> delivery) throws IOException, InterruptedException {
            calls.accept(delivery.value());
        }
    }

    static class TextListeners extends Listeners<String> {
        TextListeners(Calls calls) {
            super(calls);
        }
    }

    record Item(int id) {}

    static final class ItemListeners extends Listeners<List<Item>> {
        ItemListeners(Calls calls) {
            super(calls);
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {ObjectMapper.class, JsonMapper.class})
    void genericPayloadIsDecodedAndMalformedJsonIsDeadLettered(Class<?> mapper) {
        String name = mapper.getSimpleName();
        try (var context = application(name, ItemListeners.class, mapper).run()) {
            publish(name, "[{");
            publish(name, "[{\"id\":7}]");

            awaitCalls(context, List.of(new Item(7)), List.of(new Item(7)));
            await().until(() -> deadLetters(name).size() == 1);
        }
    }

    @Test
    void transientFailureIsRetriedAndPermanentFailureIsNot() {
        try (var context = application("retry", TextListeners.class).run()) {
            publish("retry", "transient");
            publish("retry", "permanent");

            await().until(() -> deadLetters("retry").size() == 2);
            await().until(() ->
                    client.rooms().group("retry", "g").blocking().deadLetters().count() == 2);
            awaitCalls(context, "transient", "transient", "transient", "transient", "permanent", "permanent");
            assertThat(deadLetters("retry"))
                    .anyMatch(letter -> letter.lastError().orElseThrow().contains("try again"));
        }
    }

    @Test
    void prefetchOfOneLeavesTheNextMessageToAnotherInstance() {
        try (var busy = application("prefetch", TextListeners.class).run("--prefetch=1")) {
            publish("prefetch", "slow");
            publish("prefetch", "next");
            awaitCalls(busy, "slow", "slow");

            try (var idle = application("prefetch", TextListeners.class).run()) {
                awaitCalls(idle, "next", "next");
            } finally {
                busy.getBean(Calls.class).release.countDown();
            }
        }
    }

    @Test
    void shutdownWaitsForRunningMethodsAndAcknowledgesTheirMessages() {
        try (var context = application("drain", TextListeners.class).run()) {
            Calls calls = context.getBean(Calls.class);
            SynapListeners listeners = context.getBean(SynapListeners.class);
            publish("drain", "slow");
            awaitCalls(context, "slow", "slow");

            CompletableFuture<Void> closed = CompletableFuture.runAsync(context::close);
            await().until(() -> !listeners.isRunning());
            assertThat(closed).isNotDone();
            calls.release.countDown();
            closed.join();
        }
        assertThat(client.queues()
                        .blocking()
                        .messages("drain", 1, Optional.empty())
                        .messages())
                .isEmpty();
        assertThat(client.rooms().group("drain", "g").blocking().pending()).isEmpty();
    }

    @Test
    void messagesThatOutlastTheGracePeriodGoToTheNextInstance() {
        for (boolean first : List.of(true, false)) {
            try (var context = application("grace", TextListeners.class).run("--synap.listener.grace=10ms")) {
                if (first) {
                    publish("grace", "slow");
                }
                awaitCalls(context, "slow", "slow");
            }
        }
        assertThat(deadLetters("grace")).isEmpty();
    }

    @Test
    void listenersCanBeStartedManuallyAndRestarted() {
        try (var context = application("manual", TextListeners.class).run("--synap.listener.auto-startup=false")) {
            SynapListeners listeners = context.getBean(SynapListeners.class);
            assertThat(listeners.isRunning()).isFalse();
            listeners.start();
            listeners.stop();
            assertThat(health(context).getStatus()).isEqualTo(Status.UP);
            publish("manual", "a");
            listeners.start();

            awaitCalls(context, "a", "a");
        }
    }

    @Scope(value = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
    static class ScopedListeners extends TextListeners {
        ScopedListeners(Calls calls) {
            super(calls);
        }
    }

    static final class Advice implements BeanPostProcessor {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            if (!(bean instanceof TextListeners)) {
                return bean;
            }
            ProxyFactory proxy = new ProxyFactory(bean);
            proxy.setProxyTargetClass(true);
            proxy.addAdvice((MethodInterceptor) call -> {
                if (call.getMethod().getName().equals("onMessage")) {
                    call.getArguments()[0] = "advised";
                }
                return call.proceed();
            });
            return proxy.getProxy();
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {TextListeners.class, ScopedListeners.class})
    void lazyBeanIsCalledThroughItsProxy(Class<?> bean) {
        try (var context = application(bean.getSimpleName(), bean, Advice.class)
                .lazyInitialization(true)
                .run()) {
            publish(bean.getSimpleName(), "plain");

            awaitCalls(context, "advised", "plain");
        }
    }

    record LimitedListener(Calls calls) {
        @QueueListener(queue = "limited", maxDeliveries = "1", inFlightMax = "5", rateMax = "100", ratePeriod = "2s")
        void onMessage(String payload) {
            calls.arguments.add(payload);
            if (calls.arguments.size() == 1) {
                throw new PostponeException(Duration.ofMillis(1));
            }
        }
    }

    @Test
    void queueListenerDeclaresLimitsAndPostponesWithoutUsingAnAttempt() {
        try (var context = application("limited", LimitedListener.class).run()) {
            client.queues().blocking().publish("limited", "a");

            awaitCalls(context, "a", "a");
            QueueSettings settings = client.queues().blocking().stats("limited").settings();
            assertThat(settings.inFlightMax()).hasValue(5);
            assertThat(settings.rateMax()).hasValue(100);
            assertThat(settings.ratePeriod()).contains(Duration.ofSeconds(2));
        }
    }

    record JobListeners(Calls calls) {
        @JobListener(type = "sum", attemptsMax = "2", inFlightMax = "5", rateMax = "${rate:100}", ratePeriod = "2s")
        Item sum(List<Item> items) {
            return new Item(items.stream().mapToInt(Item::id).sum());
        }

        @JobListener(type = "echo")
        String echo(Job<String> job) throws IOException {
            try {
                calls.accept(job.payload());
            } catch (InterruptedException e) {
                calls.arguments.add(job.isCancelled());
            }
            return job.payload() + "!";
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {ObjectMapper.class, JsonMapper.class})
    void jobListenerDeclaresItsTypeAtEachStartAndReturnsTheResult(Class<?> mapper) {
        for (int rate : List.of(100, 200)) {
            try (var context = application("jobs", JobListeners.class, mapper).run("--rate=" + rate)) {
                SynapJobs jobs = context.getBean(SynapJobs.class);

                assertThat(jobs.runAndWait("sum", List.of(new Item(3), new Item(4)), Item.class, WAIT_MAX)
                                .result())
                        .contains(new Item(7));
                assertThat(jobs.waitFor(jobs.run("echo", "plain text"), String.class, WAIT_MAX)
                                .result())
                        .contains("plain text!");
                assertThat(client.jobs().blocking().getType("sum"))
                        .extracting(JobType::attemptsMax, JobType::inFlightMax, JobType::rateMax, JobType::ratePeriod)
                        .containsExactly(2, 5, rate, Duration.ofSeconds(2));
            }
        }
    }

    @Test
    void cancelInterruptsTheJobListenerAndPermanentFailureReachesTheCaller() {
        try (var context =
                application("jobs", JobListeners.class, ObjectMapper.class).run()) {
            SynapJobs jobs = context.getBean(SynapJobs.class);
            String id = jobs.run("echo", "slow");
            awaitCalls(context, "slow");

            assertThat(jobs.cancel(id).status()).isEqualTo(JobStatus.CANCELLED);

            awaitCalls(context, "slow", true);
            assertThatThrownBy(() -> jobs.runAndWait("echo", "permanent", String.class, WAIT_MAX))
                    .isInstanceOf(JobFailedException.class)
                    .hasMessageContaining("give up");
        }
    }

    record TaggedListener(SynapClient synap, SynapJobs jobs) {
        @JobListener(
                type = "{shop}bill",
                fairnessInFlightMax = "2",
                dedupWindow = "1h",
                cron = "@every 300d",
                zone = "europe/berlin")
        void bill(Job<Item> job) {
            Transaction transaction = synap.transaction();
            transaction.kv().increment("{shop}billed");
            jobs.completeIn(transaction, job, new Item(job.payload().id() + 1));
            transaction.commitAndWait();
        }
    }

    @Test
    void jobOfATaggedTypeStartsAndCompletesInTransactions() {
        try (var context =
                application("jobs", TaggedListener.class, ObjectMapper.class).run()) {
            SynapJobs jobs = context.getBean(SynapJobs.class);
            Transaction transaction = context.getBean(SynapClient.class).transaction();
            CompletionStage<String> started = jobs.runIn(transaction, "{shop}bill", new Item(1), RunOptions.none());
            transaction.commitAndWait();
            String id = Caller.await(started);

            assertThat(jobs.waitFor(id, Item.class, WAIT_MAX).result()).contains(new Item(2));
            assertThat(jobs.getRun(id, Item.class).attempts()).isEqualTo(1);
            assertThat(client.kv().blocking().get("{shop}billed")).contains("1");
            assertThat(client.jobs().blocking().getType("{shop}bill"))
                    .extracting(JobType::fairnessInFlightMax, JobType::dedupWindow)
                    .containsExactly(2, Duration.ofHours(1));
            assertThat(client.jobs().blocking().getSchedule("shop.bill").timeZone())
                    .isEqualTo("Europe/Berlin");
        }
    }

    record CronListener(Calls calls) {
        @JobListener(type = "digest", cron = "0 7 1 1 *", zone = "Europe/Berlin", overlap = "${overlap:skip}")
        void digest() {
            calls.arguments.add("tick");
        }
    }

    @Test
    void cronListenerNeedsNoMapperAndItsPauseSurvivesARestart() {
        try (var context = application("cron", CronListener.class).run()) {
            client.jobs().blocking().runSchedule("digest");
            awaitCalls(context, "tick");
            client.jobs().blocking().pauseSchedule("digest");
        }
        application("cron", CronListener.class).run().close();

        assertThat(client.jobs().blocking().getSchedule("digest"))
                .extracting(Schedule::cron, Schedule::timeZone, Schedule::overlap, Schedule::paused)
                .containsExactly("0 7 1 1 *", "Europe/Berlin", ScheduleSettings.Overlap.SKIP, true);
    }

    static final class JobReturnsAStage {
        @JobListener(type = "t")
        CompletionStage<String> onJob() {
            return CompletableFuture.completedStage("");
        }
    }

    @Test
    void invalidJobListenerFailsTheStart() {
        assertThatThrownBy(application("q", JobReturnsAStage.class)::run)
                .hasStackTraceContaining("onJob is invalid: it must return the result itself");
        assertThatThrownBy(() -> application("q", CronListener.class).run("--overlap=never"))
                .hasStackTraceContaining("overlap must be allow or skip");
    }

    static final class ReturnsAStage {
        @QueueListener(queue = "q")
        CompletionStage<String> onMessage(String payload) {
            return CompletableFuture.completedStage(payload);
        }
    }

    @Test
    void invalidListenerOrPropertyFailsTheStart() {
        assertThatThrownBy(application("q", ReturnsAStage.class)::run)
                .hasStackTraceContaining("onMessage is invalid: it must be void");
        assertThatThrownBy(application("q", ItemListeners.class)::run)
                .hasStackTraceContaining("needs a Jackson mapper bean");
        assertThatThrownBy(() -> application("q", TextListeners.class).run("--backoff="))
                .hasStackTraceContaining("set both backoffMin");
        assertThatThrownBy(() -> application("q").run("--synap.user=ann")).hasStackTraceContaining("synap.password");
    }

    @Test
    void missingGrantFailsTheDeclarationOrElseTheHealthCheck() {
        Caller.await(client.command(
                "user.create", Arguments.none().text("username", "ann").text("password", KEY)));
        String[] login = {"--synap.key=", "--synap.user=ann", "--synap.password=" + KEY};

        assertThatThrownBy(() -> application("denied", TextListeners.class).run(login))
                .hasStackTraceContaining("synap.listener.declare=false")
                .hasStackTraceContaining("NO_PERMISSION");
        try (var context = application("denied", TextListeners.class)
                .properties("synap.listener.declare=false")
                .run(login)) {
            await().untilAsserted(
                            () -> assertThat(health(context).toString()).contains("DOWN", "onMessage", "onEvent"));
        }
    }

    @Test
    @SuppressWarnings("try") // The test releases the port early.
    void undeclaredListenersWaitForTheServerAndTheirQueue(@TempDir Path folder) throws IOException {
        // A bound socket accepts no connection, and no other process can take its port.
        try (Socket reserved = new Socket()) {
            reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            int port = reserved.getLocalPort();
            String[] absent = {"--synap.key=", "--synap.endpoints=127.0.0.1:" + port, "--synap.deadline=1s"};
            assertThatThrownBy(() -> application("late", TextListeners.class).run(absent))
                    .hasStackTraceContaining("NOT_CONNECTED");

            try (var context = application("late", TextListeners.class)
                    .properties("synap.listener.declare=false")
                    .run(absent)) {
                assertThat(health(context).getStatus()).isEqualTo(Status.DOWN);
                List<String> settings = List.of("http.port=" + port, "resp.enabled=false", "persistence.dir=" + folder);
                reserved.close();
                SynapServer late = SynapServer.start(SynapConfig.load(null, Map.of(), settings));
                try (SynapClient operator = SynapClient.over(late.transport(), new ClientOptions())) {
                    await().atMost(WAIT_MAX)
                            .until(() -> health(context).getStatus().equals(Status.UP));
                    operator.queues().blocking().create("late");
                    operator.queues().blocking().publish("late", "message");
                    operator.rooms().blocking().create("late");
                    operator.rooms().group("late", "g").blocking().configure(SharedGroupSettings.unchanged());
                    operator.rooms().blocking().publish("late", "event");

                    awaitCalls(context, "message", "event");
                    context.stop();
                } finally {
                    assertThat(late.close()).isTrue();
                }
            }
        }
    }

    @Test
    void wrongKeyFailsTheHealthCheckUnlessItIsDisabled() {
        try (var context = application("none").run("--synap.key=wrong")) {
            assertThat(health(context).getStatus()).isEqualTo(Status.DOWN);
        }
        try (var context = application("none").run("--management.health.synap.enabled=false")) {
            assertThat(context.containsBean("synapHealthIndicator")).isFalse();
        }
    }
}
