package io.synap.server.extension;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.extension.jobs.JobQueueFixture;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each write waits for an fsync, so the loops of the extensions write in batches. The change feed shows the writes. */
final class BatchedWritesTest {
    private static final int ITEMS = 16;

    private static LogServerFixture server;

    @BeforeAll
    static void start(@TempDir Path folder) {
        server = LogServerFixture.start(
                "persistence.enabled=true", "persistence.dir=" + folder, "jobs.webhook_hosts=[127.0.0.1]");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static String cursor() {
        return server.get("/api/v1/changes").ok().at("/metadata/cursor").asText();
    }

    private static List<JsonNode> changes(String cursor, String match, String operation) {
        return server.get("/api/v1/changes?limit=1000&match=" + match + "&cursor=" + cursor)
                .ok()
                .path("data")
                .valueStream()
                .filter(change -> change.path("operation").asText().equals(operation))
                .toList();
    }

    @Test
    void hardDeleteRefreshesTicketsInOneWriteAndTheChangeFeedHasNoneOfItsText() {
        String start = cursor();
        String id = server.newProject();
        String project = "/api/v1/projects/" + id;
        String file = server.post(project + "/files?wait=true", "ERROR export of Quixote failed")
                .ok()
                .path("id")
                .asText();
        IntStream.range(0, ITEMS)
                .forEach(i -> server.post(project + "/mcp/tickets", "{\"title\":\"T" + i + "\"}")
                        .ok());
        String cursor = cursor();

        Eventually.untilAskingRarely(() -> server.delete(project + "/files/" + file + "?hard=true")
                .ok()
                .path("removed")
                .asBoolean());

        assertThat(changes(cursor, "*tickets:" + id, "appended"))
                .map(change -> change.path("count").asInt())
                .containsExactly(ITEMS);
        assertThat(changes(start, "*" + id, "appended").toString())
                .contains("records:" + id)
                .doesNotContain("Quixote", "value");
    }

    @Test
    void dispatcherReceivesTheReadyJobsOfATypeTogether() {
        String url = server.url("/health");
        JobQueueFixture jobs = new JobQueueFixture(
                server, "'handler':'webhook','url':'" + url + "','attempts_max':1,'concurrency':" + ITEMS);
        jobs.queues.pause(jobs.name);
        IntStream.range(0, ITEMS).forEach(_ -> jobs.run("{}"));
        String cursor = cursor();

        jobs.queues.resume(jobs.name);
        Eventually.untilAskingRarely(() -> jobs.queues.length(jobs.name) == 0);

        assertThat(changes(cursor, "*" + jobs.type, "received")).isNotEmpty().hasSizeLessThan(ITEMS);
    }
}
