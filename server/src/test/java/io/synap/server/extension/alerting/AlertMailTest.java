package io.synap.server.extension.alerting;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.logs.ShipperProgramsTest;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.vertx.core.Vertx;
import io.vertx.core.parsetools.RecordParser;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** E-mail to a real SMTP server. It runs if {@code mailpit} is on the PATH. */
@Tag("ci")
class AlertMailTest {
    @TempDir
    Path folder;

    /** Returns the response body, or an empty string unless Mailpit responds with status 200. */
    private static String read(TestHttpClient http, String url) {
        return http.sendAsync(TestRequest.to(url))
                .handle((answer, refused) -> answer == null || answer.statusCode() != 200 ? "" : answer.body())
                .join();
    }

    @ParameterizedTest
    @CsvSource({
        "--smtp-require-starttls, starttls, 127.0.0.1, right, ''",
        "--smtp-require-tls, tls, 127.0.0.1, right, ''",
        "--smtp-require-starttls, starttls, 127.0.0.1, wrong, 535",
        "--smtp-require-starttls, starttls, 127.0.0.2, right, subject alternative",
        "--smtp-require-tls, tls, 127.0.0.2, right, subject alternative",
        "--smtp-require-tls, tls, 127.0.0.1, right, CA to logs.smtp_ca_file",
        "--smtp-auth-allow-insecure, starttls, , right, STARTTLS"
    })
    void smtpDeliveryRequiresAValidCertificateAndPassword(
            String mode, String tls, @Nullable String certified, String password, String error) throws Exception {
        Path mailpit = ShipperProgramsTest.program("mailpit");
        TestCertificateAuthority authority = new TestCertificateAuthority(folder);
        String api = "127.0.0.1:" + TestPorts.free();
        int port = TestPorts.free();
        List<String> command = new ArrayList<>(List.of(
                mailpit.toString(),
                mode,
                "--disable-version-check",
                "--smtp-disable-rdns",
                "--listen=" + api,
                "--smtp=127.0.0.1:" + port,
                "--database=" + folder.resolve("mail.db"),
                "--smtp-auth-file=" + Files.writeString(folder.resolve("users"), "ada:right-4711\n")));
        if (certified != null) {
            authority.issue("smtp", Duration.ofDays(1), certified);
            command.addAll(List.of(
                    "--smtp-tls-cert=" + authority.file("smtp.crt"), "--smtp-tls-key=" + authority.file("smtp.key")));
        }
        TestCertificateAuthority trusted = error.startsWith("CA ")
                ? new TestCertificateAuthority(Files.createDirectory(folder.resolve("other")))
                : authority;
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("output").toFile())
                .start();
        try (TestHttpClient http = new TestHttpClient();
                LogServerFixture server = LogServerFixture.start(
                        "logs.smtp_host=127.0.0.1",
                        "logs.smtp_port=" + port,
                        "logs.smtp_tls=" + tls,
                        "logs.smtp_user=ada",
                        "logs.smtp_password_file="
                                + Files.writeString(folder.resolve("password"), password + "-4711\n"),
                        "logs.smtp_ca_file=" + trusted.authority(),
                        "logs.mail_recipients=['*@example.com']")) {
            Eventually.untilAskingRarely(
                    () -> !read(http, "http://" + api + "/api/v1/messages").isEmpty());

            String failure = notifyByMail(server).path("last_error").asText();

            String mail = read(http, "http://" + api + "/api/v1/message/latest/raw");
            if (error.isEmpty()) {
                assertThat(failure).isEmpty();
                assertThat(mail)
                        .contains("To: ops@example.com", "text/plain", "Example: <b>failed</b>")
                        .doesNotContain("\nBcc");
            } else {
                assertThat(failure).contains(error).doesNotContain(password + "-4711");
                assertThat(mail).isEmpty();
            }
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    @Test
    void unknownRecipientIsReportedAndOnlyDeferredRecipientsAreRetried() {
        List<String> accepted = new CopyOnWriteArrayList<>();
        AtomicBoolean defers = new AtomicBoolean(true);
        Vertx vertx = Vertx.vertx();
        int port = vertx.createNetServer()
                .connectHandler(socket -> {
                    socket.write("220 mail\r\n");
                    socket.handler(RecordParser.newDelimited("\r\n", bytes -> {
                        String line = bytes.toString();
                        if (line.startsWith("RCPT TO:<gone")) {
                            socket.write("550 no such user\r\n");
                        } else if (line.startsWith("RCPT TO:<grey") && defers.get()) {
                            socket.write("450 greylisted\r\n");
                        } else if (line.matches("(EHLO|HELO|MAIL|RCPT|DATA|QUIT).*|\\.")) {
                            accepted.add(line);
                            socket.write(line.equals("DATA") ? "354 go on\r\n" : "250 ok\r\n");
                        }
                    }));
                })
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
        try (LogServerFixture server = LogServerFixture.start(
                "logs.smtp_host=127.0.0.1",
                "logs.smtp_port=" + port,
                "logs.smtp_tls=none",
                "logs.mail_recipients=['*@a.test']")) {
            String project = "/api/v1/projects/" + server.newProject();
            server.post(
                            project + "/alerts/channels",
                            "{'id':'c','type':'email','backoff_ms':100,'to':['gone@a.test','ann@a.test','grey@a.test']}"
                                    .replace('\'', '"'))
                    .ok();
            server.post(
                            project + "/alerts/rules",
                            "{'id':'r','type':'pattern','interval_ms':1000,'channels':['c']}".replace('\'', '"'))
                    .ok();
            server.post(project + "/logs", "failed").ok();
            Eventually.until(() -> accepted.contains("."));
            // The alert resolves while its firing is still deferred.
            server.delete(project + "/alerts/rules/r").ok();
            Eventually.until(() -> Collections.frequency(accepted, ".") == 2);
            defers.set(false);
            String letters = project + "/alerts/channels/c/dead-letters";
            Eventually.untilAskingRarely(
                    () -> server.get(letters).ok().path("data").size() == 2);

            assertThat(server.get(letters).text()).contains("sent to 2 of 3", "gone@a.test: 550 no such user");
            assertThat(accepted)
                    .filteredOn(line -> line.startsWith("RCPT"))
                    .containsExactly(
                            "RCPT TO:<ann@a.test>",
                            "RCPT TO:<ann@a.test>",
                            "RCPT TO:<grey@a.test>",
                            "RCPT TO:<grey@a.test>");
            assertThat(Collections.frequency(accepted, ".")).isEqualTo(4);
        } finally {
            vertx.close().await();
        }
    }

    /** Returns the channel after its attempt. */
    private static JsonNode notifyByMail(LogServerFixture server) {
        String project = "/api/v1/projects/" + server.newProject();
        String channels = project + "/alerts/channels";
        assertThat(server.post(channels, "{\"id\":\"c\",\"type\":\"email\",\"to\":[\"ops@example.org\"]}")
                        .text())
                .contains("logs.mail_recipients does not have");
        server.post(channels, "{\"id\":\"c\",\"type\":\"email\",\"to\":[\"ops@example.com\"]}")
                .ok();
        server.post(
                        project + "/alerts/rules",
                        "{\"id\":\"r\",\"type\":\"pattern\",\"interval_ms\":1000,\"channels\":[\"c\"]}")
                .ok();
        server.post(project + "/logs", "<b>failed</b>\rBcc: eve@example.com").ok();
        Eventually.untilAskingRarely(() -> server.get(channels + "/c").ok().has("last_attempt_ms"));
        return server.get(channels + "/c").ok();
    }
}
