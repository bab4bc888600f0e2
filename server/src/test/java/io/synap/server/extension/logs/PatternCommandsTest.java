package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.logs.ingest.LogIngester;
import io.synap.logs.parse.RawLogLine;
import io.synap.server.extension.LogServerFixture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PatternCommandsTest {
    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = server.newProject();
    private final String patterns = "/api/v1/projects/" + project + "/patterns";

    @BeforeEach
    void addLines() {
        add("info", "page 1 gave 200", "page 2 gave 200", "page 3 gave 500", "cache is warm", "cache is warm");
        add("error", "the cache is gone");
    }

    private void add(String level, String... messages) {
        LogIngester ingester = new LogIngester(server.store(), project, "app", "http");
        for (String each : messages) {
            ingester.add(RawLogLine.of("{\"level\":\"" + level + "\",\"message\":\"" + each + "\"}"));
        }
        await(ingester.commit("", true));
    }

    private void await(long offset) {
        assertThat(server.store().rooms(project).awaitCommit(offset, Duration.ofMinutes(1)))
                .isTrue();
    }

    /** The answer is 202 on a slow machine, so this waits for the worker. */
    private void edit(String method, String path, String body) {
        LogServerFixture.Answer answer = server.send(method, patterns + path, body, "Content-Type", "application/json");
        assertThat(answer.ok().path("applied").asBoolean()).isEqualTo(answer.status() == 200);
        var rooms = server.store().rooms(project);
        await(rooms.backlog().nextOffset() - 1);
        var _ = rooms.awaitCheckpoint(each -> each.remineOffset() < 0, Duration.ofMinutes(1));
    }

    private List<String> list(String query) {
        return server.get(patterns + query)
                .ok()
                .path("data")
                .valueStream()
                .map(each -> each.path("count") + " " + each.path("template").asText())
                .toList();
    }

    private String id(String keyword) {
        return server.get(patterns + "?search=" + keyword).ok().at("/data/0/id").asText();
    }

    @Test
    void logPatternListAppliesFiltersAndHidesIgnoredPatternsByDefault() {
        assertThat(list("")).containsExactly("3 page <*> gave <*>", "2 cache is warm", "1 the cache is gone");
        assertThat(list("?severity=error")).containsExactly("1 the cache is gone");
        assertThat(list("?count__lt=3&order_by=template&order=desc&limit=1")).containsExactly("1 the cache is gone");

        String warm = id("warm");
        edit("PATCH", "/" + warm, "{\"name\":\"noise\",\"ignored\":true}");
        add("info", "cache is warm");
        assertThat(list("?search=cache")).containsExactly("1 the cache is gone");
        assertThat(list("?ignored=true&name=noise")).containsExactly("3 cache is warm");
        edit("PATCH", "/" + warm, "{\"name\":null,\"ignored\":false}");
        assertThat(list("?name__isnull=true")).hasSize(3);
    }

    @Test
    void semanticSearchMatchesTemplatesAndNamesButSkipsIgnoredPatterns() {
        String search = patterns.replace("/patterns", "/pattern-search?question=");
        String gone = id("gone");
        assertThat(server.get(search + "what+is+missing")
                        .ok()
                        .at("/matches/0/id")
                        .asText())
                .isEqualTo(gone);

        edit("PATCH", "/" + gone, "{\"name\":\"Varnish\"}");
        assertThat(server.get(search + "varnish").ok().findValuesAsText("id")).containsExactly(gone);
        edit("PATCH", "/" + gone, "{\"ignored\":true}");
        assertThat(server.get(search + "varnish").ok().path("matches")).isEmpty();
        assertThat(server.get(search).code()).isEqualTo("INVALID_ARGUMENT");
    }

    @Test
    void mergedLogPatternIsFoundByEitherOriginalIdAndHasTheRecordsOfBoth() {
        String warm = id("warm");
        String gone = id("gone");
        edit("POST", "/merge", "{\"ids\":[\"" + warm + "\",\"" + gone + "\"]}");

        JsonNode merged = server.get(patterns + "/" + gone).ok();
        assertThat(merged.path("id").asText()).isEqualTo(warm);
        assertThat(list("?severity=error")).containsExactly("3 <*> cache is <*>");
        String records = "/api/v1/projects/" + project + "/logs?pattern_id=" + warm;
        assertThat(server.get(records).ok().path("data")).hasSize(3);
        edit("POST", "/" + warm + "/split", "{}");
        assertThat(list("")).hasSize(3);
    }

    @Test
    void rerunningPatternMiningAfterAPatternSplitReassignsExistingRecords() {
        String page = id("page");
        edit("POST", "/" + page + "/split", "{\"variable\":2}");
        edit("POST", "/remine", "{}");
        assertThat(list("?split_from=" + page)).containsExactly("2 page <*> gave 200", "1 page <*> gave 500");

        edit("DELETE", "/" + page + "/split", "");
        assertThat(list("?search=page")).containsExactly("3 page <*> gave <*>");
    }

    @Test
    void invalidRequestsAreRejectedWithAReason() {
        String page = patterns + "/" + id("page");
        assertThat(server.get(patterns + "/nothing").code()).isEqualTo("PATTERN_NOT_FOUND");
        assertThat(server.delete(patterns + "/p0123456789abcdef/split").code()).isEqualTo("PATTERN_NOT_FOUND");
        assertThat(server.send("PATCH", page, "{}").text()).contains("name or ignored is missing");
        assertThat(server.send("PATCH", page, "{\"name\":\"a\\nb\"}").text()).contains("no control characters");
        assertThat(server.post(patterns + "/merge", "{\"ids\":[1,2]}").text()).contains("ids must be an array");
    }
}
