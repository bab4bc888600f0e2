package io.synap.monitoring.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.room.RoomEvent;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.extension.redaction.RedactionSettings;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.monitoring.request.HttpCapture;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Tests the safety checks of request replay with a fake resolver and HTTP client. No request is sent. */
class RequestReplayerTest {
    private static final RedactionSettings SECRETS = new RedactionSettings(false, Map.of());
    private static final ExtensionRequest.Caller CALLER = new ExtensionRequest.Caller() {
        @Override
        public boolean hasPermission(Permission permission, String project) {
            return true;
        }

        @Override
        public void require(Permission permission, String project) {}

        @Override
        public void publishCompletion(String type, boolean succeeded, Map<String, Object> data) {}
    };

    private final List<String> sent = new ArrayList<>();
    private String address = "10.1.2.3";
    private Function<HttpAndMailTransport.Receiver, CompletableFuture<?>> target =
            _ -> CompletableFuture.completedFuture(true);

    private final RequestReplayer replayer = new RequestReplayer(
            new HttpReplaySettings(
                    List.of("staging.example"),
                    List.of("/Admin/", "/users/*/password", "/v1/internal/**"),
                    Duration.ofMillis(1),
                    1,
                    false,
                    1024,
                    1,
                    Duration.ZERO,
                    0),
            new HttpAndMailTransport() {
                @Override
                public CompletableFuture<List<InetAddress>> resolve(URI url) {
                    return CompletableFuture.completedFuture(List.of(InetAddress.ofLiteral(address)));
                }

                @Override
                public CompletableFuture<?> send(
                        String method,
                        URI url,
                        List<InetAddress> to,
                        Map<String, String> headers,
                        byte[] body,
                        Receiver receiver) {
                    sent.add(url.getHost() + " " + url.getRawPath() + " "
                            + to.getFirst().getHostAddress());
                    return target.apply(receiver);
                }

                @Override
                public CompletableFuture<List<String>> mail(String id, List<String> to, String subject, String text) {
                    throw new AssertionError();
                }
            });

    private JsonNode replay(String base, String path) {
        HttpCapture capture = new HttpCapture("", Map.of(), HttpCapture.Body.EMPTY, Map.of(), HttpCapture.Body.EMPTY);
        byte[] data = StoredHttpCapture.redactAndEncode(
                new HttpCapture.Captured(HttpRequestRecord.of(1, "GET", path, 200, 1), capture),
                new HttpRedactor(SECRETS, 1024));
        Optional<String> none = Optional.empty();
        RoomEvent<byte[]> event = new RoomEvent<>(
                "", "", 0, "1-0", none, none, Optional.of(data), Map.of(), Instant.EPOCH, Map.of(), Map.of());
        ExtensionRequest.Heap heap = new ExtensionRequest.Heap() {
            @Override
            public boolean tryReserve(long bytes) {
                return true;
            }

            @Override
            public void refund(long bytes) {}
        };
        return replayer.replay(
                new StoredHttpCapture("shop", event),
                new RequestCapturePolicy(List.of(), base, List.of()),
                new ExtensionRequest(
                        SnakeCaseJson.MAPPER.createObjectNode(), Map.of(), InputStream.nullInputStream(), CALLER, heap),
                new HttpRedactor(SECRETS, 1024),
                new HashMap<>());
    }

    private void assertFails(String base, String path, ErrorCode code) {
        assertThatThrownBy(() -> replay(base, path), base + " " + path)
                .isInstanceOfSatisfying(
                        SynapException.class,
                        failure -> assertThat(failure.code()).isEqualTo(code));
    }

    @Test
    void blockedPathCannotBeBypassedByEncodingCaseOrTraversal() {
        String paths =
                "/admin /ADMIN/users //admin /./admin/ /%61dmin /%2561dmin /%25252525252525252561dmin /a/../admin"
                        + " /a/%2e%2E/admin /a/..;x/admin /a%2f..%2fadmin /a\\..\\admin /\\admin /admin;x=1/a"
                        + " /;x%2Fy/%61dmin /admin. /admin%20 /admin%00.png /admin%3Fx /admin#x /%EF%BD%81dmin"
                        + " /users/7//password /v1/internal /../a admin @other.example/ .other.example/"
                        + " http://other.example/";
        for (String path : paths.split(" ", -1)) {
            assertFails("http://staging.example", path, ErrorCode.REPLAY_REFUSED);
        }
        assertFails("http://staging.example/base", "/admin", ErrorCode.REPLAY_REFUSED);
        for (String base : List.of("/admin", "/v1", "/x/%2e%2e")) {
            assertFails("http://staging.example" + base, "/internal/a", ErrorCode.REPLAY_REFUSED);
        }
        assertThat(sent).isEmpty();
    }

    @Test
    void replayedPathCannotChangeHostAndKeepsPercentEncoding() {
        for (String path : List.of("//other.example/a", "/administrator", "/a%2Fb/é c/100%", "/users/7/8/password")) {
            replay("https://STAGING.example/base/", path);
        }

        assertThat(sent)
                .containsExactly(
                        "STAGING.example /base//other.example/a 10.1.2.3",
                        "STAGING.example /base/administrator 10.1.2.3",
                        "STAGING.example /base/a%2Fb/%C3%A9%20c/100%25 10.1.2.3",
                        "STAGING.example /base/users/7/8/password 10.1.2.3");
    }

    @Test
    void rejectsUnlistedHostsInvalidUrlsAndLoopbackOrLinkLocalAddresses() {
        assertFails("http://other.example", "/", ErrorCode.REPLAY_REFUSED);
        for (String base :
                List.of("", "ftp://staging.example", "http://a@staging.example", "http://staging.example/?a")) {
            assertFails(base, "/", ErrorCode.INVALID_ARGUMENT);
        }
        for (String special : List.of("127.0.0.1", "169.254.0.7", "::1")) {
            address = special;
            assertFails("http://staging.example", "/", ErrorCode.REPLAY_REFUSED);
        }
        assertThat(sent).isEmpty();
    }

    @Test
    void unansweredReplayCountsTowardTheConcurrencyLimitUntilItTimesOut() {
        CompletableFuture<?> connection = new CompletableFuture<>();
        target = _ -> {
            assertFails("http://staging.example", "/", ErrorCode.TOO_MANY_REQUESTS);
            return connection;
        };

        assertFails("http://staging.example", "/", ErrorCode.REPLAY_FAILED);

        assertThat(connection).isCancelled();
        target = _ -> CompletableFuture.completedFuture(true);
        replay("http://staging.example", "/");
        assertThat(sent).hasSize(2);
    }

    @Test
    void oversizedResponseIsTruncatedAndConnectionCancelled() {
        CompletableFuture<?> connection = new CompletableFuture<>();
        target = receiver -> {
            receiver.onHeaders(200, Map.of());
            receiver.onBodyChunk("a ".repeat(5000).getBytes(StandardCharsets.UTF_8));
            return connection;
        };

        JsonNode result = replay("http://staging.example", "/");

        assertThat(result.get("response_body").asText()).hasSize(1024);
        assertThat(result.get("response_body_truncated").asBoolean()).isTrue();
        assertThat(connection).isCancelled();
    }
}
