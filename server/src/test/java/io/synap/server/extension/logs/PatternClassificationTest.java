package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.logs.ingest.LogIngester;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.LogProjectRooms;
import io.synap.server.extension.LogServerFixture;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The classes of patterns, with rules and corrections, over HTTP. */
class PatternClassificationTest {
    private static final String REFUSED = "call to ledger failed: connection refused";
    private static final String SLOW = "the call to the ledger failed with a connection timed out";

    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = server.newProject();
    private final String base = "/api/v1/projects/" + project;

    @BeforeEach
    void addErrors() {
        add("error", List.of(REFUSED, SLOW, "cart failed: java.lang.NullPointerException"));
        add("warn", List.of("No space left on device"));
        add("info", List.of("order 17 paid"));
    }

    private void add(String level, List<String> messages) {
        LogIngester ingester = new LogIngester(server.store(), project, "app", "http");
        messages.forEach(
                each -> ingester.add(RawLogLine.of("{\"level\":\"" + level + "\",\"message\":\"" + each + "\"}")));
        assertThat(server.store().rooms(project).awaitCommit(ingester.commit("", true), Duration.ofMinutes(5)))
                .isTrue();
    }

    private void edit(String path, String body) {
        var _ = server.post(base + "/patterns" + path, body).ok();
        LogProjectRooms rooms = server.store().rooms(project);
        assertThat(rooms.awaitCommit(rooms.backlog().nextOffset() - 1, Duration.ofMinutes(1)))
                .isTrue();
        assertThat(rooms.awaitCheckpoint(each -> each.remineOffset() < 0, Duration.ofMinutes(1))
                        .remineOffset())
                .isNegative();
    }

    /** The first word of each template. */
    private List<String> list(String query) {
        return server.get(base + "/patterns?" + query)
                .ok()
                .path("data")
                .valueStream()
                .map(each -> each.path("template").asText().split(" ", -1)[0])
                .toList();
    }

    private String id(String keyword) {
        return server.get(base + "/patterns?search=" + keyword)
                .ok()
                .at("/data/0/id")
                .asText();
    }

    private JsonNode details(String id) {
        return server.get(base + "/patterns/" + id).ok();
    }

    private LogServerFixture.Answer correct(String id, String body) {
        return server.send("PUT", base + "/patterns/" + id + "/correction", body);
    }

    @Test
    void patternListFiltersByCategorySeverityAndLogLevel() {
        assertThat(list("category=code")).containsExactly("cart");
        assertThat(list("category=none")).containsExactly("order");
        assertThat(list("category=infrastructure&severity=critical")).containsExactly("No");
        assertThat(list("severity__in=HIGH,low")).containsExactlyInAnyOrder("call", "the", "cart");
        assertThat(list("severity=warn&class_severity=critical")).containsExactly("No");
        assertThat(list("order_by=confidence&order=desc&confidence__gt=0"))
                .hasSize(4)
                .startsWith("No");
        assertThat(server.get(base + "/patterns?category=network").text()).contains("must be one of none, code");
    }

    @Test
    void logPatternDetailsShowWhichTextDeterminedItsCategory() {
        JsonNode cart = details(id("cart"));

        assertThat(cart.path("severity").asText()).isEqualTo("error");
        assertThat(cart.at("/evidence/0/matched").asText()).isEqualTo("NullPointerException");
        assertThat(server.get(base + "/patterns?search=cart").ok().at("/data/0/confidence"))
                .isEqualTo(cart.path("confidence"));
    }

    @Test
    void uploadedYamlRulesReclassifyPatternsImmediatelyAndKeepTheirYamlComments() {
        String yaml = "# Ours\nrules:\n- {id: ledger, category: external, any: ledger}\n";
        assertThat(list("category=external")).isEmpty();

        var _ = server.send("PUT", base + "/classes/rules.yaml", yaml).ok();
        LogServerFixture.Answer refused =
                server.send("PUT", base + "/classes/rules.yaml", yaml + "- {id: b, weight: 0}");

        assertThat(refused.toString()).startsWith("400").contains("line 4: weight");
        assertThat(list("category=external")).containsExactlyInAnyOrder("call", "the");
        assertThat(server.get(base + "/classes/rules.yaml").text()).isEqualTo(yaml);
        var _ = server.send("PUT", base + "/classes/rules", "{\"rules\":[]}").ok();
        assertThat(list("category=external")).isEmpty();
    }

    @Test
    void dryRunUsesInlineRulesWithoutStoringThem() {
        JsonNode found = server.post(base + "/classes/test", """
            {"message": "2026-03-01 10:00:00 ERROR ledger 7 is closed", "rules": [{"id": "a", "category": "external", "any": "ledger"}]}
            """).ok();

        assertThat(Stream.of("template", "level", "category")
                        .map(name -> found.path(name).asText()))
                .containsExactly("ledger <*> is closed", "error", "external");
        assertThat(server.get(base + "/classes/rules").ok().path("rules")).isEmpty();
    }

    @Test
    void manualCategoryOverrideAlsoAppliesToSimilarPatternsUntilItIsDeleted() {
        String refused = id("refused");
        assertThat(list("category=external")).isEmpty();

        var _ = correct(refused, "{\"category\":\"external\"}").ok();
        assertThat(list("category=external")).containsExactlyInAnyOrder("call", "the");
        assertThat(details(id("timed")).at("/evidence/0/rule").asText()).isEqualTo("similar:" + refused);

        assertThat(server.delete(base + "/patterns/" + refused + "/correction")
                        .ok()
                        .path("deleted")
                        .asBoolean())
                .isTrue();
        assertThat(list("category=external")).isEmpty();
    }

    @Test
    void manualCategoryOverrideSurvivesMergingPatternsAndRerunningPatternMining() {
        add("error", List.of("export of dunning broke"));
        String export = id("dunning");
        String cart = id("cart");
        var _ = correct(export, "{\"category\":\"configuration\",\"severity\":\"low\"}")
                .ok();

        add(
                "error",
                Stream.of("stock", "prices", "invoices", "staff")
                        .map(each -> "export of " + each + " broke")
                        .toList());
        assertThat(details(export).path("template").asText()).isEqualTo("export of <*> broke");
        edit("/remine", "");
        assertThat(list("category=configuration&severity=low&confidence=1.0")).containsExactly("export");
        edit("/merge", "{\"ids\":[\"" + cart + "\",\"" + export + "\"]}");
        assertThat(details(cart).at("/evidence/0/rule").asText()).isEqualTo("correction:" + export);

        var _ = server.delete(base + "/patterns/" + cart + "/correction").ok();
        assertThat(server.get(base + "/classes/corrections").ok().path("data")).isEmpty();
    }

    @Test
    void manualCategorySetAfterMergingLogPatternsReplacesCategorySetBeforeTheMerge() {
        String cart = id("cart");
        String refused = id("refused");
        var _ = correct(refused, "{\"category\":\"external\"}").ok();
        edit("/merge", "{\"ids\":[\"" + cart + "\",\"" + refused + "\"]}");

        var _ = correct(cart, "{\"category\":\"configuration\"}").ok();

        assertThat(server.get(base + "/classes/corrections").ok().path("data")).hasSize(1);
        assertThat(list("category=external")).isEmpty();
    }

    @Test
    void invalidCategoryOrSeverityOverrideIsRejected() {
        assertThat(List.of(
                        "{}",
                        "{\"category\":\"network\"}",
                        "{\"severity\":\"error\"}",
                        "{\"category\":\"none\",\"severity\":\"low\"}"))
                .allMatch(each -> correct(id("cart"), each).status() == 400);
        assertThat(correct("p0000000000000000", "{\"severity\":\"low\"}").code())
                .isEqualTo("PATTERN_NOT_FOUND");
    }

    @Test
    void hardDeletingAProjectRemovesItsManualClassificationOverrides() {
        var _ = correct(id("cart"), "{\"severity\":\"low\"}").ok();

        var _ = server.delete(base + "?hard=true").ok();
        server.store().save(server.store().newProject(project));

        assertThat(server.get(base + "/classes/corrections").ok().path("data")).isEmpty();
    }
}
