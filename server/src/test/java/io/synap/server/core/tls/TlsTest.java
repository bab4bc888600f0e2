package io.synap.server.core.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.lettuce.core.api.StatefulRedisConnection;
import io.synap.cli.CliCommandRegistry;
import io.synap.cli.command.CliClientCache;
import io.synap.cli.command.CliContext;
import io.synap.cli.command.TerminalInfo;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.tls.TlsFiles;
import io.synap.server.Eventually;
import io.synap.server.cli.RootCliCommand;
import io.synap.server.config.SynapConfig;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;

/** A server with TLS on all ports, and the clients that use it. */
@Timeout(60)
@SuppressWarnings("deprecation") // Applications still use these calls of the Redis clients.
class TlsTest {
    private static final Duration DAYS = Duration.ofDays(20);

    private static final byte[] PING = "PING\r\n".getBytes(StandardCharsets.US_ASCII);

    @TempDir
    Path folder;

    private TestCertificateAuthority authority;
    private final List<TestServer> started = new ArrayList<>();

    @BeforeEach
    void issueCertificate() throws Exception {
        authority = new TestCertificateAuthority(folder);
        authority.issue("server", DAYS);
    }

    @AfterEach
    void stop() {
        started.forEach(TestServer::close);
    }

    private void start(String... sets) throws IOException {
        List<String> all = new ArrayList<>(List.of(
                "persistence.enabled=false",
                "http.port=0",
                "resp.port=0",
                "tls.http=true",
                "tls.resp=true",
                "tls.certificate=" + authority.file("server.crt"),
                "tls.key=" + authority.file("server.key"),
                "tls.client_ca=" + authority.authority()));
        all.addAll(List.of(sets));
        started.add(TestServer.start(SynapConfig.load(null, Map.of(), all)));
    }

    private int respPort() {
        return started.getLast().respPort();
    }

    private int httpPort() {
        return started.getLast().httpPort();
    }

    private TlsFiles trusting() {
        return new TlsFiles(Optional.of(authority.authority()), Optional.empty());
    }

    private String get(String path) throws Exception {
        try (TestHttpClient http = TestHttpClient.offeringHttp2(trusting().context())) {
            HttpResponse<String> response = http.send(TestRequest.to("https://localhost:" + httpPort() + path));
            return response.statusCode() + " " + response.body();
        }
    }

    private SSLSocket connect(int port) {
        try {
            return trusting().connect(new Socket(InetAddress.getLoopbackAddress(), port), "localhost", port);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The serial number of the certificate that a new connection gets. */
    private BigInteger serial(int port) {
        try (SSLSocket socket = connect(port)) {
            return ((X509Certificate) socket.getSession().getPeerCertificates()[0]).getSerialNumber();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void webSocketHttpAndRespClientsTransferALargeValueOverTls() throws Exception {
        start();
        ClientOptions options = new ClientOptions()
                .endpoint("wss://localhost:" + httpPort())
                .certificateAuthority(authority.authority());
        String large = "x".repeat(1_000_000);
        try (SynapClient client = SynapClient.connect(options)) {
            client.kv().set("a", large).toCompletableFuture().join();
            assertThat(get("/api/v1/kv/a?raw=true")).isEqualTo("200 " + large);
        }
        try (Jedis jedis = new Jedis(
                new HostAndPort("localhost", respPort()),
                DefaultJedisClientConfig.builder()
                        .timeoutMillis(60_000)
                        .ssl(true)
                        .sslSocketFactory(trusting().context().getSocketFactory())
                        .build())) {
            assertThat(jedis.get("a")).isEqualTo(large);
        }
        RedisURI uri = RedisURI.builder()
                .withHost("localhost")
                .withPort(respPort())
                .withSsl(true)
                .build();
        try (RedisClient lettuce = RedisClient.create(uri)) {
            lettuce.setOptions(io.lettuce.core.ClientOptions.builder()
                    .sslOptions(SslOptions.builder()
                            .trustManager(authority.authority().toFile())
                            .build())
                    .build());
            try (StatefulRedisConnection<String, String> connection = lettuce.connect()) {
                assertThat(connection.sync().get("a")).isEqualTo(large);
            }
        }
    }

    @Test
    void cliCommandsConnectOverTlsToTheHttpAndRespPorts() throws Exception {
        start();
        String http = "https://localhost:" + httpPort();
        String resp = "rediss://localhost:" + respPort();
        String file = authority.authority().toString();
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        try (CliContext here = new CliContext(
                InputStream.nullInputStream(),
                printed,
                printed,
                TerminalInfo.NONE,
                Map.of("SYNAP_SERVER", http, "SYNAP_CACERT", file),
                new CliClientCache())) {
            for (List<String> words : List.of(
                    List.of("kv", "set", "a", "1"),
                    List.of("health", "--cacert", file),
                    List.of("config", "get", "maxmemory", "--resp", resp))) {
                CommandLine line = new CommandLine(new RootCliCommand());
                CliCommandRegistry.addTo(line, here, words.toArray(String[]::new));
                assertThat(line.execute(words.toArray(String[]::new)))
                        .as(printed.toString(StandardCharsets.UTF_8))
                        .isZero();
            }
        }
    }

    @Test
    void backupTakesTheCaAndTheKeyFromOptions() throws Exception {
        Path key = Files.writeString(folder.resolve("admin.key"), "the key of the administrator\n");
        start(
                "persistence.enabled=true",
                "persistence.dir=" + folder.resolve("data"),
                "replication.port=0",
                "auth.admin_key_file=" + key);

        int exitCode = new CommandLine(new RootCliCommand())
                .execute(
                        "backup",
                        folder.resolve("backup").toString(),
                        "--server=https://localhost:" + httpPort(),
                        "--cacert=" + authority.authority(),
                        "--key-file=" + key);

        assertThat(exitCode).isZero();
        assertThat(folder.resolve("backup/MANIFEST")).exists();
    }

    @Test
    void clientRejectsAnUnknownCaAndAHostnameMismatch() throws Exception {
        start();
        for (String host : List.of("localhost", "127.0.0.1")) {
            ClientOptions options = new ClientOptions()
                    .endpoint("wss://" + host + ":" + httpPort())
                    .deadline(Duration.ofMillis(500));
            if (!host.equals("localhost")) {
                options.certificateAuthority(authority.authority());
            }
            try (SynapClient client = SynapClient.connect(options)) {
                String reason = host.equals("localhost") ? "unable to find valid certification path" : "127.0.0.1";
                // A call can reach its deadline before the first handshake has failed.
                Eventually.until(() -> assertThatThrownBy(
                                () -> client.kv().get("a").toCompletableFuture().join())
                        .as(host)
                        .isInstanceOf(CompletionException.class)
                        .actual()
                        .toString()
                        .contains(reason));
            }
        }
    }

    @Test
    void mutualTlsAcceptsAClientWithACertificateAndRejectsAClientWithout() throws Exception {
        start("tls.client_certificates=required");
        authority.issue("client", DAYS);
        try (SynapClient client = SynapClient.connect(new ClientOptions()
                .endpoint("wss://localhost:" + httpPort())
                .certificateAuthority(authority.authority())
                .clientCertificate(authority.file("client.crt"), authority.file("client.key")))) {
            client.kv().set("a", "1").toCompletableFuture().join();
        }
        try (SSLSocket without = connect(respPort())) {
            assertThatThrownBy(() -> {
                        without.getOutputStream().write(PING);
                        assertThat(without.getInputStream().read()).isNegative();
                        throw new IOException("closed");
                    })
                    .isInstanceOf(IOException.class);
        }
    }

    @Test
    void renewedCertificateAppliesToNewConnectionsAndKeepsExistingOnesOpen() throws Exception {
        start();
        BigInteger first = serial(respPort());
        try (SSLSocket open = connect(respPort())) {
            authority.issue("server", DAYS);
            Eventually.until(() ->
                    !serial(respPort()).equals(first) && !serial(httpPort()).equals(first));
            open.getOutputStream().write(PING);
            assertThat(open.getInputStream().readNBytes(7)).asString().isEqualTo("+PONG\r\n");
        }
        assertThat(get("/metrics")).contains("synap_tls_certificate_expiration_timestamp_seconds");
    }

    @Test
    void hstsHeaderIsSentOnlyForConfiguredServerNames() throws Exception {
        start("http.server_names=synap.example.com");
        for (String host : List.of("synap.example.com", "localhost")) {
            try (SSLSocket socket = connect(httpPort())) {
                socket.getOutputStream()
                        .write(("GET /health HTTP/1.1\r\nHost: " + host + "\r\nOrigin: https://" + host
                                        + "\r\nConnection: close\r\n\r\n")
                                .getBytes(StandardCharsets.US_ASCII));
                String answer = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
                assertThat(answer).startsWith("HTTP/1.1 200");
                assertThat(answer.contains("strict-transport-security: max-age="))
                        .isEqualTo(!host.equals("localhost"));
            }
        }
    }

    /** The handshake timeout is ten seconds. */
    @Test
    @Tag("nightly")
    void stalledHandshakeTimesOut() throws Exception {
        start();
        try (Socket http = new Socket(InetAddress.getLoopbackAddress(), httpPort());
                Socket resp = new Socket(InetAddress.getLoopbackAddress(), respPort())) {
            for (Socket each : List.of(http, resp)) {
                each.getOutputStream().write(new byte[] {0x16, 3, 1});
            }
            for (Socket each : List.of(http, resp)) {
                assertThat(each.getInputStream().read()).isNegative();
            }
        }
    }

    @Test
    void invalidCertificateFailsStartupWithFileAndReason() throws Exception {
        authority.issue("other", DAYS);
        refuses(
                "tls.key=" + authority.file("other.key"),
                "other.key: the key does not belong to the first certificate");
        refuses("tls.key=" + authority.authority(), "ca.crt: the file contains no unencrypted private key");
        refuses("tls.certificate=" + authority.file("other.key"), "other.key: the file is not a certificate");
        refuses("tls.certificate=" + authority.file("none"), "none: there is no such file");
        authority.replace("broken", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
        refuses("tls.certificate=" + authority.file("broken"), "broken: the file is not a certificate");
    }

    private void refuses(String set, String reason) {
        assertThatThrownBy(() -> start(set)).isInstanceOf(IOException.class).hasMessageContaining(reason);
    }
}
