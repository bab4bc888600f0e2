package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.synap.client.tls.TlsFiles;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Requests with HTTP/2 and TLS on a follower, while the leader fails or refuses them. */
@Tag("nightly")
@Timeout(value = 300, unit = TimeUnit.SECONDS)
class ClusterHttp2Test {
    private static ClusterProcesses members;
    private static TestHttpClient http;

    private int leader;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        TestCertificateAuthority authority = new TestCertificateAuthority(folder);
        authority.issue("server", Duration.ofDays(1), "127.0.0.1");
        members = new ClusterProcesses(
                folder,
                "http.body_bytes_max=1mb",
                "tls.http=true",
                "tls.replication=true",
                "tls.certificate=" + authority.file("server.crt"),
                "tls.key=" + authority.file("server.key"),
                "tls.primary_ca=" + authority.authority());
        http = TestHttpClient.offeringHttp2(
                new TlsFiles(Optional.of(authority.authority()), Optional.empty()).context());
    }

    @BeforeEach
    void complete() throws Exception {
        members.startMissing();
        leader = members.write("a", "old");
        assertThat(http.send(request("a")).version()).isEqualTo(HttpClient.Version.HTTP_2);
    }

    @AfterAll
    static void stop() {
        http.shutdownNow();
        members.close();
    }

    private TestRequest request(String key) {
        return requestTo("kv/" + key);
    }

    private TestRequest requestTo(String path) {
        int port = members.get((leader + 1) % ClusterProcesses.COUNT).httpPort();
        return TestRequest.to("https://127.0.0.1:" + port + "/api/v1/" + path).timeout(Duration.ofSeconds(90));
    }

    @Test
    void followerStillRespondsToForwardedReadsAndWritesWhenTheLeaderHangs() throws Exception {
        members.get(leader).pause();
        try {
            CompletableFuture<HttpResponse<String>> write =
                    http.sendAsync(request("b").delete());
            assertThat(http.send(request("a")).body()).contains("old");
            assertThat(write.join().statusCode()).isIn(200, 204, 404, 504);
        } finally {
            members.get(leader).resume();
        }
    }

    @Test
    void bodyTooLargeResponseOmitsTheConnectionHeaderThatHttp2Forbids() throws Exception {
        HttpResponse<String> refusal = http.send(request("a").method("PUT", new byte[5_000_000]));
        assertThat(refusal.body()).contains("BODY_TOO_LARGE");
        assertThat(refusal.headers().map()).doesNotContainKey("connection");
    }

    @Test
    void putCancelledInTheMiddleOfItsBodyLeavesTheStoredValueUnchanged() {
        // More than a client may send before the member has forwarded a part of it.
        Iterable<byte[]> parts = () -> Stream.iterate(0, part -> part + 1)
                .map(part -> {
                    if (part == 90) {
                        throw new IllegalStateException("cancelled");
                    }
                    return new byte[10_000];
                })
                .iterator();
        assertThatException()
                .isThrownBy(() -> http.send(request("a").method("PUT", BodyPublishers.ofByteArrays(parts))))
                .withStackTraceContaining("cancelled");
        members.startMissing();
        assertThat(members.call(leader, "STRLEN", "a")).isEqualTo(3L);
    }

    @Test
    void subscriptionsOnAFollowerSurviveLeaderFailover() throws Exception {
        URI uri = URI.create(requestTo("ws").uri().toString().replace("https:", "wss:"));
        TestRequest subscribe = requestTo("streams/news/events?create=true").header("Accept", "text/event-stream");
        http.send(requestTo("queues/jobs").put("{}"));
        try (Stream<String> events = http.lines(subscribe);
                JsonWebSocketClient room = new JsonWebSocketClient(http, uri, null);
                JsonWebSocketClient consumer = new JsonWebSocketClient(http, uri, null)) {
            assertThat(List.of(
                            room.ask("stream.subscribe", "{'room':'news'}"),
                            consumer.ask("queue.subscribe", "{'queue':'jobs','consumer':'me'}")))
                    .allMatch(reply -> reply.path("success").asBoolean());

            members.get(leader).kill();
            members.awaitLeader();
            room.send("stream.publish", "{'room':'news','event':'e','data':'hello'}");
            consumer.send("queue.publish", "{'queue':'jobs','payload':'hello'}");

            for (JsonWebSocketClient each : List.of(room, consumer)) {
                assertThat(List.of(each.next(), each.next()).toString()).contains("hello");
            }
            assertThat(events.filter(line -> line.contains("hello")).findFirst())
                    .isPresent();
        }
    }

    @Test
    void clientStreamingThroughAFollowerGetsAnErrorWhenTheLeaderIsKilled() throws Exception {
        try (InputStream events = http.send(requestTo("logs/stream"), BodyHandlers.ofInputStream())
                .body()) {
            members.get(leader).kill();
            assertThatIOException().isThrownBy(events::readAllBytes);
        }
    }
}
