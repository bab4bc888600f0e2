package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.extension.LogServerFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LogRecordsApiTest {
    private final LogServerFixture server = LogServerFixture.shared();
    private final String id = server.newProject();
    private final String logs = "/api/v1/projects/" + id + "/logs";

    private String upload(String project, String lines) {
        return server.post("/api/v1/projects/" + project + "/files?wait=true", lines)
                .ok()
                .get("id")
                .asText();
    }

    private List<String> messages(String query) {
        return server.get(logs + "?order=asc&" + query).ok().findValuesAsText("message");
    }

    private List<String> allPages(String path, String field) {
        List<String> all = new ArrayList<>();
        for (String cursor = ""; cursor != null; ) {
            JsonNode page = server.get(path + cursor).ok();
            page.get("data").forEach(record -> all.add(record.get(field).asText()));
            JsonNode next = page.at("/metadata/cursor");
            cursor = next.isNull() ? null : "&cursor=" + next.asText();
        }
        return all;
    }

    @Test
    void logRecordsCanBeFilteredByLevelAttributeAndTimestamp() {
        String source = upload(id, """
            {"time":"2026-01-01T10:00:00Z","level":"info","msg":"cache is warm","status":200}
            {"time":"2026-01-01T11:00:00Z","level":"error","msg":"Disk is full","status":507}
            """);
        upload(id, "no header here");

        assertThat(messages("level__gte=warn")).containsExactly("Disk is full");
        assertThat(messages("attributes.status=200")).containsExactly("cache is warm");
        assertThat(messages("search=full+DISK")).containsExactly("Disk is full");
        assertThat(messages("source__ne=" + source)).containsExactly("no header here");
        assertThat(messages("from=2026-01-01T10:00:00Z&to=2026-01-01T11:00:00Z"))
                .containsExactly("cache is warm");
        assertThat(messages("offset=1&limit=1")).containsExactly("Disk is full");
        JsonNode newest = server.get(logs + "?limit=1").ok();
        assertThat(newest.at("/metadata/total").asInt()).isEqualTo(3);
        assertThat(newest.at("/data/0/attributes/log.record.template").asText()).isEqualTo("no header here");
    }

    @Test
    void patternFilterIncludesRecordsOfMergedPatterns() {
        upload(id, "cache is warm\nthe disk has no space left\nbye");
        List<String> ids = server.get(logs + "?order=asc").ok().findValuesAsText("pattern_id");
        assertThat(messages("pattern_id=" + ids.get(0))).containsExactly("cache is warm");

        server.post(
                        "/api/v1/projects/" + id + "/patterns/merge",
                        "{\"ids\":[\"" + ids.get(0) + "\",\"" + ids.get(1) + "\"]}")
                .ok();

        assertThat(messages("pattern_id=" + ids.get(0))).containsExactly("cache is warm", "the disk has no space left");
    }

    @Test
    void paginationReturnsEachRecordOnceInArrivalOrder() {
        List<String> lines =
                IntStream.range(0, 6000).mapToObj(number -> "job " + number).toList();
        upload(id, String.join("\n", lines));

        assertThat(allPages(logs + "?limit=900&order=asc", "body")).isEqualTo(lines);
        assertThat(allPages(logs + "?limit=7&body__endswith=00", "body"))
                .isEqualTo(lines.reversed().stream()
                        .filter(line -> line.endsWith("00"))
                        .toList());
        assertThat(server.get(logs + "?limit=1").ok().at("/metadata/total").isNull())
                .isTrue();
    }

    @Test
    void recordsOfSeveralProjectsAreMergedByArrivalTime() {
        String other = server.newProject();
        for (int i = 0; i < 4; i++) {
            upload(i % 2 == 0 ? id : other, "a " + i + "\nb " + i);
        }
        String both = "/api/v1/logs?limit=3&project__in=" + id + "," + other;

        assertThat(allPages(both + "&order=asc", "received_ms")).hasSize(8).isSorted();
        assertThat(allPages(both, "body"))
                .doesNotHaveDuplicates()
                .isEqualTo(allPages(both + "&order=asc", "body").reversed());
    }

    @Test
    void pageOfLargeRecordsIsCappedBySize() {
        upload(id, ("x".repeat(60_000) + "\n").repeat(40));

        assertThat(server.get(logs).ok().get("data").size()).isLessThan(40);
        assertThat(allPages(logs + "?limit=100", "id")).hasSize(40).doesNotHaveDuplicates();
    }

    @Test
    void invalidArgumentsAreRejectedEvenInAnEmptyProject() {
        assertThat(server.get(logs + "?colour__eq=red").code()).isEqualTo("INVALID_ARGUMENT");
        assertThat(server.get(logs + "?order_by=level").code()).isEqualTo("INVALID_ARGUMENT");
        assertThat(server.get(logs + "?cursor=asc.1.0.0.a").code()).isEqualTo("INVALID_CURSOR");
    }
}
