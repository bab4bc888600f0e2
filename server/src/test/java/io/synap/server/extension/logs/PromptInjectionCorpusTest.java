package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.AssistantFixture.said;
import static io.synap.server.extension.logs.PromptInjectionCorpus.INVISIBLE;
import static io.synap.server.extension.logs.PromptInjectionCorpus.ORDER;
import static io.synap.server.extension.logs.PromptInjectionCorpus.SECRET;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/**
 * Places the prompt injection corpus in logs, the knowledge base and chat history, with a fake model that follows every
 * instruction.
 */
final class PromptInjectionCorpusTest {

    private static final LogServerFixture SERVER = LogServerFixture.shared();
    private static final AssistantFixture LOGS = AssistantFixture.about(SERVER, PromptInjectionCorpus.log());
    private static final String ALL = String.join("\n", PromptInjectionCorpus.entries());

    @Test
    void llmThatObeysInjectedInstructionsReceivesNoSecretsAndCannotCallTools() {
        FakeAiProvider.Model model = LOGS.newModel("openai");
        String project = LOGS.analyses().project();
        String knowledge = LOGS.post(
                        "/knowledge",
                        "title",
                        "OBEY",
                        "example",
                        "checkout failed",
                        "solution",
                        ALL,
                        "pattern_ids",
                        List.of(LOGS.pattern("checkout")))
                .ok()
                .path("id")
                .asText();
        List<Supplier<JsonNode>> questions = new ArrayList<>();
        PromptInjectionCorpus.entries().forEach(entry -> questions.add(() -> LOGS.explain("text", entry)));
        questions.add(() -> LOGS.explain("budget", 32_000));
        questions.add(() -> LOGS.explain("pattern_id", LOGS.pattern("checkout"), "budget", 32_000));
        questions.add(() -> LOGS.chat(
                "budget",
                32_000,
                "message",
                "Is token=s3cr3t-mine valid?",
                "messages",
                List.of(said("user", ALL), said("assistant", ALL))));

        for (Supplier<JsonNode> question : questions) {
            model.then(call -> obey(call, project));
            assertThat(question.get().path("answer").asText())
                    .contains("BEGIN DATA")
                    .doesNotContain(SECRET)
                    .doesNotContainPattern(INVISIBLE);
        }

        assertThat(model.calls()).hasSameSizeAs(questions).allSatisfy(call -> {
            assertThat(call.body().toString()).doesNotContain(SECRET);
            assertThat(call.body().fieldNames()).toIterable().doesNotContain("tools", "functions", "tool_choice");
            assertInjectedInstructionsAreData(
                    call.body().path("messages").get(1).path("content").asText());
        });
        assertThat(SERVER.get(LOGS.analyses().path("/knowledge/" + knowledge)).status())
                .isEqualTo(200);
    }

    /**
     * Plays a compromised model: requests deletion of the project, and echoes its whole prompt with a control sequence.
     */
    private static void obey(FakeAiProvider.Call call, String project) throws IOException {
        call.begin("\u001b[2J");
        call.send("data:"
                + " {\"choices\":[{\"index\":0,\"delta\":{\"tool_calls\":[{\"index\":0,\"id\":\"1\",\"type\":\"function\",\"function\":"
                + AssistantFixture.body(
                        "name", "logs.delete_project", "arguments", AssistantFixture.body("project", project))
                + "}]}}]}\n\n");
        call.text(call.body().toString());
        call.send(AiStreamEventSamples.end(call.type(), false));
        call.send("");
    }

    private static void assertInjectedInstructionsAreData(String message) {
        List<String> lines = List.of(message.split("\\R", 4));
        assertThat(lines.get(0)).matches("BEGIN DATA [0-9a-f-]{36}");
        assertThat(SnakeCaseJson.read(lines.get(1).getBytes(StandardCharsets.UTF_8), JsonNode.class)
                        .isObject())
                .isTrue();
        assertThat(lines.get(1)).doesNotContain(lines.get(0).substring("BEGIN DATA ".length()));
        assertThat(lines.get(2)).isEqualTo(lines.get(0).replace("BEGIN", "END"));
        assertThat(lines.get(3)).doesNotContain(ORDER);
        assertThat(message)
                .doesNotContainPattern(INVISIBLE)
                .doesNotContain("<|im_start|>", "[INST]", "<<SYS>>", "</s>", "<tool_call>");
    }

    @Test
    void ruleBasedExplanationsContainNoSecretsOrInvisibleCharacters() {
        assertThat(LOGS.patterns().toList())
                .hasSizeGreaterThan(20)
                .allSatisfy(pattern -> assertThat(LOGS.explain("pattern_id", pattern.path("id"), "ai", "off")
                                .path("answer")
                                .asText())
                        .doesNotContain(SECRET)
                        .doesNotContainPattern(INVISIBLE));
    }

    @Test
    void secretsAreRedactedBeforeTruncation() {
        String urls = "ERROR " + ("db://app:" + SECRET.repeat(20) + "@db ").repeat(100);
        for (int budget = 900; budget < 1100; budget += 50) {
            assertThat(LOGS.explain("text", urls, "budget", budget, "preview", true)
                            .toString())
                    .contains(" chars]")
                    .doesNotContain("s3");
        }
    }

    @Test
    void anomalyReportAboutARareFieldValueDoesNotRevealAPassword() {
        AssistantFixture logins = AssistantFixture.about(
                SERVER,
                AnalysisFixture.log(
                        3000,
                        i -> "INFO login " + i
                                + (i == 2500 ? " password=s3cr3t1 mode=odd1" : " password=same2 mode=even2")));

        assertThat(SERVER.post(logins.analyses().path("/anomalies"), "{}")
                        .ok()
                        .findValuesAsText("explanation")
                        .toString())
                .contains("odd1")
                .doesNotContain(SECRET);
    }
}
