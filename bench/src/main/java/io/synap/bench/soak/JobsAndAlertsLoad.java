package io.synap.bench.soak;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.synap.bench.load.BenchHttpClient;
import io.synap.bench.soak.SoakFindings.Kind;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * The extra load of an overnight run: jobs, a cron schedule, and a simulated service with incidents in its logs and
 * requests. It also serves the webhook that receives the alerts. Confined to the measuring thread.
 */
final class JobsAndAlertsLoad implements AutoCloseable {
    /** Server settings that fill the job history and close monitoring windows within the warm-up. */
    static final List<String> SETTINGS =
            List.of("jobs.history_max=100", "monitor.windows.grace_minutes=2", "logs.webhook_hosts=[127.0.0.1]");

    /** Faster schedules for the built-in jobs: about eight times as often, and twice an hour for the daily one. */
    private static final Map<String, String> MAINTENANCE_SCHEDULES =
            Map.of("PROCESS_RAW_METRICS", "*/2 * * * *", "HEALTH_CHECK", "*/8 * * * *", "CLEANUP_LOGS", "*/30 * * * *");

    /**
     * Alert rules that the background load does not trigger: it logs continuously, with 120 errors per minute and 2.5 %
     * failed requests.
     */
    private static final Map<String, String> RULES = Map.of(
            "errors", "'type':'rate','level':'error','threshold':250,'window_ms':60000",
            "failing", "'type':'requests','metric':'error_rate','threshold':0.1,'window_ms':60000",
            "silence", "'type':'absence','window_ms':180000");

    private static final int JOBS_PER_SECOND = 4;
    private static final int BATCHES_PER_SECOND = 2;
    private static final int LINES = 20;
    private static final int BURST_LINES = 500;
    private static final int BURST_REQUESTS = 3_000;
    private static final String PROJECT = "shop";
    private static final String ALERTS_PATH = "/projects/" + PROJECT + "/alerts";
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final InstantSource CLOCK = InstantSource.system();

    private final SoakContext context;
    private final SynapClient client;
    private final BenchHttpClient api;
    private final HttpServer webhook;
    private final Map<String, IncidentInjectionLoad> incidentLoadsByRule = new ConcurrentHashMap<>();

    /** The notification ids seen so far. Confined to the webhook's thread. */
    private final Set<String> notifications = new HashSet<>();

    JobsAndAlertsLoad(SoakContext context, SynapClient client) throws IOException {
        this.context = context;
        this.client = client;
        api = new BenchHttpClient(context.node(0).httpPort());
        webhook = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", this::receive);
        webhook.start();
    }

    /** Creates the job types, the schedule and the alert rules, and returns the load runners. */
    List<FixedRateLoadRunner> createRunners(MessagingSoakLoads soakLoads, HttpClient http) throws IOException {
        SoakLoad jobs = createJobLoad(soakLoads);
        SoakLoad ticks = createCronLoad(soakLoads);
        for (Map.Entry<String, String> schedule : MAINTENANCE_SCHEDULES.entrySet()) {
            var _ = call(
                    "jobs.update_schedule",
                    Arguments.none().text("id", schedule.getKey()).text("cron", schedule.getValue()));
        }
        client.logs().blocking().createProject(PROJECT);
        int port = webhook.getAddress().getPort();
        post(ALERTS_PATH + "/channels", "{'id':'ops','type':'webhook','url':'http://127.0.0.1:" + port + "/'}");
        for (Map.Entry<String, String> rule : RULES.entrySet()) {
            // A cooldown would hide an alert that fires twice.
            post(
                    ALERTS_PATH + "/rules",
                    "{'id':'%s',%s,'interval_ms':2000,'cooldown_ms':0,'channels':['ops']}"
                            .formatted(rule.getKey(), rule.getValue()));
        }
        ApiMonitoringLoad monitoringLoad = createMonitoringLoad(http);
        return List.of(
                new FixedRateLoadRunner("jobs", JOBS_PER_SECOND, /* timed= */ true, jobs),
                new FixedRateLoadRunner("schedule", 1, /* timed= */ false, ticks),
                incidentRunner("errors", () -> sendLogLines(LINES, 1), () -> sendLogLines(BURST_LINES, BURST_LINES)),
                incidentRunner("failing", monitoringLoad, () -> monitoringLoad.send(BURST_REQUESTS, BURST_REQUESTS)));
    }

    private SoakLoad createJobLoad(MessagingSoakLoads soakLoads) throws IOException {
        AckedWriteVerifier verifier = context.verifier("jobs");
        soakLoads.startWorker(
                createJobType("work"),
                delivery -> MessagingSoakLoads.handleDelivery(
                        verifier,
                        JSON.readTree(delivery.payload()).path("payload").asText(),
                        delivery.deliveryCount()));
        return new DeliveryCheckedLoad(verifier, (_, value) -> {
            var _ = call("jobs.run", Arguments.none().text("type", "work").json("payload", '"' + value + '"'));
        });
    }

    /** Schedules a job for every second (a "tick"), and returns the load that verifies the delivery of the ticks. */
    private SoakLoad createCronLoad(MessagingSoakLoads soakLoads) throws IOException {
        String queue = createJobType("tick");
        JsonNode schedule = post(
                "/jobs/schedules",
                "{'id':'" + ScheduleTickVerifier.SCHEDULE
                        + "','type':'tick','cron':'* * * * * *','missed':'all','missed_max':1000}");
        ScheduleTickVerifier ticks = new ScheduleTickVerifier(
                Instant.ofEpochMilli(schedule.path("next_ms").asLong()), CLOCK, context.findings());
        soakLoads.startWorker(
                queue,
                delivery -> ticks.received(
                        JSON.readTree(delivery.payload()).path("id").asText(), delivery.messageId()));
        return ticks;
    }

    /** Registers a job type, and returns the name of its queue. */
    private String createJobType(String name) throws IOException {
        return post("/jobs", "{'type':'" + name + "','handler':'worker','attempts_max':20,'backoff_ms':100}")
                .path("queue")
                .asText();
    }

    /**
     * Creates the load that posts API request records to the nodes in turn, and checks the aggregated request counts.
     */
    private ApiMonitoringLoad createMonitoringLoad(HttpClient http) {
        AtomicLong nextNode = new AtomicLong();
        return new ApiMonitoringLoad(
                records -> {
                    URI uri = URI.create("http://127.0.0.1:"
                            + context.node(nextNode.getAndIncrement()).httpPort() + "/api/v1/projects/" + PROJECT
                            + "/requests");
                    StorageSoakLoads.send(
                            http,
                            HttpRequest.newBuilder(uri)
                                    .timeout(SoakContext.DEADLINE)
                                    .POST(HttpRequest.BodyPublishers.ofString(records)),
                            /* mayBeMissing= */ false);
                },
                (from, to) -> call(
                                "monitor.get_aggregate",
                                Arguments.none()
                                        .text("project", PROJECT)
                                        .text("startDate", Long.toString(from))
                                        .text("endDate", Long.toString(to)))
                        .get("total")
                        .get("trafficCount")
                        .integer(),
                CLOCK,
                context.findings());
    }

    private void sendLogLines(int count, int errors) {
        long order = CLOCK.millis();
        List<String> lines = IntStream.range(0, count)
                .mapToObj(i -> i < errors
                        ? "ERROR payment " + (order + i) + " has timed out"
                        : "INFO order " + (order + i) + " is paid")
                .toList();
        client.logs().blocking().send(PROJECT, "till", lines);
    }

    /**
     * Creates and registers the load for one alert rule: steady background traffic, with occasional bursts (the
     * incidents) that must each fire one alert.
     */
    private FixedRateLoadRunner incidentRunner(String rule, SoakLoad background, SoakLoad burst) {
        IncidentInjectionLoad load = new IncidentInjectionLoad(
                rule, background, burst, context.plan().length(), CLOCK, context.findings());
        incidentLoadsByRule.put(rule, load);
        return new FixedRateLoadRunner(rule, BATCHES_PER_SECOND, /* timed= */ false, load);
    }

    /** Handles a webhook call. Notifications are deduplicated by id, because they can be redelivered after a kill. */
    private void receive(HttpExchange exchange) throws IOException {
        try (exchange) {
            JsonNode notification = JSON.readTree(exchange.getRequestBody());
            if (notifications.add(notification.path("id").asText())) {
                IncidentInjectionLoad incidentLoad =
                        incidentLoadsByRule.get(notification.at("/data/rule").asText());
                if (incidentLoad == null) {
                    context.findings().fault(Kind.ERROR, "an alert has come without an incident: " + notification);
                } else {
                    incidentLoad.onNotification(
                            notification.path("type").asText().equals("alert.firing"));
                }
            }
            exchange.sendResponseHeaders(204, -1);
        }
    }

    /**
     * Sends a POST to the API.
     *
     * @param json the body, with single quotes in place of double quotes
     */
    private JsonNode post(String path, String json) throws IOException {
        return api.post("/api/v1" + path, json.replace('\'', '"'));
    }

    private Value call(String command, Arguments arguments) {
        return client.command(command, arguments).toCompletableFuture().join();
    }

    @Override
    public void close() {
        webhook.stop(0);
    }
}
