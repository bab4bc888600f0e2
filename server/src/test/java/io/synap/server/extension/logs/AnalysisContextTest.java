package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.LargeProjectFixtures.column;
import static io.synap.server.extension.logs.LargeProjectFixtures.pages;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.extension.LogServerFixture;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The context of an analysis over HTTP. Every answer is counted with real tokenizers. */
class AnalysisContextTest {
    private final LogServerFixture server = LogServerFixture.shared();

    private LogServerFixture.Answer get(String project, String query) {
        return server.get("/api/v1/projects/" + project + "/mcp/context?" + query);
    }

    private JsonNode context(String project, String tier, @Nullable String cursor) {
        LogServerFixture.Answer answer = get(project, "tier=" + tier + (cursor == null ? "" : "&cursor=" + cursor));
        answer.ok();
        return LargeProjectFixtures.withinBudget(tier, answer.text());
    }

    @Test
    void smallestLlmContextStillListsTheMainProblemsOfA50000LineLog() {
        JsonNode minimal = context(LargeProjectFixtures.many(), "minimal", null);
        JsonNode standard = context(LargeProjectFixtures.many(), "standard", null);
        System.out.printf(
                "real tokens for 50,000 lines: minimal %d, standard %d%n",
                ReferenceTokenizers.count(minimal.toString()), ReferenceTokenizers.count(standard.toString()));

        assertThat(minimal.at("/data/records").asInt()).isEqualTo(50_000);
        assertThat(minimal.at("/data/problems/0/template").asText()).contains("OutOfMemoryError");
        assertThat(minimal.at("/data/problems").toString()).contains("connection pool", "timed out");
        assertThat(minimal.at("/omitted/problems").asInt()).isPositive();
        assertThat(minimal.path("more").asText()).contains("cursor", "higher tier");
        assertThat(minimal.path("link").asText())
                .isEqualTo(server.url("/#/logs?name=" + LargeProjectFixtures.many() + "&tab=analyses&analysis="
                        + minimal.at("/data/analysis").asText()));
        assertThat(standard.at("/data/correlations/0/first").asText()).contains("connection pool");
        assertThat(standard.at("/data/problems/0/example").asText()).contains("FATAL");
    }

    @Test
    @Tag("nightly")
    void pagingThroughFullDetailLlmContextListsNoLogPatternTwice() {
        List<JsonNode> pages = pages(cursor -> context(LargeProjectFixtures.many(), "full", cursor));
        System.out.printf(
                "real tokens for 50,000 lines: full %d pages of at most %d%n",
                pages.size(),
                pages.stream()
                        .mapToInt(page -> ReferenceTokenizers.count(page.toString()))
                        .max()
                        .orElseThrow());

        assertThat(Stream.of("problems", "other_patterns", "rarer_patterns")
                        .flatMap(list -> column(pages, list, "pattern_id").stream()))
                .hasSizeGreaterThanOrEqualTo(2000)
                .doesNotHaveDuplicates();
        assertThat(column(pages, "timeline", "count").stream()
                        .mapToInt(Integer::parseInt)
                        .sum())
                .isEqualTo(50_000);
        JsonNode first = pages.getFirst();
        assertThat(column(pages, "rarer_patterns", "pattern_id"))
                .hasSize(first.at("/data/rarer_patterns").size()
                        + first.at("/omitted/rarer_patterns").asInt());
        assertThat(first.at("/data/patterns_not_listed").asInt()).isBetween(400, 510);
        assertThat(pages.getLast().has("omitted")).isFalse();
    }

    @Test
    @Tag("ci")
    void everyDetailLevelStaysWithinItsLlmTokenBudgetWithLongLogLines() {
        for (String tier : LargeProjectFixtures.BUDGETS.keySet()) {
            List<JsonNode> pages = pages(cursor -> context(LargeProjectFixtures.wide(), tier, cursor));

            assertThat(column(pages, "problems", "pattern_id"))
                    .hasSizeGreaterThan(10)
                    .doesNotHaveDuplicates();
            assertThat(pages.getFirst().at("/data/analysis").asText())
                    .matches(LargeProjectFixtures.wide() + "-\\d+-\\w{8}");
        }
    }

    @Test
    void pageCursorStaysOnItsOriginalAnalysisAfterANewerAnalysisCompletes() {
        AnalysisFixture analyses = AnalysisFixture.of(server);
        String log = AnalysisFixture.log(20, i -> "ERROR " + "disk ".repeat(i) + "failed");
        String earlier = analyses.of(log).path("id").asText();
        String cursor =
                context(analyses.project(), "minimal", null).path("cursor").asText();
        String later = analyses.of("ERROR other\n").path("id").asText();

        assertThat(context(analyses.project(), "minimal", cursor)
                        .at("/data/analysis")
                        .asText())
                .isEqualTo(earlier);
        assertThat(context(analyses.project(), "minimal", null)
                        .at("/data/analysis")
                        .asText())
                .isEqualTo(later);
        for (String wrong :
                List.of("tier=full&cursor=" + cursor, "tier=minimal&cursor=" + cursor + "999", "cursor=x")) {
            assertThat(get(analyses.project(), wrong).code()).isEqualTo("INVALID_CURSOR");
        }
    }

    @Test
    void llmContextForUnanalyzedLogsListsPatternsAndSuggestsRunningAnAnalysis() {
        AnalysisFixture analyses = AnalysisFixture.of(server);
        assertThat(context(analyses.project(), "minimal", null).path("advice").asText())
                .contains("no records");

        server.post(
                        analyses.path("/files?wait=true"),
                        AnalysisFixture.log(9, i -> i == 4 ? "ERROR disk full" : "INFO fine"))
                .ok();
        JsonNode context = context(analyses.project(), "minimal", null);

        assertThat(context.at("/data/problems/0/template").asText()).isEqualTo("disk full");
        assertThat(context.path("advice").asText()).contains("Start an analysis");
    }

    @Test
    void truncatingASampleLogLineDoesNotLeakPartOfASecret() {
        AnalysisFixture analyses = AnalysisFixture.of(server);
        analyses.of("ERROR " + "x".repeat(470) + " db://app:s3cr3t-s3cr3t-s3cr3t@db refused\n");

        assertThat(context(analyses.project(), "full", null).toString())
                .contains("xxx ...")
                .doesNotContain("s3cr3t");
    }

    @Test
    void llmContextRequestWithInvalidParametersIsRejected() {
        String project = server.newProject();

        assertThat(get(project, "tier=huge").text()).contains("minimal, standard or full");
        assertThat(get(project, "analysis=nothing").code()).isEqualTo("ANALYSIS_NOT_FOUND");
        assertThat(get("absent", "").code()).isEqualTo("PROJECT_NOT_FOUND");
        String foreign = context(LargeProjectFixtures.wide(), "minimal", null)
                .path("cursor")
                .asText();
        assertThat(get(project, "tier=minimal&cursor=" + foreign).code()).isEqualTo("ANALYSIS_NOT_FOUND");
    }
}
