package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.tls.TlsFiles;
import io.synap.server.Eventually;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.AccountFixture;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.core.tls.AcceptedPemFiles;
import io.synap.server.core.tls.CertificateReloader;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests requests multiplexed on an HTTP/2 connection that is negotiated with ALPN. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
class Http2Test {
    private static final String RECEIVE = "/api/v1/queues/jobs/receive";
    private static final String WAIT = "{\"consumer\":\"c\",\"wait_ms\":30000}";

    private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    /** The type of the frame RST_STREAM. */
    private static final int RESET = 3;

    private static final AccountFixture lab = AccountFixture.withAdministrator();
    private static TlsFiles trusting = TlsFiles.NONE;
    private static String key = "";
    private static HttpServerFixture server;
    private static TestCertificateAuthority authority;
    private static CertificateReloader certificates;

    private TestHttpClient http;
    private int port;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        authority = new TestCertificateAuthority(folder);
        authority.issue("server", Duration.ofDays(20));
        trusting = new TlsFiles(Optional.of(authority.authority()), Optional.empty());
        List<String> settings = List.of(
                "tls.http=true",
                "tls.certificate=" + authority.file("server.crt"),
                "tls.key=" + authority.file("server.key"));
        certificates = CertificateReloader.load(
                SynapConfig.load(null, Map.of(), settings).tls(), /* isMember= */ false, new AcceptedPemFiles());
        server = new HttpServerFixture(certificates, new AccessControl(lab.accounts, List.of()));
        key = "Bearer " + lab.key(AccountFixture.granted("*"), 0);
    }

    @AfterAll
    static void stop() {
        server.close();
        certificates.close();
        lab.close();
    }

    @BeforeEach
    void connect() throws IOException {
        port = server.port();
        http = TestHttpClient.offeringHttp2(trusting.context());
        // The first request opens the connection that the others use.
        assertThat(ask("GET", "/health", key, "").version()).isEqualTo(HttpClient.Version.HTTP_2);
        assertThat(ask("PUT", "/api/v1/queues/jobs", key, "{}").statusCode()).isIn(200, 201);
    }

    @AfterEach
    void disconnect() {
        http.shutdownNow();
    }

    private TestRequest request(String method, String path, String credentials, String json) {
        return TestRequest.to("https://localhost:" + port + path)
                .method(method, json)
                .asJson()
                .authorization(credentials);
    }

    private CompletableFuture<HttpResponse<String>> begin(TestRequest request) {
        return http.sendAsync(request);
    }

    private HttpResponse<String> ask(String method, String path, String credentials, String json) {
        return begin(request(method, path, credentials, json)).join();
    }

    private void publish(String payload) {
        String message = "{\"payload\":\"" + payload + "\"}";
        assertThat(ask("POST", "/api/v1/queues/jobs/messages", key, message).statusCode())
                .isEqualTo(201);
    }

    @Test
    void deleteWithABodyOfUnknownLengthIsRefused() {
        String path = "/api/v1/kv/conditional";
        assertThat(ask("PUT", path, key, "{\"value\":\"v\"}").statusCode()).isIn(200, 201);
        var condition = BodyPublishers.fromPublisher(BodyPublishers.ofString("{\"if_version\":7}"));

        assertThat(begin(request("DELETE", path, key, "").method("DELETE", condition))
                        .join()
                        .statusCode())
                .isEqualTo(400);

        TestRequest withoutBody =
                TestRequest.to("https://localhost:" + port + path).delete().authorization(key);
        assertThat(begin(withoutBody).join().statusCode()).isEqualTo(204);
    }

    @Test
    void requestsOnOneConnectionCanAuthenticateAsDifferentUsers() {
        // The connection of the previous test closes asynchronously.
        Eventually.until(
                () -> ask("GET", "/api/v1/clients", basic("root"), "").body().contains("\"count\":2,"));
        CompletableFuture<HttpResponse<String>> waiting = begin(request("POST", RECEIVE, key, WAIT));
        server.awaitWaiters(1);
        String token = "Bearer " + lab.token("anna");
        assertThat(ask("GET", "/auth/me", token, "").body()).contains("\"anna\"");
        assertThat(ask("GET", "/api/v1/clients", basic("root"), "").body())
                .contains("\"count\":2,", "\"protocol\":\"other\"", "\"user\":\"anna\"");
        HttpResponse<String> unknown = ask("GET", "/api/v1/kv/a", "", "");
        assertThat(unknown.statusCode()).isEqualTo(401);
        assertThat(unknown.headers().map()).doesNotContainKeys("connection", "transfer-encoding");
        publish("for the first");
        assertThat(waiting.join().body()).contains("for the first");
    }

    @Test
    void cancelledLongPollLeavesTheQueueMessageForTheNextConsumer() {
        CompletableFuture<HttpResponse<String>> waiting = begin(request("POST", RECEIVE, key, WAIT));
        server.awaitWaiters(1);
        waiting.cancel(true);
        server.awaitWaiters(0);
        publish("for the next");
        assertThat(ask("POST", RECEIVE, key, WAIT).body()).contains("for the next");
    }

    @Test
    void bodyTimeoutAbortsOnlyItsOwnHttp2Stream() {
        HttpLimits limits = HttpServerFixture.timeouts(700, 1_000);
        try (HttpServerFixture hasty = new HttpServerFixture(limits, certificates, AccessControl.OPEN);
                SubmissionPublisher<ByteBuffer> body = new SubmissionPublisher<>()) {
            port = hasty.port();
            // The server closes a connection whose first request is late, and refuses any request whose body is late.
            Eventually.until(() -> begin(request("GET", "/health", "", ""))
                    .handle((_, failure) -> failure == null)
                    .join());
            Eventually.until(() -> ask("PUT", "/api/v1/queues/jobs", "", "{}").statusCode() == 201);
            CompletableFuture<HttpResponse<String>> waiting =
                    begin(request("GET", "/queue/jobs/consume/c?wait_ms=30000", "", ""));
            hasty.awaitWaiters(1);

            CompletableFuture<HttpResponse<String>> slow =
                    begin(request("PUT", "/api/v1/kv/a", "", "").method("PUT", BodyPublishers.fromPublisher(body, 20)));
            body.submit(ByteBuffer.wrap(new byte[10]));
            assertThat(slow.join().body()).contains("REQUEST_TIMEOUT");

            Eventually.until(() -> ask("POST", "/api/v1/queues/jobs/messages", "", "{\"payload\":\"ab\"}")
                            .statusCode()
                    == 201);
            assertThat(waiting.join().body()).contains("\"payload\":[97,98]");
        }
    }

    @Test
    void rejectedStreamingUploadLeavesTheConnectionUsable() {
        // More than the windows of the stream and of the connection.
        String lines = "one line of a log file that is uploaded\n".repeat(50_000);
        assertThat(ask("POST", "/api/v1/projects", key, "{\"id\":\"a\"}").statusCode())
                .isEqualTo(201);

        assertThat(ask("POST", "/api/v1/projects/absent/files", key, lines).body())
                .contains("PROJECT_NOT_FOUND");
        assertThat(ask("POST", "/api/v1/projects/a/files", key, lines).body()).contains("\"lines\":50000");
    }

    @Test
    void permissionChangeResetsOnlyTheAffectedUsersStream() {
        lab.user("zoe", PermissionGrant.of("queue", List.of("read")));
        CompletableFuture<HttpResponse<String>> others = begin(request("POST", RECEIVE, key, WAIT));
        CompletableFuture<HttpResponse<String>> own = begin(request("POST", RECEIVE, basic("zoe"), WAIT));
        server.awaitWaiters(2);
        lab.accounts
                .writer()
                .setPermissions(AccountFixture.TEST, "zoe", List.of("reader"), List.of())
                .toCompletableFuture()
                .join();
        assertThatThrownBy(own::join).isInstanceOf(CompletionException.class).hasMessageContaining("RST_STREAM");
        publish("for others");
        assertThat(others.join().body()).contains("for others");
    }

    private static String basic(String user) {
        byte[] pair = (user + ":" + AccountFixture.PASSWORD).getBytes(StandardCharsets.UTF_8);
        return "Basic " + Base64.getEncoder().encodeToString(pair);
    }

    @Test
    void largeBodyRoundTripsAndOversizedBodyIsRejected() {
        String value = "x".repeat(500_000);
        assertThat(ask("PUT", "/api/v1/kv/large?raw=true", key, value).statusCode())
                .isEqualTo(201);
        assertThat(ask("GET", "/api/v1/kv/large?raw=true", key, "").body()).isEqualTo(value);
        assertThat(ask("PUT", "/api/v1/kv/large?raw=true", key, value.repeat(3)).body())
                .contains("BODY_TOO_LARGE");
    }

    @Test
    void oversizedUriOrHeadersReturnSpecificErrorCodes() {
        String name = "a".repeat(100_000);
        assertThat(ask("GET", "/api/v1/kv/" + name, key, "").body()).contains("URI_TOO_LONG");
        assertThat(ask("GET", "/api/v1/kv/a", name, "").body()).contains("HEADERS_TOO_LARGE");
    }

    /** {@link #connect} has checked the protocol with the first certificate. */
    @Test
    void http2IsStillNegotiatedAfterCertificateReload() throws Exception {
        BigInteger first = serialNumber();
        authority.issue("server", Duration.ofDays(30));
        certificates.check();
        Eventually.until(() -> !serialNumber().equals(first));
        disconnect();
        connect();
    }

    private static BigInteger serialNumber() {
        try (SSLSocket socket = open(server.port())) {
            return ((X509Certificate) socket.getSession().getPeerCertificates()[0]).getSerialNumber();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The limit is 700 ms from the end of the handshake to the first request. */
    @Test
    void connectionThatSendsNoRequestIsClosedAfterATimeout() throws IOException {
        byte[] settings = {0, 0, 0, 4, 0, 0, 0, 0, 0};
        HttpLimits limits = HttpServerFixture.timeouts(700, HttpServerFixture.NEVER_MILLIS);
        try (HttpServerFixture hasty = new HttpServerFixture(limits, certificates, AccessControl.OPEN);
                SSLSocket silent = openInTime(hasty.port());
                SSLSocket idle = openInTime(hasty.port())) {
            // A second write would fail if the limit has passed already.
            idle.getOutputStream()
                    .write(ByteBuffer.allocate(PREFACE.length + settings.length)
                            .put(PREFACE)
                            .put(settings)
                            .array());
            for (SSLSocket each : List.of(silent, idle)) {
                assertThat(each.getInputStream().readAllBytes()).isNotEmpty();
            }
        }
    }

    /** A client need not read a reply, and would otherwise keep it in the server's memory. */
    @Test
    void serverResetsAnHttp2StreamWhoseResponseTheClientNeverReads() throws IOException {
        HttpLimits hasty = new HttpLimits(65_536, 65_536, 64, 16_384, 65_536, 10_000, 60_000, 500, 0);
        try (HttpServerFixture impatient = new HttpServerFixture(hasty, certificates, AccessControl.OPEN);
                SSLSocket socket = open(impatient.port())) {
            OutputStream out = socket.getOutputStream();
            out.write(PREFACE);
            // SETTINGS: the client reads 0 bytes of each reply. HEADERS: GET https://localhost/ on stream 1.
            out.write(HexFormat.of().parseHex("000006040000000000" + "000400000000"));
            out.write(HexFormat.of().parseHex("00000e010500000001" + "828784" + "4109" + hex("localhost")));
            DataInputStream in = new DataInputStream(socket.getInputStream());
            int type = 0;
            while (type != RESET) {
                int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
                type = in.readUnsignedByte();
                in.skipNBytes(5 + length);
            }
        }
    }

    private static String hex(String text) {
        return HexFormat.of().formatHex(text.getBytes(StandardCharsets.US_ASCII));
    }

    /** A short timeout for the headers also ends a slow handshake. */
    private static SSLSocket openInTime(int port) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return open(port);
            } catch (IOException e) {
                if (attempt == 10) {
                    throw e;
                }
            }
        }
    }

    private static SSLSocket open(int port) throws IOException {
        SSLSocket socket = (SSLSocket) trusting.context().getSocketFactory().createSocket("localhost", port);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        assertThat(socket.getApplicationProtocol()).isEqualTo("h2");
        return socket;
    }
}
