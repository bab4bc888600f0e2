package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogServerFixture.Answer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Entries, their versions and their suggestions over HTTP. */
@Timeout(120)
class KnowledgeTest {
    private static final String DISK = "'id':'disk','title':'Disk full','template':'no space left on device <*>'";

    private final KnowledgeBaseFixture base = KnowledgeBaseFixture.in(LogServerFixture.shared());

    /** Uploads lines, and returns the id of the pattern of the last one. */
    private static String mine(KnowledgeBaseFixture in, String lines) {
        in.ask("POST /files?wait=true", lines + "\n").ok();
        return in.get("/logs?limit=1").at("/data/0/pattern_id").asText();
    }

    private List<String> listed(String query) {
        return base.get("/knowledge" + query).path("data").findValuesAsText("id");
    }

    private static List<String> kinds(List<JsonNode> suggestions) {
        assertThat(suggestions).hasSize(1);
        return suggestions.getFirst().findValuesAsText("kind");
    }

    @Test
    void knowledgeBaseEntryIsStillSuggestedAfterItsLogPatternIsMergedIntoAnother() {
        String first = mine(base, "ledger 7 is out of balance");
        String second = mine(base, "the accounts of branch 12 do not add up at all");
        assertThat(base.add("'title':'Rounding','pattern_ids':['" + first + "']")
                        .path("template")
                        .asText())
                .isEqualTo("ledger <*> is out of balance");
        assertThat(kinds(base.suggest("pattern_id", first))).startsWith("pattern", "template");
        assertThat(base.suggest("pattern_id", second)).isEmpty();

        base.ask("POST /patterns/merge", "{'ids':['" + second + "','" + first + "']}")
                .ok();
        assertThat(kinds(base.suggest("pattern_id", second))).startsWith("pattern");
    }

    @Test
    void knowledgeBaseSizeAndPageSizeAreLimited() {
        // Each takes six bytes in JSON.
        String large = "'title':'T','solution':'" + "\\u0001".repeat(16_000) + "'";
        for (int first = 0; first < 348; first += 12) {
            base.ask(
                            "POST /knowledge-import",
                            IntStream.range(first, first + 12)
                                    .mapToObj(i -> "{'id':'e" + i + "'," + large + "}")
                                    .collect(Collectors.joining(",", "{'entries':[", "]}")))
                    .ok();
        }
        assertThat(base.ask("PUT /knowledge/e0", "{'cause':'A further version.'}")
                        .text())
                .contains("at most 32 MiB");
        assertThat(base.ask("GET /knowledge?limit=1000", "").text()).contains("use a smaller limit");

        base.ask("PUT /knowledge/e0/feedback", "{'helpful':true}").ok();
        base.ask("DELETE /knowledge/e1?hard=true", "").ok();
        base.ask("PUT /knowledge/e0", "{'cause':'A further version.'}").ok();
        base.ask("DELETE /api/v1/projects/" + base.project() + "?hard=true", "").ok();
    }

    @Test
    void knowledgeBaseEntryIsStillSuggestedAfterItsLogPatternGainsAWildcard() {
        String line = "could not renew the lease of tenant %s within the grace period\n";
        String id = mine(base, line.formatted("alpha"));
        base.add("'id':'a','title':'A','pattern_ids':['" + id + "']");
        base.add("'id':'b','title':'B','template':'" + line.formatted("omega").strip() + "'");
        String later = mine(
                base,
                String.join(
                        "",
                        List.of("beta", "gamma", "delta", "kappa", "sigma", "theta").stream()
                                .map(line::formatted)
                                .toList()));

        assertThat(base.get("/patterns/" + later).path("template").asText()).contains("tenant <*>");
        assertThat(base.suggest("pattern_id", later))
                .map(each -> each.path("id").asText() + " "
                        + each.at("/reasons/0/kind").asText())
                .containsExactly("a pattern", "b template");
    }

    @Test
    void knowledgeBaseEntryIsFoundByLogTemplateOrByKeywordsOrBySemanticSimilarity() {
        base.add(DISK);
        assertThat(kinds(base.suggest("text", "10:00:01 ERROR  no space left on device sda1")))
                .startsWith("template");
        assertThat(kinds(base.suggest("text", "is the disk full?"))).startsWith("words");
        assertThat(kinds(base.suggest("text", "storage exhausted"))).containsExactly("meaning");
        assertThat(base.ids("Job failed\n" + "\tat com.shop.Jobs.run(Jobs.java:17)\n".repeat(40)
                        + "Caused by: no space left on device sdb"))
                .containsExactly("disk");
        for (String unrelated : List.of("user 7 logged in", "error", "<*>", "17 42", "?")) {
            assertThat(base.ids(unrelated)).as(unrelated).isEmpty();
        }
    }

    @Test
    void looselySimilarKnowledgeBaseEntryIsSuggestedForErrorLinesButNotForNormalLines() {
        base.add("'title':'Wrong password','template':'Failed password for <*> from <*> port <*>'");
        assertThat(base.suggest("pattern_id", mine(base, "Accepted password for ann from 10.0.0.1 port 22")))
                .isEmpty();
        assertThat(base.suggest("pattern_id", mine(base, "ERROR the password of user 7 is incorrect")))
                .hasSize(1);
    }

    @Test
    void overlyGenericTemplatesDoNotMatchUnrelatedText() {
        base.add("'title':'A','template':'<*>'");
        base.add("'title':'B','template':'error <*>'");
        base.add("'title':'C','template':'[wasm].* (a+)+$'");
        base.add("'title':'D','template':'session <*> closed'");
        assertThat(base.ids("error in the coupon of order 7")).isEmpty();
        assertThat(base.suggest("text", "session of ann opened by the gateway\nthe shop is closed on Sundays")
                        .toString())
                .doesNotContain("template");
    }

    @Test
    void editingAnEntryKeepsItsLatestTwentyVersionsForRestore() {
        base.add(DISK);
        for (int i = 2; i <= 25; i++) {
            base.ask("PUT /knowledge/disk", "{'cause':'cause " + i + "'}").ok();
            base.ask("PUT /knowledge/disk/feedback", "{'helpful':" + (i % 2 == 1) + "}")
                    .ok();
        }
        assertThat(base.ask("PUT /knowledge/disk", "{'cause':'cause 25'}")
                        .ok()
                        .path("version")
                        .asInt())
                .as("nothing has changed")
                .isEqualTo(25);
        assertThat(base.get("/knowledge/disk/versions?order=asc").findValuesAsText("cause"))
                .isEqualTo(
                        IntStream.rangeClosed(6, 25).mapToObj(i -> "cause " + i).toList());
        assertThat(base.ask("GET /knowledge/disk?version=5", "").text()).contains("keeps its latest 20");

        assertThat(base.ask("POST /knowledge/disk/restore", "{'version':6}").text())
                .contains("\"cause 6\"", "\"version\":26", "\"helpful_votes\":1");
        assertThat(base.get("/knowledge/disk?version=25").path("cause").asText())
                .isEqualTo("cause 25");
    }

    @Test
    void onlyOneConcurrentEditOfTheSameVersionSucceeds() {
        base.add(DISK);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<CompletableFuture<Answer>> edits = IntStream.range(0, 4)
                    .mapToObj(i -> CompletableFuture.supplyAsync(
                            () -> base.ask("PUT /knowledge/disk", "{'expected_version':1,'cause':'" + i + "'}"),
                            threads))
                    .toList();
            assertThat(edits).map(edit -> edit.join().status()).containsExactlyInAnyOrder(200, 412, 412, 412);
        }
        assertThat(base.ask("DELETE /knowledge/disk?expected_version=1", "").code())
                .isEqualTo("VERSION_MISMATCH");
    }

    @Test
    void softDeletedKnowledgeBaseEntryIsHiddenButCanBeRestored() {
        base.add(DISK);
        base.ask("DELETE /knowledge/disk", "").ok();
        assertThat(listed("")).isEmpty();
        assertThat(base.ids("disk full")).isEmpty();
        assertThat(base.ask("GET /knowledge/disk", "").code()).isEqualTo("KNOWLEDGE_NOT_FOUND");
        assertThat(listed("?deleted=true")).containsExactly("disk");
        assertThat(base.ask("POST /knowledge", "{" + DISK + ",'cause':'x'}").text())
                .contains("restore it");

        base.ask("POST /knowledge/disk/restore", "{}").ok();
        assertThat(base.ids("disk full")).containsExactly("disk");

        base.ask("PUT /knowledge/disk", "{'title':'Printer jam','template':''}").ok();
        assertThat(base.ids("disk full")).isEmpty();
        base.ask("DELETE /knowledge/disk?hard=true", "").ok();
        base.add(DISK);
        assertThat(base.get("/knowledge/disk/versions").findValuesAsText("title"))
                .containsExactly("Disk full");
    }

    @Test
    void entryListSupportsTagAndTitleFiltersTextSearchAndSorting() {
        base.add(DISK + ",'tags':['storage','ops']");
        base.add("'id':'dns','title':'Unknown host','cause':'The resolver is down.','tags':['ops-eu']");
        assertThat(listed("?tag=ops")).containsExactly("disk");
        assertThat(listed("?search=RESOLVER+host")).containsExactly("dns");
        assertThat(listed("?title__ilike=%25disk%25")).containsExactly("disk");
        assertThat(listed("?order_by=title&order=desc&limit=1")).containsExactly("dns");
    }

    @Test
    void publicEntryIsVisibleToOtherProjectsWithoutLeakingProjectData() {
        KnowledgeBaseFixture other = KnowledgeBaseFixture.in(base.server());
        String line = "the quokka feeder 3 is jammed in " + base.project().replaceAll("\\d", "x");
        String pattern = mine(base, line);
        String otherPattern = mine(other, line);
        String id = base.add("'id':'hidden','title':'Quokka','cause':'hidden','pattern_ids':['" + pattern + "']")
                .path("public_id")
                .asText();
        assertThat(other.suggestions("pattern_id", otherPattern).toString()).doesNotContain("Quokka");
        assertThat(other.ask("GET /knowledge/" + id, "").status()).isEqualTo(404);

        base.ask("PUT /knowledge/hidden", "{'cause':'Straw.','visibility':'public'}")
                .ok();
        for (JsonNode shown : List.of(
                other.suggestions("text", line),
                other.get("/knowledge/" + id),
                other.ask("PUT /knowledge/" + id + "/feedback", "{'helpful':true}")
                        .ok(),
                other.get("/api/v1/knowledge/public?search=quokka"))) {
            assertThat(shown.toString())
                    .contains(id, "Straw.")
                    .doesNotContain("hidden", pattern, "\"" + base.project() + "\"", "updated_by", "version");
        }
        assertThat(other.suggestions("pattern_id", otherPattern)
                        .at("/suggestions/0/score")
                        .asDouble())
                .isGreaterThan(0.9);
        for (String refused : List.of("GET $?version=1", "GET $/versions", "PUT $", "DELETE $", "POST $/restore")) {
            assertThat(other.ask(refused.replace("$", "/knowledge/" + id), "").status())
                    .as(refused)
                    .isEqualTo(404);
        }
        assertThat(other.ask("GET /api/v1/knowledge/public?updated_by__ne=x", "")
                        .status())
                .isEqualTo(400);

        base.ask("DELETE ", "").ok();
        assertThat(other.suggestions("text", line).toString()).doesNotContain(id);
        assertThat(other.ask("GET /knowledge/" + id, "").status()).isEqualTo(404);
        base.ask("POST /restore", "").ok();
        assertThat(other.suggestions("text", line).toString()).contains(id);
        base.ask("PUT /knowledge/hidden", "{'visibility':'private'}").ok();
        assertThat(base.ask("POST /knowledge/hidden/restore", "{'version':2}").text())
                .contains("\"private\"");
        assertThat(other.get("/api/v1/knowledge/public").toString()).doesNotContain(id);
    }

    @Test
    void hardDeletingAProjectDeletesItsKnowledgeBaseEntries() {
        base.add(DISK);
        base.ask("DELETE ?hard=true", "").ok();
        base.server()
                .post("/api/v1/projects", "{\"id\":\"" + base.project() + "\"}")
                .ok();
        assertThat(listed("")).isEmpty();
    }

    @Test
    void exportRoundTripsAndImportIsIdempotent() {
        base.load(IntStream.range(0, 80)
                .mapToObj(i -> Map.of("id", "e" + i, "title", "Größe 😀 " + i, "solution", "line\n".repeat(3000)))
                .toList());
        KnowledgeBaseFixture copy = KnowledgeBaseFixture.in(base.server());
        JsonNode first = base.get("/knowledge-export");
        JsonNode last = base.get("/knowledge-export?after=" + first.path("next").asText());
        assertThat(last.has("next")).isFalse();
        assertThat(copy.load(first.path("entries")).path("created").asInt()
                        + copy.load(last.path("entries")).path("created").asInt())
                .isEqualTo(80);
        assertThat(copy.get("/knowledge-export")).isEqualTo(first);
        assertThat(copy.load(last.path("entries")).path("unchanged").asInt())
                .isEqualTo(last.path("entries").size());
    }

    @Test
    void knowledgeBaseImportStoresNoEntryIfAnyEntryIsInvalid() {
        Map.of(
                        "{'id':'b','title':'B','solutoin':'x'}", "'entries[1].solutoin'; nearest is 'solution'",
                        "{'id':'a','title':'B','cause':'x'}", "entry 2 of the import: an earlier one has the id 'a'",
                        "7", "entry 2 of the import: it must be an object with an id")
                .forEach((bad, message) -> assertThat(base.ask(
                                        "POST /knowledge-import",
                                        "{'entries':[{'id':'a','title':'A','cause':'x'}," + bad + "]}")
                                .text())
                        .contains(message));
        assertThat(listed("")).isEmpty();
    }

    @Test
    void knowledgeBaseEntryWithAnInvalidLinkOrIdIsRejectedWithTheReason() {
        base.add(DISK);
        for (String link : List.of(
                "javascript:alert(1)", "ftp://a.example/a", "//a.example", "https:x", "https://u:p@a.example")) {
            assertThat(base.ask("PUT /knowledge/disk", "{'links':['" + link + "']}")
                            .text())
                    .as(link)
                    .contains("http or https");
        }
        base.ask("PUT /knowledge/disk", "{'links':['https://wiki.example/a?b=c#d']}")
                .ok();
        Map.of(
                        "'title':' '",
                        "needs a title",
                        "'title':'" + "x".repeat(201) + "'",
                        "at most 200",
                        "'solution':''",
                        "a cause or a solution",
                        "'tags':'ops'",
                        "must be an array",
                        "'pattern_ids':['17']",
                        "ids such as",
                        "'visibility':'all'",
                        "private or public")
                .forEach((field, message) -> assertThat(base.ask("PUT /knowledge/disk", "{" + field + "}")
                                .text())
                        .contains(message));
        assertThat(base.ask("POST /knowledge", "{'title':'A','cause':'x','pattern_ids':['p0000000000000000']}")
                        .code())
                .isEqualTo("PATTERN_NOT_FOUND");
        assertThat(base.ask("POST /knowledge", "{'id':'public-1','title':'A','cause':'x'}")
                        .status())
                .isEqualTo(400);
        assertThat(base.ask("GET /knowledge-suggestions", "").text()).contains("pattern_id or text");
    }
}
