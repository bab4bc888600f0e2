package io.synap.server.extension.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.queue.QueueSettings;
import io.synap.client.transport.Call;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Transport;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.JobStorageNames;
import io.synap.jobs.JobService;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.MockHttpServer;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Events between two calls of the job service. The server's own service is stopped, and each test creates another. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class JobRacesTest {
    private static final LogServerFixture SERVER =
            LogServerFixture.start("jobs.webhook_hosts=[127.0.0.1]", "logs.enabled=false");
    private static final String WORKER = "'handler':'worker'";

    @BeforeAll
    static void stopBackgroundWork() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        // Only a service that has started recreates the queue.
        jobs.queues.forceDelete(jobs.name);
        Eventually.until(() -> jobs.queues.list().names().contains(jobs.name));
        SERVER.component(JobService.class).stop();
    }

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    /** Returns a service that runs the event after its first call of the command for the queue of the type. */
    private static JobService serviceWithEventAfter(String command, String type, Runnable event)
            throws ReflectiveOperationException {
        Field caller = SynapClient.class.getDeclaredField("caller");
        caller.setAccessible(true);
        Transport real = ((Caller) caller.get(SERVER.component(SynapClient.class))).transport();
        AtomicBoolean hasHappened = new AtomicBoolean();
        Transport transport = (Transport) Proxy.newProxyInstance(
                Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, (_, method, arguments) -> {
                    Object result = method.invoke(real, arguments);
                    if (method.getName().equals("send")
                            && arguments[0] instanceof Call<?> call
                            && call.command().name().equals(command)
                            && call.arguments().get("queue").text().equals(JobStorageNames.queueOf(type))
                            && !hasHappened.getAndSet(true)) {
                        var _ = call.join();
                        event.run();
                    }
                    return result;
                });
        return JobQueueFixture.newService(
                SERVER,
                SynapClient.over(transport, new ClientOptions()),
                Clock.systemUTC(),
                SERVER.component(HttpAndMailTransport.class));
    }

    private static Value callAsServer(String command, Arguments arguments) {
        return Caller.await(SERVER.component(SynapClient.class).command(command, arguments));
    }

    private static boolean hasJobHandler(String type) {
        return !callAsServer("queue.stats", Arguments.none().text("queue", JobStorageNames.queueOf(type)))
                .get("settings")
                .get("job_handler")
                .isNull();
    }

    @Test
    void repairKeepsTheLimitsOfAQueueWhoseMigrationEndsMeanwhile() throws ReflectiveOperationException {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        CompactedTable room = new CompactedTable(SERVER.component(SynapClient.class), JobStorageNames.ROOM);
        long row = room.put("result", "result/gone", Map.of("id", "gone", "value", 7));
        jobs.queues.forceDelete(jobs.name);
        jobs.queues.create(jobs.name, QueueSettings.none().maxDepth(77));
        JobService service = serviceWithEventAfter("queue.stats", jobs.type, () -> {
            var _ = callAsServer(
                    "queue.create", Arguments.none().text("queue", jobs.name).text("job_handler", "worker"));
            room.remove(row);
        });

        assertThat(service.repairQueue(jobs.type)).isTrue();

        assertThat(jobs.queues.stats(jobs.name).settings().maxDepth().orElse(0)).isEqualTo(77);
    }

    @Test
    void schedulerDoesNotWaitForTheRepairOfADeletedQueue() {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, WORKER);
        jobs.queues.forceDelete(jobs.name);
        Arguments tick =
                Arguments.none().text("type", jobs.type).text("schedule", "s").integer("tick_ms", 1000);

        assertThatThrownBy(() -> callAsServer("jobs.run", tick)).hasMessageContaining("QUEUE_NOT_FOUND");
        assertThat(jobs.get("/runs?type=" + jobs.type).path("data")).isEmpty();
    }

    @Test
    void queueAcceptsNoJobsBeforeItsTypeIsStored() throws ReflectiveOperationException {
        String type = "CLEANUP_LOGS";
        AtomicBoolean hadHandler = new AtomicBoolean(true);
        JobService service = serviceWithEventAfter("queue.create", type, () -> hadHandler.set(hasJobHandler(type)));

        assertThat(service.repairQueue(type)).isTrue();

        assertThat(hadHandler).isFalse();
        assertThat(hasJobHandler(type)).isTrue();
    }

    @Test
    void webhookIsNotCalledForAJobThatIsCancelledJustAfterItsDelivery() throws ReflectiveOperationException {
        List<String> calledIds = new CopyOnWriteArrayList<>();
        try (MockHttpServer receiver = new MockHttpServer(exchange -> {
            calledIds.add(String.valueOf(exchange.getRequestHeaders().getFirst("webhook-id")));
            MockHttpServer.respond(exchange, 200, "");
        })) {
            JobQueueFixture jobs = new JobQueueFixture(
                    SERVER, "'handler':'webhook','in_flight_max':1,'url':'http://127.0.0.1:" + receiver.port() + "/'");
            String cancelled = jobs.run("{}");
            String next = jobs.run("{}");
            JobService service = serviceWithEventAfter(
                    "queue.receive",
                    jobs.type,
                    () -> jobs.post("/runs/" + cancelled + "/cancel", "").ok());
            service.start();
            try {
                jobs.await(next, "completed");
            } finally {
                service.stop();
            }
            assertThat(calledIds).singleElement().asString().startsWith(next + "_");
        }
    }

    @Test
    @Tag("ci")
    void waitForTheLockOfAShardThatDoesNotRespondIsBounded() throws ReflectiveOperationException {
        JobQueueFixture jobs = new JobQueueFixture(SERVER, "{far}mail", WORKER);
        CompletableFuture<Boolean> locked = new CompletableFuture<>();
        CompletableFuture<Boolean> responded = new CompletableFuture<>();
        JobService service = serviceWithEventAfter("queue.stats", jobs.type, () -> {
            locked.complete(true);
            var _ = responded.join();
        });
        CompletableFuture<Boolean> holder = CompletableFuture.supplyAsync(() -> service.repairQueue(jobs.type));
        try {
            var _ = locked.join();
            assertThatThrownBy(() -> service.repairQueue(jobs.type)).hasMessageContaining("retry later");
        } finally {
            responded.complete(true);
        }
        assertThat(holder.join()).isTrue();
    }
}
