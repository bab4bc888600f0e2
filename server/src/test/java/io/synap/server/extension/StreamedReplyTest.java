package io.synap.server.extension;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.tls.TlsFiles;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.descriptor.AiProviderDescriptors;
import io.synap.logs.descriptor.LogExportDescriptors;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests responses that are streamed while the handler writes them. */
@Timeout(120)
class StreamedReplyTest {
    private static final StubLogCommand STREAM = StubLogCommand.of("GET", LogExportDescriptors.EXPORT_ANALYSIS_HTML);
    private static final String HASTY = "http.idle_timeout_seconds=1";
    private static final byte[] MEGABYTE = new byte[1 << 20];

    private static final LogServerFixture server = LogServerFixture.start();
    private static final TestHttpClient http = new TestHttpClient();

    @AfterAll
    static void stop() {
        http.shutdownNow();
        server.close();
    }

    /** A writer that writes until a write fails. */
    private static final class Endless implements ExtensionReply.Writer {
        final AtomicLong megabytes = new AtomicLong();
        final CompletableFuture<String> failure = new CompletableFuture<>();

        @Override
        public void write(OutputStream out) throws IOException {
            try {
                while (megabytes.incrementAndGet() < 1000) {
                    out.write(MEGABYTE);
                }
                failure.complete("none");
            } catch (IOException e) {
                failure.complete(String.valueOf(e.getMessage()));
                throw e;
            }
        }
    }

    private static void writes(LogServerFixture at, ExtensionReply.Writer writer) {
        STREAM.answers(at, _ -> new ExtensionReply.Stream(0, Map.of("Content-Type", "text/event-stream"), writer));
    }

    private static Socket send(LogServerFixture to, String version, String more) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), to.port());
        socket.setSoTimeout(60_000);
        String request = "GET " + STREAM.path() + " HTTP/" + version + "\r\nHost: localhost\r\n\r\n";
        socket.getOutputStream().write((request + more).getBytes(US_ASCII));
        return socket;
    }

    private static HttpResponse<InputStream> open(TestHttpClient client, String root) {
        return client.sendAsync(TestRequest.to(root + STREAM.path()), BodyHandlers.ofInputStream())
                .join();
    }

    /** The second chunk is written only after the client has received the first. */
    private static void assertChunksAreFlushedAndFailureAbortsResponse(
            LogServerFixture at, TestHttpClient client, String root) throws IOException {
        for (boolean fails : List.of(true, false)) {
            Semaphore read = new Semaphore(0);
            writes(at, out -> {
                out.write('a');
                out.flush();
                read.acquireUninterruptibly();
                out.write('b');
                if (fails) {
                    throw ExtensionRequest.invalid("too late");
                }
            });
            HttpResponse<InputStream> response = open(client, root);
            assertThat(response.version()).isEqualTo(client.version());
            assertThat(response.headers().firstValue("content-type")).contains("text/event-stream");
            assertThat(response.body().read()).isEqualTo('a');
            read.release();
            if (fails) {
                assertThatThrownBy(response.body()::readAllBytes).isInstanceOf(IOException.class);
            } else {
                assertThat(response.body()).hasContent("b");
            }
        }
    }

    /** With HTTP/2, both responses share a connection. */
    private static void assertFailureDoesNotAffectAnotherResponse(
            LogServerFixture at, TestHttpClient client, String root) throws IOException {
        Semaphore failed = new Semaphore(0);
        writes(at, out -> {
            out.flush();
            failed.acquireUninterruptibly();
            out.write('z');
        });
        HttpResponse<InputStream> other = open(client, root);
        try {
            assertChunksAreFlushedAndFailureAbortsResponse(at, client, root);
        } finally {
            failed.release();
        }
        assertThat(other.body()).hasContent("z");
    }

    private static void assertDisconnectStopsWriter(LogServerFixture at, TestHttpClient client, String root)
            throws IOException {
        Endless writer = new Endless();
        writes(at, writer);
        open(client, root).body().close();
        assertThat(writer.failure.join()).contains("disconnected");
    }

    private static void assertUnchunkedResponseClosesCleanlyOnlyIfComplete(
            LogServerFixture at, LogServerFixture through) throws IOException {
        writes(at, out -> out.write(MEGABYTE));
        try (Socket socket = send(through, "1.0", "")) {
            String answer = new String(socket.getInputStream().readAllBytes(), US_ASCII);
            assertThat(answer.length() - answer.indexOf("\r\n\r\n") - 4).isEqualTo(MEGABYTE.length);
        }
        Semaphore read = new Semaphore(0);
        writes(at, out -> {
            out.write('a');
            out.flush();
            read.acquireUninterruptibly();
            throw ExtensionRequest.invalid("too late");
        });
        try (Socket socket = send(through, "1.0", "")) {
            assertThat(socket.getInputStream().read()).isEqualTo('H');
            read.release();
            assertThatThrownBy(socket.getInputStream()::readAllBytes).isInstanceOf(SocketException.class);
        }
    }

    private static void assertStalledClientEndsWriterAndConnection(LogServerFixture at, LogServerFixture through)
            throws IOException {
        Endless writer = new Endless();
        writes(at, writer);
        try (Socket socket = send(through, "1.1", "")) {
            assertThat(writer.failure.join()).containsAnyOf("does not read", "disconnected");
            assertThat(writer.megabytes).hasValueLessThan(100);
            // A write fails when the server has closed the connection, although the client has still not read.
            Eventually.untilAskingRarely(() -> {
                try {
                    socket.getOutputStream().write('\n');
                    return false;
                } catch (IOException e) {
                    return true;
                }
            });
        }
    }

    @Test
    void largeResponseArrivesIntactAndIsCountedInMetrics() {
        byte[] body = new byte[3_000_017];
        new Random(1).nextBytes(body);
        writes(server, out -> {
            out.write(body, 0, 100_000);
            for (byte each : Arrays.copyOfRange(body, 100_000, 200_000)) {
                out.write(each);
            }
            out.close();
            out.write(body, 200_000, body.length - 200_000);
        });
        double before = counted();
        assertThat(Arrays.mismatch(server.get(STREAM.path()).body(), body)).isEqualTo(-1);
        Eventually.untilAskingRarely(() -> counted() >= before + body.length);
    }

    private static double counted() {
        String route = STREAM.command().routes().getFirst().template();
        return server.get("/metrics")
                .text()
                .lines()
                .filter(line -> line.startsWith("synap_http_response_size_bytes_sum") && line.contains(route))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    @Test
    void streamedHttp1ResponseIsAbortedWhenHandlerFailsOrClientDisconnects() throws IOException {
        assertChunksAreFlushedAndFailureAbortsResponse(server, http, server.url(""));
        assertDisconnectStopsWriter(server, http, server.url(""));
        assertUnchunkedResponseClosesCleanlyOnlyIfComplete(server, server);
    }

    @Test
    void failingStreamedResponseDoesNotAffectOtherResponsesOverTlsOrHttp2(@TempDir Path folder) throws Exception {
        TestCertificateAuthority authority = new TestCertificateAuthority(folder);
        authority.issue("server", Duration.ofDays(20));
        TlsFiles trusting = new TlsFiles(Optional.of(authority.authority()), Optional.empty());
        try (LogServerFixture secure = LogServerFixture.start(
                "tls.http=true",
                "tls.certificate=" + authority.file("server.crt"),
                "tls.key=" + authority.file("server.key"))) {
            writes(secure, out -> out.write(MEGABYTE));
            try (Socket socket = trusting.context().getSocketFactory().createSocket("localhost", secure.port())) {
                socket.getOutputStream().write(("GET " + STREAM.path() + " HTTP/1.0\r\n\r\n").getBytes(US_ASCII));
                assertThat(socket.getInputStream().readAllBytes()).hasSizeGreaterThan(MEGABYTE.length);
            }
            for (HttpClient.Version version : HttpClient.Version.values()) {
                try (TestHttpClient client = new TestHttpClient(version, trusting.context())) {
                    assertFailureDoesNotAffectAnotherResponse(secure, client, "https://localhost:" + secure.port());
                    assertDisconnectStopsWriter(secure, client, "https://localhost:" + secure.port());
                }
            }
        }
    }

    @Test
    void connectionServesPipelinedRequestsAfterAStreamedResponse() throws IOException {
        writes(server, out -> out.write(MEGABYTE));
        String more = "HEAD " + STREAM.path() + " HTTP/1.1\r\nHost: localhost\r\n\r\n"
                + "GET /health HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
        try (Socket socket = send(server, "1.1", more)) {
            assertThat(new String(socket.getInputStream().readAllBytes(), US_ASCII).replace("\0", ""))
                    .containsSubsequence("HTTP/1.1 200", "\r\n0\r\n\r\nHTTP/1.1 200", "\r\n\r\nHTTP/1.1 200");
        }
    }

    @Test
    void handlerFailureBeforeFirstChunkIsSentReturnsAnHttpErrorStatus() {
        writes(server, out -> {
            out.write('a');
            throw ExtensionRequest.invalid("no such column");
        });
        assertThat(server.get(STREAM.path()).toString()).startsWith("400 {").contains("no such column");
        LogServerFixture.Answer head = server.send("HEAD", STREAM.path(), "");
        assertThat(head.status()).isEqualTo(200);
        assertThat(head.headers().map())
                .containsEntry("content-type", List.of("text/event-stream"))
                .doesNotContainKey("content-length");
    }

    @Test
    void stalledClientTimesOutAndReleasesTheWriterThread() throws IOException {
        try (LogServerFixture hasty = LogServerFixture.start(HASTY)) {
            assertStalledClientEndsWriterAndConnection(hasty, hasty);
        }
    }

    @Test
    void stalledStreamedResponsesBlockNeitherOtherRequestsNorShutdown() throws IOException {
        List<Socket> sockets = new ArrayList<>();
        List<Endless> writers = new ArrayList<>();
        try (LogServerFixture own = LogServerFixture.start()) {
            for (int i = 0; i < 5; i++) {
                writers.add(new Endless());
                writes(own, writers.getLast());
                sockets.add(send(own, "1.1", ""));
                assertThat(sockets.getLast().getInputStream().read()).isEqualTo('H');
            }
            own.get("/api/v1/projects").ok();
            assertThat(writers).noneMatch(writer -> writer.failure.isDone());
        }
        assertThat(writers).map(writer -> writer.failure.join()).allMatch(text -> text.contains("shut"));
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    @Test
    @Tag("nightly")
    void followerForwardsStreamedResponsesFromTheLeader(@TempDir Path folder) throws IOException {
        List<String> nodes = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            nodes.add("n" + i + "@127.0.0.1:" + TestPorts.free());
        }
        try (LogServerFixture first = member(folder, "n0", nodes);
                LogServerFixture second = member(folder, "n1", nodes)) {
            Eventually.untilAskingRarely(() -> first.get("/api/v1/projects").status() == 200
                    && second.get("/api/v1/projects").status() == 200);
            boolean firstLeads =
                    first.get("/api/v1/cluster").ok().path("leader").asText().equals("n0");
            LogServerFixture leader = firstLeads ? first : second;
            LogServerFixture follower = firstLeads ? second : first;
            assertChunksAreFlushedAndFailureAbortsResponse(leader, http, follower.url(""));
            assertDisconnectStopsWriter(leader, http, follower.url(""));
            assertUnchunkedResponseClosesCleanlyOnlyIfComplete(leader, follower);
            assertStalledClientEndsWriterAndConnection(leader, follower);
            assertThat(follower.send("HEAD", STREAM.path(), "").status()).isEqualTo(200);
            StubLogCommand operation = StubLogCommand.of("GET", AiProviderDescriptors.LIST_BREAKERS);
            operation.answers(leader, _ -> ExtensionReply.of(Map.of("from", "the leader")));
            assertThat(follower.get(operation.path()).text()).contains("the leader");
        }
    }

    private static LogServerFixture member(Path folder, String name, List<String> nodes) {
        return LogServerFixture.start(
                "http.idle_timeout_seconds=7",
                "persistence.enabled=true",
                "persistence.dir=" + folder.resolve(name),
                "cluster.enabled=true",
                "cluster.node=" + name,
                "cluster.nodes=" + nodes);
    }

    @Test
    @Tag("nightly")
    void oneGigabyteHttpResponseIsStreamedToTheClient() throws IOException {
        writes(server, new Endless());
        try (Socket socket = send(server, "1.0", "")) {
            long bytes = socket.getInputStream().transferTo(OutputStream.nullOutputStream());
            assertThat(bytes).isGreaterThan(999L << 20);
        }
    }
}
