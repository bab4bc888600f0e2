package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How well entries are suggested. {@code -Dsynap.model} names the folder of the embedding model. */
@Timeout(600)
class KnowledgeAccuracyTest {
    /** @param first the number of related queries whose first suggestion is correct */
    private record Figures(long first, long wrongFirst, long unrelatedWithSuggestion) {}

    private static final Logger LOG = LoggerFactory.getLogger(KnowledgeAccuracyTest.class);

    private final KnowledgeSamples samples;

    KnowledgeAccuracyTest() throws IOException {
        samples = new KnowledgeSamples();
    }

    private Figures measure(KnowledgeBaseFixture base, boolean heldOut) {
        long first = 0;
        long wrong = 0;
        long unrelated = 0;
        for (KnowledgeSamples.Question question : samples.questions.stream()
                .filter(each -> each.isHeldOut() == heldOut)
                .toList()) {
            List<JsonNode> found = base.suggest("text", question.text());
            String best = found.isEmpty() ? "" : found.getFirst().path("id").asText();
            first += !best.isEmpty() && best.equals(question.entry()) ? 1 : 0;
            wrong += !best.isEmpty() && !question.entry().isEmpty() && !best.equals(question.entry()) ? 1 : 0;
            unrelated += !best.isEmpty() && question.entry().isEmpty() ? 1 : 0;
        }
        Figures figures = new Figures(first, wrong, unrelated);
        LOG.warn("knowledge, " + base.suggestions("text", "a").path("encoder").asText()
                + (heldOut ? ", held out" : ", tuning") + ", 30 related and 30 unrelated: " + figures);
        return figures;
    }

    private Figures measure(LogServerFixture server) {
        KnowledgeBaseFixture base = KnowledgeBaseFixture.in(server);
        base.load(samples.entries);
        Eventually.until(() ->
                base.suggestions("text", "a").path("entries_without_vector").asInt() == 0);
        var _ = measure(base, false);
        return measure(base, true);
    }

    @Test
    void rewordedErrorMessagesFindTheRightKnowledgeBaseEntryWithFewFalsePositives() {
        Figures figures = measure(LogServerFixture.shared());
        assertThat(figures.first()).isGreaterThanOrEqualTo(22);
        assertThat(figures.unrelatedWithSuggestion()).isLessThanOrEqualTo(3);
        assertThat(figures.wrongFirst()).isLessThanOrEqualTo(1);
    }

    @Test
    @Tag("nightly")
    void embeddingModelFindsTheRightKnowledgeBaseEntryForRewordedErrorMessages() {
        String folder = System.getProperty("synap.model", "");
        assumeTrue(!folder.isEmpty(), "The embedding model is missing: name its folder with -Dsynap.model");
        try (LogServerFixture server = LogServerFixture.start("logs.model_folder=" + folder)) {
            assertThat(measure(server).first()).isGreaterThanOrEqualTo(24);
        }
    }

    @Test
    @Tag("nightly")
    void atMostFivePercentOfUnrelatedLogPatternsGetAKnowledgeBaseSuggestion() throws IOException {
        KnowledgeBaseFixture base = KnowledgeBaseFixture.in(LogServerFixture.shared());
        base.load(samples.entries);
        try (Stream<Path> files = Files.walk(Loghub.folder())) {
            for (Path file : files.filter(each -> each.toString().endsWith("_2k.log"))
                    .sorted()
                    .toList()) {
                base.server()
                        .send(
                                "POST",
                                "/api/v1/projects/" + base.project() + "/files?wait=true",
                                Files.readAllBytes(file))
                        .ok();
            }
        }
        JsonNode patterns = base.get("/patterns?limit=1000").path("data");
        List<String> suggested = patterns.valueStream()
                .flatMap(
                        pattern -> base.suggest("pattern_id", pattern.path("id").asText()).stream()
                                .limit(1)
                                .map(entry -> entry.path("score") + " " + entry.path("title") + " for "
                                        + pattern.path("template")))
                .toList();
        LOG.warn(suggested.size() + " of " + patterns.size() + " patterns:\n" + String.join("\n", suggested));
        assertThat(suggested).hasSizeBetween(1, patterns.size() / 20);
    }

    @Test
    @Tag("nightly")
    void matchingKnowledgeBaseEntryIsSuggestedAmongTenThousandOtherEntries() {
        long seed = TestSeed.get();
        try (LogServerFixture server = LogServerFixture.start("logs.knowledge_entries_max=30000")) {
            KnowledgeBaseFixture base = KnowledgeBaseFixture.in(server);
            base.load(samples.entries);
            var _ = base.ids("disk");
            samples.loadTenThousand(base, new Random(seed));
            for (Map<String, String> entry : samples.entries) {
                String message = Objects.requireNonNull(entry.get("template")).replace("<*>", "17");
                assertThat(base.ids(message)).as("seed %d", seed).contains(entry.get("id"));
            }
            assertThat(base.get("/knowledge").path("data")).isNotEmpty();
            assertThat(base.get("/knowledge?search=disk").path("data")).isNotEmpty();
        }
    }
}
