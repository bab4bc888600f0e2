package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.util.List;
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
        assertThat(send("DELETE", "/files/" + file + "?hard=true", "")
                        .path("removed")
                        .asBoolean())
                .isTrue();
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
