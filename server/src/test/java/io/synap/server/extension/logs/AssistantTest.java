package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.AssistantFixture.said;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.tokenbudget.LlmTokenEstimator;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class AssistantTest {

    private static final LogServerFixture SERVER = LogServerFixture.shared();

    static final String LOG = AnalysisFixture.log(120, i -> switch (i % 12) {
        case 3 -> "ERROR cannot write order " + i + ": No space left on device";
        case 7 -> "WARN database at 10.1.2.3:5432 says connection refused, password=hunter" + i;
        case 9 -> "INFO report " + i + " rendered in " + (900 + i) + " ms";
        default -> "INFO sold item " + i;
    });

    /** A shared project without an AI provider, for read-only tests. */
    private static final AssistantFixture SHOP = AssistantFixture.about(SERVER, LOG);

    private static String text(JsonNode answer) {
        return answer.path("answer").asText();
    }

    @Test
    void ruleBasedExplanationListsTheWorstProblemFirst() {
        JsonNode answer = SHOP.explain();

        assertThat(text(answer))
                .containsSubsequence(
                        "120 records",
                        "20 report problems",
                        "1. cannot write order",
                        "10 records",
                        "Severity critical",
                        "no free blocks",
                        "df -i",
                        "2. database",
                        "[ip-1]:5432",
                        "nothing listens",
                        "Taking the most time",
                        "No model has answered",
                        "logs.ai.providers")
                .doesNotContain("hunter", "10.1.2.3");
        assertThat(answer.path("answered_by").asText()).isEqualTo("rules");
        assertThat(answer.path("analysis").asText()).isEqualTo(SHOP.analysis());
    }

    @Test
    void logPatternAndPastedStackTraceAreExplainedWithoutAnLlm() {
        assertThat(text(SHOP.explain("pattern_id", SHOP.pattern("sold"), "ai", "off")))
                .contains("90 records", "no sign of a problem")
                .doesNotContain("No model");
        assertThat(text(SHOP.explain(
                        "text",
                        "ERROR job failed\n"
                                + "a.Failure: no\n"
                                + "\tat a.B.c(B.java:1)\n"
                                + "Caused by: java.lang.OutOfMemoryError")))
                .contains("level error", "Caused by: java.lang.OutOfMemoryError", "heap dump");
    }

    @Test
    void ruleBasedChatSelectsPatternsRelevantToTheQuestion() {
        assertThat(text(SHOP.chat("message", "Is the disk full?")))
                .contains("No space left", "No model has answered")
                .doesNotContain("refused");
        assertThat(text(SHOP.chat("message", "What is slow?"))).contains("rendered in <*>: median");
        assertThat(text(SHOP.chat("message", "Any bananas?"))).contains("Nothing there fits", "No space left");
        assertThat(text(SHOP.chat(
                        "message",
                        "How do I fix it?",
                        "messages",
                        List.of(said("user", "Is the db down?"), said("assistant", "Yes")))))
                .contains("nothing listens")
                .doesNotContain("No space left");
    }

    @Test
    void ruleBasedChatSortsProblemsAsRequestedAndStatesItsLimitations() {
        AssistantFixture shop = AssistantFixture.about(
                SERVER,
                AnalysisFixture.log(
                        60,
                        i -> i < 5
                                ? "WARN lookup has timed out"
                                : i < 50
                                        ? "WARN connection refused by peer"
                                        : i < 52
                                                ? "FATAL No space left on device"
                                                : i < 55 ? "INFO connection accepted" : "INFO memory is 7 GB"));
        assertThat(text(shop.chat("message", "What is the most frequent error?")))
                .contains("1. connection refused");
        assertThat(text(shop.chat("message", "When did the errors start?"))).contains("1. lookup has timed out");
        assertThat(text(shop.chat("message", "Is everything ok?")))
                .contains("1. No space left")
                .doesNotContain("Nothing there fits");
        assertThat(text(shop.chat("message", "Does the cache leak memory?")))
                .contains("only a part of the question", "None of the following patterns reports a problem");
        assertThat(text(shop.chat("message", "Did a connection succeed?")))
                .doesNotContain("Nothing", "1. connection refused");
        assertThat(text(shop.chat("message", "How many connections were refused?")))
                .contains("counts are of whole patterns");
    }

    @Test
    void cachedPromptIsInvalidatedByANewAnalysisOrARecreatedProject() {
        AssistantFixture shop = AssistantFixture.about(SERVER, LOG);
        var _ = shop.newModel("openai");
        assertThat(shop.explain().path("analysis").asText()).isEqualTo(shop.analysis());
        String later = shop.analyses().of("ERROR another failure\n").path("id").asText();
        assertThat(shop.explain().path("analysis").asText()).isEqualTo(later);

        SERVER.delete(shop.analyses().path("?hard=true")).ok();
        assertThat(shop.post("/explain", "preview", true).code()).isEqualTo("PROJECT_NOT_FOUND");
        SERVER.post(
                        "/api/v1/projects",
                        AssistantFixture.body("id", shop.analyses().project()))
                .ok();
        assertThat(shop.explain("preview", true).toString()).doesNotContain("another failure");
        assertThat(text(shop.explain())).contains("no completed analysis", "has no AI provider");
    }

    @Test
    void chatAnswersFromMinedLogPatternsIfNoAnalysisHasCompleted() {
        AssistantFixture project = new AssistantFixture(AnalysisFixture.of(SERVER), "");
        assertThat(text(project.explain())).contains("no completed analysis");

        var _ = project.analyses().upload(LOG);
        Eventually.until(
                () -> text(project.chat("message", "Is the disk full?")).contains("df -i"));
    }

    @Test
    void modelResponseIsCachedUntilTheKnowledgeBaseChanges() {
        AssistantFixture shop = AssistantFixture.about(SERVER, LOG);
        FakeAiProvider.Model model =
                shop.newModel("anthropic").answer("The disk", " is full.").answer("Rotate.");
        String disk = shop.pattern("space");

        assertThat(text(shop.explain("pattern_id", disk))).isEqualTo("The disk is full.");
        // Further records of a pattern do not change its prompt.
        var _ = shop.analyses().of(LOG);
        assertThat(shop.explain("pattern_id", disk).path("cached").asBoolean()).isTrue();
        assertThat(model.calls()).hasSize(1);

        shop.post("/knowledge", "title", "Full", "pattern_ids", List.of(disk), "solution", "Run rotate --token abc123")
                .ok();
        assertThat(text(shop.explain("pattern_id", disk))).isEqualTo("Rotate.");
        assertThat(model.calls().getLast().body().toString()).contains("Run rotate --token [secret-1]");
        assertThat(text(shop.explain("pattern_id", disk, "ai", "off")))
                .contains("Solution: Run rotate --token [secret-1]");
    }

    @Test
    void previewEqualsThePromptSentToTheModel() {
        AssistantFixture shop = AssistantFixture.about(SERVER, LOG);
        FakeAiProvider.Model model = shop.newModel("openai");

        JsonNode prompt = shop.chat("message", "Is 10.1.2.3 the database?", "preview", true)
                .path("prompt");
        assertThat(model.calls()).isEmpty();
        var _ = shop.chat("message", "Is 10.1.2.3 the database?");

        assertThat(model.calls().getFirst().body().path("messages").findValuesAsText("content"))
                .containsExactly(
                        prompt.path("system").asText(), prompt.path("message").asText());
        assertThat(prompt.path("message").asText())
                .contains("database at [ip-1]:5432")
                .endsWith("Is [ip-1] the database?");
    }

    @Test
    void longChatPromptIsShortenedToFitTheRequestedTokenBudget() {
        List<Map<String, String>> messages = new ArrayList<>();
        IntStream.range(0, 20)
                .forEach(i -> messages.add(said(i % 2 == 0 ? "user" : "assistant", i + " \"long\"\n".repeat(200))));
        messages.add(said("user", "Is the disk full?"));
        String refusal = SHOP.post("/chat", "messages", messages, "budget", 100)
                .json()
                .path("detail")
                .asText();
        int least = Integer.parseInt(refusal.replaceAll(".*at least (\\d+) tokens", "$1"));

        assertThat(SHOP.post("/chat", "messages", messages, "budget", least - 1).status())
                .isEqualTo(400);
        for (int budget : List.of(least, least + 300, 4000)) {
            JsonNode prompt = SHOP.chat("messages", messages, "budget", budget, "preview", true)
                    .path("prompt");
            String message = prompt.path("message").asText();
            assertThat(LlmTokenEstimator.count(prompt.path("system").asText()) + LlmTokenEstimator.count(message))
                    .isBetween(budget / 2, budget);
            assertThat(message).contains("\"focus\":[", "\"omitted\"");
        }
    }

    @Test
    void chatResponseIsStreamedAsServerSentEventsBeforeTheLlmFinishes() throws IOException, InterruptedException {
        AssistantFixture shop = AssistantFixture.about(SERVER, LOG);
        CountDownLatch seen = new CountDownLatch(1);
        shop.newModel("gemini").then(call -> {
            call.begin("first");
            seen.await();
            call.text("\nevent: done\n");
            call.send(AiStreamEventSamples.end(call.type(), false));
            call.send("");
        });
        TestRequest request = TestRequest.to(SERVER.url(shop.analyses().path("/chat")))
                .asJson()
                .post("{\"message\":\"Why?\"}");

        try (TestHttpClient client = new TestHttpClient()) {
            List<String> lines = new ArrayList<>();
            client.lines(request).forEach(line -> {
                lines.add(line);
                seen.countDown();
            });
            assertThat(lines)
                    .filteredOn(line -> line.startsWith("event"))
                    .containsExactly("event: text", "event: text", "event: done");
            assertThat(lines).contains("data: {\"text\":\"first\"}");
        }
    }

    @Test
    void llmFailureFallsBackToRuleBasedAnswerUnlessRequestRequiresAi() {
        AssistantFixture shop = AssistantFixture.about(SERVER, LOG);
        String unknown = "{\"error\":{\"message\":\"no such model\"}}";
        FakeAiProvider.Model model = shop.newModel("openai");
        // A success resets the count of the breaker that all tests share.
        assertThat(text(shop.explain("text", "a"))).isEqualTo("OK");
        model.fail(404, unknown)
                .fail(404, unknown)
                .then(call -> call.begin("half"))
                .then(call -> call.begin("half"));

        JsonNode answer = shop.explain();
        assertThat(text(answer))
                .contains("df -i")
                .endsWith(answer.path("notice").asText())
                .contains("no such model");
        assertThat(shop.post("/chat", "message", "Why?", "ai", "required").code())
                .isEqualTo("AI_REFUSED");
        assertThat(shop.post("/chat", "message", "Why?").text())
                .containsSubsequence("half", "event: reset", "event: text", "df -i", "event: done", "incomplete");
        assertThat(shop.post("/chat", "message", "Why?", "ai", "required").text())
                .containsSubsequence("half", "event: error", "AI_FAILED")
                .doesNotContain("event: done");
        assertThat(SHOP.post("/explain", "ai", "required").code()).isEqualTo("AI_NOT_CONFIGURED");
        assertThat(text(shop.explain())).isEqualTo("OK");
    }

    @Test
    void invalidChatOrExplainRequestIsRejectedBeforeResponseStreamingStarts() {
        assertThat(SHOP.post("/chat").text()).contains("the question is missing");
        assertThat(SHOP.post("/chat", "message", " \u200b").text()).contains("must have 1 to");
        assertThat(SHOP.post("/chat", "messages", List.of(said("system", "a"))).text())
                .contains("user or assistant");
        assertThat(SHOP.post("/chat", "message", "a", "analysis", "none").code())
                .isEqualTo("ANALYSIS_NOT_FOUND");
        assertThat(SHOP.post("/explain", "pattern_id", "p0000000000000000").code())
                .isEqualTo("PATTERN_NOT_FOUND");
        assertThat(SHOP.post("/explain", "pattern_id", "a", "text", "b").text()).contains("either");
    }
}
