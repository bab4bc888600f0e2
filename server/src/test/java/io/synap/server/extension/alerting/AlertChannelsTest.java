package io.synap.server.extension.alerting;

import static io.synap.server.extension.alerting.AlertFixture.CLOCK;
import static io.synap.server.extension.alerting.AlertFixture.SERVER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import io.synap.alerting.notification.AlertCounters;
import io.synap.client.room.RoomInfo;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.Eventually;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.testkit.MockHttpServer;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.PemKeyCertOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests webhook channels against a mock HTTP receiver, their queues, and channel validation. */
class AlertChannelsTest {
    private record Call(String path, Headers headers, String body) {}

    private final AlertFixture project = new AlertFixture();
    private final List<Call> calls = new CopyOnWriteArrayList<>();
    private final MockHttpServer receiver = new MockHttpServer(this::receive);

    /** The receiver's HTTP status, or 0 to never respond. */
    private volatile int status = 204;

    @AfterEach
    void close() {
        project.close();
        receiver.close();
    }

    private void receive(HttpExchange exchange) throws IOException {
        String body = MockHttpServer.readBody(exchange);
        calls.add(new Call(exchange.getRequestURI().toString(), exchange.getRequestHeaders(), body));
        if (status != 0) {
            exchange.getResponseHeaders().add("location", "/elsewhere");
            MockHttpServer.respond(exchange, status, "");
        }
    }

    private JsonNode webhook() {
        String url = receiver.url() + "/token?key=4711";
        return project.post(
                        "/channels",
                        "{'id':'hook','type':'webhook','url':'" + url + "','attempts_max':2,'backoff_ms':100}")
                .ok();
    }

    private void fire(String line) {
        project.post("/rules", "{'id':'r','type':'rate','threshold':0,'channels':['hook']}")
                .ok();
        project.evaluate();
        project.send(line);
        project.pass(10);
    }

    @Test
    void webhookRequestIsSignedWithASecretThatIsShownOnlyAtChannelCreation() throws GeneralSecurityException {
        String key = webhook().path("secret").asText().substring("whsec_".length());
        long before = CLOCK.instant().getEpochSecond();
        fire("<img src=x> \u001b[31m\"café\"");
        Eventually.until(() -> !calls.isEmpty());

        Call call = calls.getFirst();
        JsonNode body = SnakeCaseJson.read(call.body().getBytes(UTF_8), JsonNode.class);
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(Base64.getDecoder().decode(key), "HmacSHA256"));
        // The server's own evaluation may send the call before the test has moved the clock.
        long sent = Long.parseLong(call.headers().getFirst("webhook-timestamp"));
        assertThat(sent).isBetween(before, CLOCK.instant().getEpochSecond());
        String signed = call.headers().getFirst("webhook-id") + "." + sent + "." + call.body();
        assertThat(call.headers().getFirst("webhook-signature"))
                .isEqualTo("v1," + Base64.getEncoder().encodeToString(mac.doFinal(signed.getBytes(UTF_8))));
        assertThat(call.headers().getFirst("webhook-id"))
                .isEqualTo(body.path("id").asText());
        assertThat(call.path()).isEqualTo("/token?key=4711");
        assertThat(body.at("/data/alerts/0/example").asText())
                .startsWith("<img src=x> ")
                .doesNotContain("\u001b");
        assertThat(project.get("/channels") + " " + project.get("/channels/hook")
                        + project.put("/channels/hook", "{}").ok())
                .contains("/***")
                .doesNotContain(key, "token", "key=");
    }

    @Test
    void webhookPathStartingWithTwoSlashesIsRedacted() {
        JsonNode channel = project.post("/channels", "{'id':'c','type':'webhook','url':'http://127.0.0.1:1//token'}")
                .ok();

        assertThat(channel.path("url").asText()).isEqualTo("http://127.0.0.1:1/***");
    }

    @Test
    void webhookDeliveryToAServerWithAnUntrustedCertificateFailsAndReportsTheTlsError(@TempDir Path folder)
            throws Exception {
        TestCertificateAuthority authority = new TestCertificateAuthority(folder);
        authority.issue("hook", Duration.ofDays(1), "127.0.0.1");
        PemKeyCertOptions key = new PemKeyCertOptions()
                .setCertPath(authority.file("hook.crt").toString())
                .setKeyPath(authority.file("hook.key").toString());
        Vertx vertx = Vertx.vertx();
        try {
            int port = vertx.createHttpServer(
                            new HttpServerOptions().setSsl(true).setKeyCertOptions(key))
                    .requestHandler(request -> request.response().end())
                    .listen(0, "127.0.0.1")
                    .await()
                    .actualPort();
            project.post("/channels", "{'id':'c','type':'webhook','url':'https://127.0.0.1:" + port + "/'}")
                    .ok();
            project.post("/channels/c/test", "{}").ok();
            Eventually.untilAskingRarely(() -> project.get("/channels/c").has("last_attempt_ms"));

            assertThat(project.get("/channels/c").path("last_error").asText()).contains("certification path");
        } finally {
            vertx.close().await();
        }
    }

    @Test
    void webhookRedirectIsNotFollowedAndAlertIsDeadLetteredAfterRetries() {
        status = 307;
        webhook();
        fire("failed");
        Eventually.untilAskingRarely(
                () -> SERVER.component(AlertCounters.class).deadLetters.get() == 1);

        JsonNode letter = project.get("/channels/hook/dead-letters").at("/data/0");
        assertThat(letter.path("error").asText()).contains("307", "not followed");
        assertThat(letter.path("reason").asText()).isEqualTo("max_deliveries");

        status = 200;
        assertThat(project.post("/channels/hook/dead-letters/redrive", "{}")
                        .ok()
                        .path("count")
                        .asInt())
                .isOne();
        Eventually.untilAskingRarely(
                () -> project.get("/channels/hook").path("waiting").asInt() == 0);
        assertThat(calls)
                .hasSize(3)
                .extracting(call -> call.path() + " " + call.headers().getFirst("webhook-id"))
                .containsOnly("/token?key=4711 " + letter.at("/notification/id").asText());
        assertThat(project.get("/channels/hook").path("dead_letters").asInt()).isZero();
    }

    /** Each rule fires and is resolved, while the webhook does not answer. */
    private void storm(int rules) {
        status = 0;
        webhook();
        for (int i = 0; i < rules; i++) {
            String rule = "{'id':'r" + i + "','type':'rate','threshold':0,'window_ms':5000,'channels':['hook','room']}";
            project.post("/rules", rule).ok();
        }
        project.evaluate();
        project.send("failed");
        project.pass(20);
    }

    @Test
    void unresponsiveWebhookDoesNotDelayAlertsToOtherNotificationChannels() {
        storm(3);

        assertThat(project.notifications()).hasSize(6);
        assertThat(project.get("/channels/hook").path("waiting").asInt()).isPositive();
    }

    @Test
    @Tag("nightly")
    void alertsAreDeadLetteredOnceTheQueueOfAnUnresponsiveWebhookIsFull() {
        storm(1000);

        assertThat(project.post("/rules", "{'id':'r','type':'absence'}").code()).isEqualTo("LIMIT_REACHED");
        assertThat(project.notifications()).hasSize(2000);
        JsonNode hook = project.get("/channels/hook");
        assertThat(hook.path("waiting").asInt()).isEqualTo(1000);
        assertThat(hook.path("dead_letters").asInt()).isEqualTo(1000);
        assertThat(project.get("/channels/hook/dead-letters?reason=max_length").path("data"))
                .isNotEmpty();
    }

    @Test
    void invalidOrDisallowedChannelTargetsAreRejected() {
        Map.of(
                        "'type':'webhook','url':'https://hooks.invalid/'", "logs.webhook_hosts does not have",
                        "'type':'webhook','url':'file:///hook'", "url must be",
                        "'type':'webhook','url':'http://ada:pw@127.0.0.1/'", "without a user",
                        "'type':'webhook','url':'http://127.0.0.1/','secret':'short'", "secret must be",
                        "'type':'email','to':['ops@example.com']", "logs.smtp_host is not set",
                        "'type':'email','to':['Ops <ops@example.com>']", "plain addresses",
                        "'type':'room','room':'{logs}:catalogue'", "take no notifications",
                        "'type':'room','room':'user_7'", "belong to the server",
                        "'type':'room','room':'synap-audit'", "NO_PERMISSION",
                        "'type':'room'", "needs room")
                .forEach((members, reason) -> assertThat(project.post("/channels", "{'id':'c'," + members + "}")
                                .text())
                        .contains(reason));
    }

    @Test
    void channelUsedByAnAlertRuleCannotBeDeletedExceptByDeletingItsProject() {
        AlertFixture other = new AlertFixture();
        other.rule("'type':'absence','window_ms':1000");
        other.pass(10);
        assertThat(other.told()).containsExactly("firing");
        assertThat(SERVER.delete(other.path + "/channels/room").code()).isEqualTo("CHANNEL_REFUSED");

        other.close();
        assertThat(other.rooms.client().rooms().blocking().list("{logs}:").map(RoomInfo::room))
                .noneMatch(name -> name.endsWith(":" + other.id));
        assertThatThrownBy(
                        () -> SERVER.client().queues().blocking().stats("{logs}:notifications:" + other.id + ":room"))
                .hasMessageContaining("QUEUE_NOT_FOUND");
    }
}
