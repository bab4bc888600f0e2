package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.control.account.SteppedClock;
import io.synap.server.extension.LogServerFixture;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the circuit breaker and the cache on a full server. {@link AiGuardsTest} tests their detailed rules. */
@Tag("ci")
@Timeout(300)
class AiOverHttpTest {
    private static boolean breakerIs(LogServerFixture server, String state) {
        return server.get("/metrics")
                .text()
                .contains("synap_ai_circuit_breaker_state{provider=\"openai\",state=\"" + state + "\"} 1");
    }

    @Test
    void circuitBreakerOpensAfterFiveProviderFailuresAndClosesOnASuccess30SecondsLater() {
        SteppedClock clock = new SteppedClock();
        try (LogServerFixture server = LogServerFixture.start(clock, "logs.ai.breaker_failures=5")) {
            String project = server.newProject();
            String test = "/api/v1/projects/" + project + "/ai/test";
            FakeAiProvider.Model model = FakeAiProvider.choose(server, project, "openai");
            for (int i = 0; i < 5; i++) {
                model.fail(503, "{}");
            }
            while (breakerIs(server, "closed")) {
                assertThat(server.post(test, "").code()).isEqualTo("AI_FAILED");
            }
            assertThat(server.post(test, "").text()).contains("circuit breaker is open");
            assertThat(model.calls()).hasSize(5);
            clock.advance(Duration.ofSeconds(29));
            assertThat(breakerIs(server, "open")).isTrue();
            clock.advance(Duration.ofSeconds(1));
            assertThat(breakerIs(server, "half_open")).isTrue();
            server.post(test, "").ok();
            assertThat(breakerIs(server, "closed")).isTrue();
        }
    }

    @Test
    void repeatedExplainAndChatRequestsAreServedFromCacheWithoutCallingTheLlm() {
        AssistantFixture shop = AssistantFixture.about(LogServerFixture.shared(), AssistantTest.LOG);
        FakeAiProvider.Model model = shop.newModel("openai");
        String pattern = shop.pattern("space");
        Map<String, Supplier<JsonNode>> kinds = new LinkedHashMap<>();
        kinds.put("analysis", () -> shop.explain("analysis", shop.analysis()));
        kinds.put("pattern", () -> shop.explain("pattern_id", pattern));
        kinds.put("chat", () -> shop.chat("message", "Is the disk full?"));

        kinds.forEach((kind, question) -> {
            assertThat(question.get().path("cached").asBoolean()).as(kind).isFalse();
            assertThat(IntStream.range(0, 8).parallel().mapToObj(_ -> question.get()))
                    .as(kind)
                    .allMatch(answer -> answer.path("cached").asBoolean());
        });
        assertThat(model.calls()).hasSameSizeAs(kinds.keySet());
    }
}
