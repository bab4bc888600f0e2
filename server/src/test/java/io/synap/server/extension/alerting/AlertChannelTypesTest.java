package io.synap.server.extension.alerting;

import static io.synap.server.extension.alerting.AlertFixture.CLOCK;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.Eventually;
import io.synap.server.testkit.MockHttpServer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the templated channel types against a mock HTTP receiver. */
class AlertChannelTypesTest {
    private static final String KEY = "0123456789abcdef0123456789abcdef";
    private static final String MARKUP = "<!channel> @everyone ``` [pay](http://x.invalid) ";

    private record Call(String path, Headers headers, JsonNode body) {}

    private record Reply(int status, String retryAfter, String body) {}

    private final AlertFixture project = new AlertFixture();
    private final List<Call> calls = new CopyOnWriteArrayList<>();
    private final MockHttpServer receiver = new MockHttpServer(this::receive);
    private final String url = receiver.url();

    /** The mock's replies, keyed by call index. */
    private final Map<Integer, Reply> replies = new ConcurrentHashMap<>();

    @AfterEach
    void close() {
        project.close();
        receiver.close();
    }

    private void receive(HttpExchange exchange) throws IOException {
        Reply reply = replies.getOrDefault(calls.size(), new Reply(200, "", "ok"));
        calls.add(new Call(
                exchange.getRequestURI().toString(),
                exchange.getRequestHeaders(),
                SnakeCaseJson.MAPPER.readTree(exchange.getRequestBody())));
        exchange.getResponseHeaders().add("retry-after", reply.retryAfter());
        exchange.sendResponseHeaders(reply.status(), 0);
        exchange.getResponseBody().write(reply.body().getBytes(UTF_8));
        exchange.close();
    }

    private void channel(String type, String path, String members) {
        project.post(
                        "/channels",
                        "{'id':'c','type':'" + type + "','backoff_ms':100,'url':'" + url + path + "'" + members + "}")
                .ok();
    }

    private void fire(int groups) {
        project.post(
                        "/rules",
                        "{'id':'r','name':'" + "n".repeat(200)
                                + "','type':'rate','threshold':0,'window_ms':30000,'group_by':['k8s.pod'],'channels':['c']}")
                .ok();
        project.evaluate();
        project.send(IntStream.range(0, groups)
                .mapToObj(i -> "{\"k8s.pod\":\"p" + i + "\",\"msg\":\"" + MARKUP + "€&".repeat(200) + "\"}")
                .toArray(String[]::new));
        project.pass(10);
    }

    private JsonNode drained() {
        Eventually.untilAskingRarely(() -> {
            CLOCK.advance(Duration.ofMillis(20));
            JsonNode channel = project.get("/channels/c");
            return channel.path("waiting").asInt() == 0 && channel.has("last_attempt_ms");
        });
        return project.get("/channels/c");
    }

    private JsonNode messageOfManyAlerts(String type) {
        channel(type, "/hook?thread_id=7", "");
        fire(25);
        drained();
        assertThat(calls.getFirst().body().toString()).contains("pod=p", "further alerts are in the history");
        return calls.getFirst().body();
    }

    @Test
    void slackNotificationUsesPlainTextBlocksAndEscapesMentions() {
        JsonNode message = messageOfManyAlerts("slack");

        assertThat(message.path("text").asText()).startsWith("[FIRING] " + project.id);
        assertThat(message.at("/blocks/0/text/text").asText()).hasSize(150);
        assertThat(message.findValuesAsText("type")).containsOnly("header", "section", "plain_text");
        assertThat(message.toString()).contains("&lt;!channel&gt;").doesNotContain("<");
    }

    @Test
    void discordAlertIsSentAsACodeBlockWithMentionsDisabled() {
        JsonNode message = messageOfManyAlerts("discord");

        assertThat(calls.getFirst().path()).isEqualTo("/hook?thread_id=7&wait=true");
        assertThat(message.at("/embeds/0/description").asText()).matches("```[^`]{1,4090}```");
        assertThat(message.at("/allowed_mentions/parse")).hasToString("[]");
    }

    @Test
    void teamsAlertIsRetriedWhenAnHttp200ResponseContainsAnErrorMessage() {
        replies.put(0, new Reply(200, "", "Microsoft Teams endpoint returned HTTP error 429"));
        JsonNode message = messageOfManyAlerts("teams");

        assertThat(message.findValuesAsText("type"))
                .containsOnly("message", "AdaptiveCard", "RichTextBlock", "TextRun");
        assertThat(message.at("/attachments/0/contentUrl")).hasToString("null");
        assertThat(message.at("/attachments/0/content/$schema").asText()).endsWith("/adaptive-card.json");
        assertThat(SnakeCaseJson.write(message)).hasSizeLessThan(14_000);
        assertThat(calls.get(1).body()).isEqualTo(message);
    }

    @Test
    void pagerDutyGetsTriggerAndResolveEventPerAlertAndOnlyFailedEventsAreResent() {
        channel("pagerduty", "/v2/enqueue", ",'routing_key':'" + KEY + "'");
        replies.put(3, new Reply(429, "", ""));
        fire(22);
        project.pass(60);

        assertThat(drained().toString()).doesNotContain(KEY);
        assertThat(dedupKeys("resolve")).hasSize(22).doesNotHaveDuplicates();
        assertThat(dedupKeys("trigger")).hasSize(23).hasSameElementsAs(dedupKeys("resolve"));
        assertThat(calls)
                .allMatch(call -> call.body().path("routing_key").asText().equals(KEY));
    }

    private List<String> dedupKeys(String action) {
        return calls.stream()
                .map(Call::body)
                .filter(event -> event.path("event_action").asText().equals(action))
                .map(event -> event.path("dedup_key").asText())
                .toList();
    }

    @Test
    void firingAlertIsResentToAlertmanagerUntilResolved() {
        channel("alertmanager", "/prefix/", "");
        fire(1);
        drained();
        int before = calls.size();
        project.pause(Duration.ZERO);
        Eventually.until(() -> calls.size() > before);
        assertThat(Instant.parse(calls.getLast().body().at("/0/endsAt").asText()))
                .isAfter(CLOCK.instant());

        project.pass(60);
        drained();
        assertThat(Instant.parse(calls.getLast().body().at("/0/endsAt").asText()))
                .isBefore(CLOCK.instant());
        assertThat(calls).map(Call::path).containsOnly("/prefix/api/v2/alerts");
        assertThat(calls)
                .map(call -> call.body().at("/0/labels"))
                .containsOnly(SnakeCaseJson.tree(
                        Map.of("alertname", "r", "project", project.id, "severity", "warning", "k8s_pod", "p0")));
    }

    @Test
    void deliveryErrorIncludesTheReceiverReasonWithSecretsRedacted() {
        channel("slack", "/T0KEN", ",'headers':{'X-Key':'s3cret'}");
        project.put("/channels/c", "{'headers':{'x-key':'***'}}").ok();
        replies.put(0, new Reply(400, "", "invalid_blocks\n at /T0KEN with s3cret"));
        fire(1);

        JsonNode channel = drained();
        assertThat(channel.path("last_error").asText()).endsWith("400: invalid_blocks at /*** with ***");
        assertThat(channel.path("headers")).hasToString("{\"x-key\":\"***\"}");
        assertThat(calls).map(call -> call.headers().getFirst("x-key")).containsExactly("s3cret");
        assertThat(project.put("/channels/c", "{'url':'" + url + "/other'}").text())
                .contains("headers must be given again");
        assertThat(project.put("/channels/c", "{'headers':{'Host':'a'}}").text())
                .contains("must not have host");
        assertThat(project.put("/channels/c", "{'headers':{'a':'b\\r\\nc: d'}}").text())
                .contains("printable ASCII");
    }

    @Test
    @Tag("nightly")
    void retryAfterHeaderPausesAllDeliveriesOfAChannelButEditingTheChannelResumesThem() {
        channel("slack", "/hook", "");
        replies.put(0, new Reply(429, "600", "rate_limited"));
        fire(1);

        assertThat(project.post("/channels/c/test", "{}").ok().path("status").asText())
                .isEqualTo("waiting");
        assertThat(calls).hasSize(1);
        project.put("/channels/c", "{'attempts_max':5}").ok();
        assertThat(drained().path("dead_letters").asInt()).isZero();
    }
}
