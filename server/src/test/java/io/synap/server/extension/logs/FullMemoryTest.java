package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.storage.ExtensionStorageBudget;
import io.synap.jobs.JobService;
import io.synap.logs.mining.worker.LogMiningWorker;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogsBudgetTest;
import io.synap.server.extension.jobs.JobQueueFixture;
import io.synap.server.lifecycle.extension.ExtensionRuntime;
import io.synap.server.testkit.MockHttpServer;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FullMemoryTest {
    @Test
    void builtInJobIsCompletedAboveTheMemoryLimit() {
        try (LogServerFixture server = LogServerFixture.start("memory.max=64mb")) {
            JobService service = server.extensions().getOrStartRuntime().get(JobService.class);
            service.stop();
            String type = "/api/v1/jobs/HEALTH_CHECK";
            String id = server.post(type + "/run", "").ok().path("id").asText();
            exceedReserve(server);

            service.start();
            Eventually.untilAskingRarely(
                    () -> server.get("/api/v1/jobs/runs/" + id).text().contains("completed"));
            JsonNode run = server.get("/api/v1/jobs/runs/" + id).ok();
            assertThat(run.path("attempts").asInt()).isEqualTo(1);
        }
    }

    @Test
    void jobsAreCompletedAndCancelledAtMaxmemory() {
        try (LogServerFixture server = LogServerFixture.start("memory.max=17mb")) {
            JobQueueFixture jobs = new JobQueueFixture(server, "'handler':'worker'");
            String done = jobs.run("{}");
            String unwanted = jobs.run("{}");
            String receipt = jobs.receive().receipt();
            fill(server);
            setMemoryMax(server, "16mb");

            assertThat(jobs.post("/" + jobs.type + "/run", "{}").code()).isEqualTo("OUT_OF_MEMORY");
            jobs.post("/" + jobs.type + "/progress", "{'receipt':'" + receipt + "','complete':true,'result':7}")
                    .ok();
            jobs.post("/runs/" + unwanted + "/cancel", "").ok();

            assertThat(server.get("/api/v1/jobs/runs/" + done).text()).contains("completed", "\"result\":7");
            assertThat(jobs.queues.length(jobs.name)).isZero();
        }
    }

    @Test
    void pendingLogLinesAndQueuedJobsAreStillProcessedAtMaxmemory() {
        try (LogServerFixture server = LogServerFixture.start("memory.max=16mb", "logs.worker_threads=0")) {
            JobService jobs = server.extensions().getOrStartRuntime().get(JobService.class);
            jobs.stop();
            String id = server.post("/api/v1/jobs/CLEANUP_LOGS/run", "")
                    .ok()
                    .path("id")
                    .asText();
            String project = server.newProject();
            server.post("/api/v1/projects/" + project + "/logs", LogsBudgetTest.lines(200))
                    .ok();
            fill(server);

            jobs.start();
            Eventually.untilAskingRarely(
                    () -> server.get("/api/v1/jobs/runs/" + id).text().contains("completed"));
            try (var _ = new LogMiningWorker(
                    server.client(), 1, 8 << 20, ExtensionStorageBudget.UNKNOWN, new LogAnalysisCounters())) {
                Eventually.until(() -> server.store().rooms(project).backlog().length() == 0);
            }
            assertThat(server.store().rooms(project).checkpoint().lines()).isEqualTo(200);
        }
    }

    @Test
    void deletingAnAnalysisOrFileOrJobTypeOrProjectStillWorksAtMaxmemory() {
        try (LogServerFixture server = LogServerFixture.start("memory.max=16mb")) {
            String project = "/api/v1/projects/" + server.newProject();
            String file = server.post(project + "/files?wait=true", LogsBudgetTest.lines(20))
                    .ok()
                    .path("id")
                    .asText();
            String analysis = server.post(project + "/analyses", "{\"wait\":true}")
                    .ok()
                    .path("id")
                    .asText();
            server.post("/api/v1/jobs", "{\"type\":\"t\",\"handler\":\"worker\"}")
                    .ok();

            fill(server);
            server.send("PUT", project, "{\"retention_bytes\":200000}").ok();
            for (String path : List.of(
                    project + "/analyses/" + analysis,
                    project + "/files/" + file + "?hard=true",
                    "/api/v1/jobs/t",
                    project + "?hard=true")) {
                fill(server);
                assertThat(server.delete(path).toString()).as(path).startsWith("200");
            }
        }
    }

    @Test
    void schedulesAndSourcesCanBeStoppedWhenMemoryIsFull() {
        try (LogServerFixture server = LogServerFixture.start("memory.max=16mb")) {
            sendAll(server, "20", """
                POST /jobs {'type':'t','handler':'worker'}
                POST /jobs/schedules {'id':'s','type':'t','cron':'@yearly'}
                POST /projects {'id':'p'}
                POST /projects/p/streaming/sources {'id':'s','type':'push'}
                POST /projects/p/alerts/channels {'id':'c','type':'room','room':'told'}
                POST /projects/p/alerts/rules {'id':'r','type':'pattern','channels':['c']}
                POST /projects/p/analyses {'wait':true}
                """);
            JsonNode share = server.post("/api/v1/projects/p/share", "{\"analysis_id\":\"latest\"}")
                    .ok();
            fill(server);

            assertThat(server.get(URI.create(share.path("url").asText()).getPath())
                            .status())
                    .isEqualTo(200);

            sendAll(server, "200", """
                POST /jobs/schedules/s/pause {}
                PUT /jobs/schedules/s {'cron':'0 0 29 2 *','missed':'skip'}
                POST /jobs/schedules/HEALTH_CHECK/pause {}
                PUT /jobs/t {'attempts_max':1}
                PUT /queues/%7Blogs%7D:jobs:t {'paused':true}
                PUT /streams/told {'retention':{'count':1}}
                POST /projects/p/streaming/sources/s/stop {}
                PUT /projects/p/alerts/rules/r {'enabled':false}
                PUT /projects/p/alerts/channels/c {'attempts_max':1}
                DELETE /projects/p/share/SHARE {}
                """.replace("SHARE", share.path("id").asText()));
            sendAll(server, "507", """
                POST /jobs/schedules {'id':'further','type':'t','cron':'@yearly'}
                PUT /jobs/schedules/s {'payload':'a larger payload'}
                """);
            assertThat(server.get("/api/v1/jobs/schedules/s").text()).contains("\"paused\":true", "0 0 29 2 *");
        }
    }

    @Test
    void alertWebhookIsStillSentWhenMemoryIsFull() throws IOException {
        CompletableFuture<String> notification = new CompletableFuture<>();
        MockHttpServer receiver = new MockHttpServer(exchange -> {
            notification.complete(MockHttpServer.readBody(exchange));
            exchange.sendResponseHeaders(204, -1);
        });
        try (receiver;
                LogServerFixture server = LogServerFixture.start("memory.max=16mb", "logs.webhook_hosts=[127.0.0.1]")) {
            sendAll(server, "201", """
                POST /projects {'id':'p'}
                POST /projects/p/alerts/channels {'id':'c','type':'webhook','url':'http://127.0.0.1:PORT'}
                POST /projects/p/alerts/rules {'id':'r','type':'query','query':'vector(1)','threshold':2,'delay_ms':0,'channels':['c']}
                """.replace("PORT", Integer.toString(receiver.port())));
            fill(server);

            sendAll(server, "200", "PUT /projects/p/alerts/rules/r {'threshold':0,'interval_ms':1000}");

            Eventually.untilAskingRarely(() -> {
                assertThat(server.get("/api/v1/projects/p/alerts/rules/r").text())
                        .doesNotContain("OUT_OF_MEMORY");
                return server.get("/api/v1/projects/p/alerts/history").text().contains("firing");
            });
            assertThat(notification)
                    .succeedsWithin(Duration.ofMinutes(1))
                    .asString()
                    .contains("alert.firing");
            sendAll(
                    server,
                    "507",
                    "POST /projects/p/alerts/channels {'id':'d','type':'webhook','url':'" + server.url("/") + "'}");
            assertThat(server.get("/api/v1/queues").text())
                    .contains("notifications:p:c")
                    .doesNotContain("notifications:p:d");
        }
    }

    /** Each line has a method, a path and JSON with single quotes. */
    private static void sendAll(LogServerFixture server, String status, String requests) {
        assertThat(requests.lines()).allSatisfy(line -> {
            String[] parts = line.replace('\'', '"').split(" ", 3);
            assertThat(server.send(parts[0], "/api/v1" + parts[1], parts[2]).toString())
                    .startsWith(status);
        });
    }

    @Test
    void alertDeliveryToAStreamWaitsForFreeMemoryInsteadOfBeingDeadLettered() {
        try (LogServerFixture server = LogServerFixture.start("memory.max=16mb")) {
            sendAll(server, "201", """
                POST /projects {'id':'p'}
                POST /projects/p/alerts/channels {'id':'c','type':'room','room':'told','attempts_max':1,'backoff_ms':100}
                POST /projects/p/alerts/rules {'id':'r','type':'query','query':'vector(1)','threshold':2,'delay_ms':0,'channels':['c']}
                """);
            fill(server);
            sendAll(server, "200", "PUT /projects/p/alerts/rules/r {'threshold':0,'interval_ms':1000}");
            Eventually.untilAskingRarely(() ->
                    server.get("/api/v1/projects/p/alerts/channels/c").text().contains("maxmemory"));
            assertThat(server.client()
                            .queues()
                            .blocking()
                            .stats("{logs}:notifications:p:c")
                            .deadLetters())
                    .isZero();

            setMemoryMax(server, "64mb");
            Eventually.untilAskingRarely(
                    () -> server.get("/api/v1/streams/told/events").text().contains("alert.firing"));
        }
    }

    @Test
    void manuallyTriggeredAlertIsQueuedAtMaxmemoryAndDeliveredOnceMemoryIsFree() {
        try (LogServerFixture server = LogServerFixture.start("memory.max=16mb")) {
            sendAll(server, "201", """
                POST /projects {'id':'p'}
                POST /projects/p/alerts/channels {'id':'c','type':'room','room':'told','backoff_ms':100}
                """);
            fill(server);

            assertThat(server.send("POST", "/api/v1/projects/p/alerts/channels/c/test", "{}")
                            .text())
                    .contains("\"status\":\"waiting\"");

            setMemoryMax(server, "64mb");
            Eventually.untilAskingRarely(
                    () -> server.get("/api/v1/streams/told/events").text().contains("This is a test"));
        }
    }

    @Test
    void missingDeliveryQueueOfAnAlertChannelDoesNotPreventStartupAtMaxmemory() {
        try (LogServerFixture server = LogServerFixture.start("memory.max=64mb")) {
            String channels = "/api/v1/projects/shop/alerts/channels";
            server.post("/api/v1/projects", "{\"id\":\"shop\"}").ok();
            server.post(channels, "{\"id\":\"ops\",\"type\":\"room\",\"room\":\"alerts\"}")
                    .ok();
            ExtensionRuntime analysis = server.extensions().getOrStartRuntime();
            analysis.stop();
            server.client().queues().blocking().forceDelete("{logs}:notifications:shop:ops");
            exceedReserve(server);

            analysis.start();

            assertThat(server.delete(channels + "/ops").ok().path("deleted").asBoolean())
                    .isTrue();
        }
    }

    private static void exceedReserve(LogServerFixture server) {
        IntStream.range(0, 60).forEach(i -> server.client().kv().blocking().set("k" + i, "x".repeat(500_000)));
        setMemoryMax(server, "16mb");
    }

    private static void fill(LogServerFixture server) {
        for (int bytes = 500_000; bytes > 0; ) {
            boolean isFull = server.send("PUT", "/api/v1/kv/" + LogServerFixture.newId(), "x".repeat(bytes))
                            .status()
                    == 507;
            bytes /= isFull ? 10 : 1;
        }
    }

    private static void setMemoryMax(LogServerFixture server, String size) {
        server.send("PUT", "/api/v1/config/memory.max", "{\"value\":\"" + size + "\"}")
                .ok();
    }
}
