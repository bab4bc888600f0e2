package io.synap.alerting.notification;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.room.NewEvent;
import io.synap.extension.command.Grantor;
import io.synap.extension.http.DeliveryException;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.http.WebhookClient;
import io.synap.extension.http.WebhookSignature;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the SSRF protection of webhooks, and the API versions in their URLs, with a fake resolver and HTTP client. No socket is opened. */
class NotificationSenderTest {
    private static final String NOTIFICATION = """
        {"id":"msg_1","type":"alert.firing","timestamp":"2026-01-01T00:00:00Z",
         "data":{"project":"p","rule":"r","name":"n","severity":"critical","labels":{},"alerts":[]}}
        """;

    private static final class FakeOutside implements HttpAndMailTransport {
        final List<String> connected = new ArrayList<>();
        List<String> addresses = List.of();
        int status = 200;
        Map<String, String> responseHeaders = Map.of();
        String calledUrl = "";

        @Override
        public CompletableFuture<List<InetAddress>> resolve(URI url) {
            return CompletableFuture.completedFuture(
                    addresses.stream().map(InetAddress::ofLiteral).toList());
        }

        @Override
        public CompletableFuture<?> send(
                String method,
                URI url,
                List<InetAddress> checked,
                Map<String, String> headers,
                byte[] body,
                Receiver receiver) {
            checked.forEach(address -> connected.add(address.getHostAddress()));
            calledUrl = url.toString();
            receiver.onHeaders(status, responseHeaders);
            return CompletableFuture.completedFuture(true);
        }

        @Override
        public CompletableFuture<List<String>> mail(String id, List<String> to, String subject, String text) {
            throw new AssertionError();
        }
    }

    private final FakeOutside outside = new FakeOutside();

    private void send(String url, String... allowed) throws IOException, InterruptedException {
        sendAs(NotificationChannel.WEBHOOK, url, allowed);
    }

    private void sendAs(String type, String url, String... allowed) throws IOException, InterruptedException {
        NotificationChannel channel = new NotificationChannel(
                "p", "c", type, "", url, WebhookSignature.newSecret(), List.of(), 1, 100, 0, Map.of(), Grantor.NONE);
        BiConsumer<String, NewEvent<byte[]>> none = (room, event) -> {
            throw new AssertionError();
        };
        new NotificationSender(
                        none, new NotificationSettings(List.of(allowed), List.of(), false), outside, Clock.systemUTC())
                .send(channel, NOTIFICATION.getBytes(UTF_8), new DeliveryProgress(), () -> {});
    }

    @ParameterizedTest
    @CsvSource({
        "discord, chat.example/api/webhooks/1/t,     2000,  via,                     1.1 google, 2",
        "discord, chat.example/api/v6/webhooks/1/t,  40000, x-ratelimit-reset-after, 2,          40",
        "discord, chat.example/api/webhooks/1/t,     2,     x-ratelimit-reset-after, 2,          2",
        "slack,   discord.com/api/webhooks/1/t/slack, 2000, via,                     1.1 google, 2",
        "discord, chat.example/api/v10/webhooks/1/t, 40,    x-ratelimit-reset-after, 2,          40",
        "discord, chat.example/api/webhooks/1/t,     600,   server,                  cloudflare, 600",
        "webhook, chat.example/api/webhooks/1/t,     30,    via,                     1.1 proxy,  30"
    })
    void retryAfterHasTheUnitOfTheApiVersionInTheUrl(
            String type, String url, String retryAfter, String header, String value, int seconds) {
        outside.status = 429;
        outside.responseHeaders = Map.of("retry-after", retryAfter, header, value);

        assertThatThrownBy(() -> sendAs(type, "https://" + url, "chat.example", "discord.com"))
                .isInstanceOfSatisfying(
                        DeliveryException.class,
                        refused -> assertThat(refused.retryAfter()).hasSeconds(seconds));
    }

    @ParameterizedTest
    @CsvSource({
        "'', /api/v2/alerts",
        "/prefix/?a=/b, /prefix/api/v2/alerts?a=/b",
        "/api/v2/, /api/v2/alerts",
        "/api/v2/alerts, /api/v2/alerts",
        "/api/v1/alerts?a=b, /api/v1/alerts?a=b"
    })
    void alertmanagerUrlKeepsItsApiVersion(String given, String called) throws IOException, InterruptedException {
        sendAs(NotificationChannel.ALERTMANAGER, "https://alerts.example" + given, "alerts.example");

        assertThat(outside.calledUrl).isEqualTo("https://alerts.example" + called);
    }

    @Test
    void webhookToHostOrPortOutsideAllowlistIsRejectedWithoutConnecting() {
        outside.addresses = List.of("192.0.2.7");

        assertThatThrownBy(() -> send("https://hooks.example/")).hasMessageContaining("does not have the host");
        assertThatThrownBy(() -> send("https://hooks.example:8443/", "hooks.example:443"))
                .hasMessageContaining("does not have the host");
        assertThat(outside.connected).isEmpty();
    }

    @Test
    void hostnameWithUnderscoreIsCheckedAgainstAllowlist() throws IOException, InterruptedException {
        outside.addresses = List.of("192.0.2.7");
        assertThatThrownBy(() -> send("http://my_hooks:81/", "my_hooks:80"))
                .hasMessageEndingWith("the host my_hooks:81");
        assertThatThrownBy(() -> WebhookClient.parseUrl("http://my_hooks:80@other_host/"))
                .hasMessageContaining("url must be");
        assertThatThrownBy(() -> send("https://my_hooks/", "my_hooks")).hasMessageContaining("underscore");
        send(WebhookClient.parseUrl("http://my_hooks:81/"), "my_hooks:81");
        assertThat(outside.connected).containsExactly("192.0.2.7");
    }

    @Test
    void hostnameResolvingToLoopbackOrLinkLocalIsRejected() {
        for (String address : List.of("127.0.0.1", "169.254.7.7", "::1", "::ffff:127.0.0.1", "fe80::7")) {
            outside.addresses = List.of(address);
            assertThatThrownBy(() -> send("https://hooks.example/", "hooks.example"))
                    .hasMessageContaining("special address");
        }
        assertThat(outside.connected).isEmpty();
    }

    @Test
    void webhookSkipsLoopbackAddressAndConnectsOnlyToOtherResolvedAddresses() throws IOException, InterruptedException {
        outside.addresses = List.of("127.0.0.1", "192.0.2.7", "192.0.2.8");
        send("https://hooks.example/", "hooks.example");

        assertThat(outside.connected).containsExactly("192.0.2.7", "192.0.2.8");
    }
}
