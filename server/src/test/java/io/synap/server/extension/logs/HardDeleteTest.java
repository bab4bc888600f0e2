package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.room.Trim;
import io.synap.logs.store.LogProjectRooms;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** After the hard delete of a file, no derived data shows its text. JSON is written with single quotes. */
@Timeout(120)
final class HardDeleteTest {
    private static final String SECRET = "Quixote";
    private static final String WRONG = AnalysisFixture.log(3, _ -> "ERROR export of patient Zelda Quixote failed");
    private static final String KEPT = AnalysisFixture.log(4, i -> "ERROR order " + i + " could not be charged");

    private final LogServerFixture server = LogServerFixture.shared();
    private final AnalysisFixture project = AnalysisFixture.of(server);

    private JsonNode send(String method, String path, String json) {
        return server.send(method, project.path(path), json.replace('\'', '"')).ok();
    }

    private JsonNode get(String path) {
        return send("GET", path, "");
    }

    private String upload(String log) {
        return send("POST", "/files?wait=true", log).path("id").asText();
    }

    private void remove(String file) {
        server.removeFile(project.path("/files/" + file));
    }

    private String patternWith(String word) {
        return get("/patterns")
                .path("data")
                .valueStream()
                .filter(pattern -> pattern.path("template").asText().contains(word))
                .findFirst()
                .orElseThrow()
                .path("id")
                .asText();
    }

    private String analyse(String json) {
        return project.completed(json).path("id").asText();
    }

    @Test
    void patternsKeepOnlyTheCountsExamplesAndValuesOfOtherFiles() {
        upload(KEPT);
        String file = upload(WRONG + AnalysisFixture.log(2, _ -> "ERROR order 987654 could not be charged"));
        String shared = "/patterns/" + patternWith("charged");
        send("PATCH", shared, "{'name':'Payments'}");
        assertThat(get(shared).toString()).contains("987654");

        remove(file);

        assertThat(get("/patterns").path("data")).hasSize(1);
        assertThat(get(shared).toString()).contains("Payments").doesNotContain("987654");
        assertThat(get(shared).path("count").asInt()).isEqualTo(4);
    }

    private void expireAllRecords() {
        var _ = server.store().rooms(project.project()).records().trim(new Trim.KeepEvents(0));
    }

    private Map<String, Integer> counts() {
        return get("/patterns")
                .path("data")
                .valueStream()
                .collect(Collectors.toMap(
                        pattern -> pattern.path("template").asText(),
                        pattern -> pattern.path("count").asInt()));
    }

    @Test
    void patternsKeepTheCountsOfExpiredRecordsOfOtherFiles() {
        upload(KEPT + AnalysisFixture.log(2, _ -> "WARN the cache is cold"));
        expireAllRecords();
        upload(KEPT);
        String file = upload(WRONG + AnalysisFixture.log(2, _ -> "ERROR order 987654 could not be charged"));

        remove(file);

        assertThat(counts()).isEqualTo(Map.of("order <*> could not be charged", 8, "the cache is cold", 2));
        JsonNode shared = get("/patterns/" + patternWith("charged"));
        assertThat(shared.toString()).contains("order 0").doesNotContain("987654");
        assertThat(shared.path("timeline").findValues("count").stream()
                        .mapToInt(JsonNode::asInt)
                        .sum())
                .isEqualTo(8);
    }

    @Test
    void textOfAnExpiredFileGoesWhileTheCountsOfOtherExpiredFilesStay() {
        List<String> copies = List.of(upload(WRONG), upload(WRONG));
        upload(KEPT + AnalysisFixture.log(2, _ -> "WARN the cache is cold"));
        String file = upload(AnalysisFixture.log(2, _ -> "ERROR order 987654 could not be charged"));
        expireAllRecords();

        copies.forEach(this::remove);
        remove(file);

        assertThat(counts()).hasSize(2).containsEntry("the cache is cold", 2);
        assertThat(get("/patterns/" + patternWith("cold")).path("examples")).isNotEmpty();
        assertThat(get("/patterns/" + patternWith("charged")).toString()).doesNotContain("987654");
    }

    @Test
    void remineKeepsTheCountsOfExpiredRecordsUnlessItResetsThem() {
        upload(KEPT + AnalysisFixture.log(2, _ -> "WARN the cache is cold"));
        expireAllRecords();
        upload(KEPT);
        send("POST", "/patterns/" + patternWith("charged") + "/split", "{'variable':1}");

        remine("{}");
        remine("{}");

        assertThat(counts())
                .hasSize(6)
                .containsEntry("the cache is cold", 2)
                .containsEntry("order 3 could not be charged", 1)
                .containsEntry("order <*> could not be charged", 4);
        remine("{'reset_counts':true}");
        assertThat(counts().values().stream().mapToInt(count -> count).sum()).isEqualTo(4);
    }

    private void remine(String json) {
        send("POST", "/patterns/remine", json);
        LogProjectRooms rooms = server.store().rooms(project.project());
        Eventually.until(
                () -> rooms.backlog().length() == 0 && rooms.checkpoint().remineOffset() < 0);
    }

    @Test
    void noQueryShowsTheTokensOrFieldValuesOfTheFile() {
        upload("level=error msg=charged patient=Sancho\n");
        String file = upload("level=error msg=exported patient=" + SECRET + "\n");
        List<String> queries = List.of(
                "/logs",
                "/search?from=0",
                "/search/values?from=0&field=attributes.patient",
                "/loki/api/v1/detected_field/patient/values?query=%7Bsource%3D~%22.%2B%22%7D");
        for (String query : queries) {
            Eventually.untilAskingRarely(() -> get(query).toString().contains(SECRET));
        }

        remove(file);

        for (String query : queries) {
            assertThat(get(query).toString()).as(query).contains("Sancho").doesNotContainIgnoringCase(SECRET);
        }
    }

    @Test
    void editedPatternAndItsCorrectionGoWithTheFile() {
        upload(KEPT);
        String file = upload(WRONG);
        send("PATCH", "/patterns/" + patternWith(SECRET), "{'name':'Exports'}");
        for (String word : List.of(SECRET, "charged")) {
            send("PUT", "/patterns/" + patternWith(word) + "/correction", "{'severity':'low'}");
        }

        remove(file);

        assertThat(get("/patterns").toString()).contains("charged").doesNotContain(SECRET);
        assertThat(get("/classes/corrections").toString()).contains("charged").doesNotContain(SECRET);
    }

    @Test
    void mergedPatternKeepsItsIdNameAndOtherParts() {
        upload(KEPT + AnalysisFixture.log(2, _ -> "WARN the cache is cold"));
        String file = upload(WRONG);
        String id = patternWith(SECRET);
        send(
                "POST",
                "/patterns/merge",
                "{'ids':['%s','%s','%s']}".formatted(id, patternWith("charged"), patternWith("cold")));
        send("PATCH", "/patterns/" + id, "{'name':'Noise'}");

        remove(file);

        assertThat(get("/patterns").path("data")).hasSize(1);
        assertThat(get("/patterns/" + id).toString()).contains("Noise").doesNotContain(SECRET);
        assertThat(get("/patterns/" + id).path("count").asInt()).isEqualTo(6);
    }

    @Test
    void onlyTheAnalysesThatReadTheFileAreRemovedWithTheirLinks() {
        String other = upload(KEPT);
        String file = upload(WRONG);
        String hidden = analyse("{'file':'" + file + "'}");
        send("DELETE", "/analyses/" + hidden, "");
        ShareLinkFixture shares = new ShareLinkFixture(project, analyse("{}"));
        String link = shares.create("").path();
        List<String> unrelated = List.of(analyse("{'file':'" + other + "'}"), analyse("{'source':'" + other + "'}"));
        assertThat(server.get(link).text()).contains(SECRET);

        remove(file);

        assertThat(project.list("").path("data").findValuesAsText("id")).hasSameElementsAs(unrelated);
        assertThat(project.list("deleted=true").path("data")).isEmpty();
        assertThat(server.get(link).status()).isEqualTo(410);
        assertThat(server.store()
                        .rooms(project.project())
                        .analysisResults()
                        .info()
                        .length())
                .isEqualTo(4);
    }

    @Test
    void ticketsStayWithoutTheEvidenceFromTheFile() {
        upload(KEPT);
        String file = upload(WRONG);
        send("POST", "/mcp/tickets", "{'id':'a','title':'Report','analysis':'" + analyse("{}") + "'}");
        send(
                "POST",
                "/mcp/tickets",
                "{'id':'b','title':'Both','patterns':['%s','%s']}"
                        .formatted(patternWith(SECRET), patternWith("charged")));
        assertThat(List.of(get("/mcp/tickets/a"), get("/mcp/tickets/b")))
                .allMatch(ticket -> ticket.toString().contains(SECRET));

        remove(file);

        assertThat(get("/mcp/tickets/a").toString()).contains("Report").doesNotContain(SECRET);
        assertThat(get("/mcp/tickets/b").toString()).contains("charged").doesNotContain(SECRET);
    }

    @Test
    void alertsAndTheirHistoryStayWithoutTheExampleLine() {
        send("POST", "/alerts/rules", "{'id':'errors','type':'rate','threshold':0,'level':'error','interval_ms':1000}");
        String file = upload(WRONG);
        Eventually.untilAskingRarely(() -> get("/alerts/history").toString().contains(SECRET));

        remove(file);

        assertThat(get("/alerts/history").toString()).contains("firing").doesNotContain(SECRET);
        assertThat(get("/alerts/rules/errors").toString()).contains("firing").doesNotContain(SECRET);
        send("DELETE", "/alerts/rules/errors", "");
    }
}
