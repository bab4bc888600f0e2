package io.synap.server.transport.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Bodies that a handler reads while they arrive: the uploads of log files. */
@Timeout(120)
class StreamedBodyTest {
    private static final String LINE = "one line of a log file, which is long enough to fill a body soon\n";
    private static final String EXPECT = "Expect: 100-continue\r\n";

    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = server.newProject();

    private static String head(String project, String headers) {
        return "POST /api/v1/projects/" + project + "/files HTTP/1.1\r\nHost: localhost\r\n" + headers + "\r\n";
    }

    private static String length(int lines) {
        return "Content-Length: " + lines * LINE.length() + "\r\n";
    }

    private Socket send(String text) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
        socket.setSoTimeout(30_000);
        write(socket, text);
        return socket;
    }

    private static void write(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(US_ASCII));
    }

    private static String readHead(Socket socket) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = socket.getInputStream().read();
            assertThat(next).as(head.toString()).isNotNegative();
            head.append((char) next);
        }
        return head.toString();
    }

    private JsonNode files() {
        return server.get("/api/v1/projects/" + project + "/files").ok().path("data");
    }

    @Test
    void streamedUploadMayExceedTheRegularBodyLimit() {
        try (HttpServerFixture small = new HttpServerFixture()) {
            int lines = 2 * HttpServerFixture.LIMITS.bodyBytesMax() / LINE.length();
            // The timeout applies to this request too.
            Eventually.until(
                    () -> small.ask("POST /api/v1/projects", "{'id':'a'}").startsWith("201"));

            JsonNode file = BoundedJsonParser.read(small.send("POST /api/v1/projects/a/files", LINE.repeat(lines))
                    .body());

            assertThat(file.path("lines").asInt()).as(file.toString()).isEqualTo(lines);
            assertThat(small.send("POST /api/v1/projects/a/logs", LINE.repeat(lines))
                            .statusCode())
                    .isEqualTo(413);
        }
    }

    @Test
    void stalledUploadGets408() throws IOException {
        HttpLimits usual = HttpServerFixture.LIMITS;
        HttpLimits hasty =
                new HttpLimits(usual.bodyBytesMax(), 1 << 20, 64, 16 << 10, 16 << 10, 10_000, 200, 30_000, 0);
        try (HttpServerFixture small = new HttpServerFixture(hasty)) {
            // The timeout applies to this request too.
            Eventually.until(
                    () -> small.ask("POST /api/v1/projects", "{'id':'a'}").startsWith("201"));

            assertThat(small.exchange(head("a", length(2)) + LINE))
                    .startsWith("HTTP/1.1 408")
                    .contains("no part of the body has arrived");
        }
    }

    @Test
    void connectionIsReusableAfterAStreamedUpload() throws IOException {
        String chunks = Integer.toHexString(LINE.length()) + "\r\n" + LINE + "\r\n0\r\n\r\n";
        String requests = head(project, length(1)) + LINE
                + head(project, "Transfer-Encoding: chunked\r\n") + chunks
                + "GET /health HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
        try (Socket socket = send(requests)) {
            assertThat(new String(socket.getInputStream().readAllBytes(), US_ASCII))
                    .containsSubsequence(
                            "HTTP/1.1 201", "\"lines\":1,", "HTTP/1.1 201", "\"lines\":1,", "HTTP/1.1 200");
        }
    }

    @Test
    void expectContinueGets100OnlyIfTheUploadIsAccepted() throws IOException {
        try (Socket wanted = send(head(project, length(1) + EXPECT));
                Socket refused = send(head("absent", length(1) + EXPECT))) {
            assertThat(readHead(refused)).startsWith("HTTP/1.1 404").containsIgnoringCase("connection: close");
            assertThat(readHead(wanted)).startsWith("HTTP/1.1 100");
            write(wanted, LINE);
            assertThat(readHead(wanted)).startsWith("HTTP/1.1 201");
        }
    }

    @Test
    void errorResponseReachesClientThatSendsWholeBodyFirst() throws IOException {
        int lines = 300_000;
        try (Socket socket = send(head("absent", length(lines)) + LINE.repeat(lines))) {
            assertThat(new String(socket.getInputStream().readAllBytes(), US_ASCII))
                    .startsWith("HTTP/1.1 404")
                    .contains("PROJECT_NOT_FOUND");
        }
    }

    @Test
    void uploadSucceedsWhenClientHalfClosesAfterTheBody() throws IOException {
        int lines = 100;
        try (Socket socket = send(head(project, length(lines)) + LINE.repeat(lines))) {
            socket.shutdownOutput();
            assertThat(new String(socket.getInputStream().readAllBytes(), US_ASCII))
                    .startsWith("HTTP/1.1 201")
                    .contains("\"lines\":" + lines);
        }
    }

    @Test
    void disconnectDuringUploadMarksTheFileFailed() throws IOException {
        for (boolean resets : List.of(true, false)) {
            try (Socket socket = send(head(project, length(1000) + EXPECT))) {
                assertThat(readHead(socket)).startsWith("HTTP/1.1 100");
                write(socket, LINE.repeat(500));
                socket.setSoLinger(resets, 0);
            }
        }

        Eventually.until(() -> files().findValuesAsText("status").equals(List.of("failed", "failed")));
        assertThat(files().findValuesAsText("error")).allMatch(error -> error.contains("disconnected"));
    }

    @Test
    void logLinesAreStillAcceptedWhileTheMaximumNumberOfFileUploadsIsRunning() throws IOException {
        List<Socket> open = new ArrayList<>();
        try {
            for (int i = 0; i < SynapConfig.defaults().logs().uploadsMax(); i++) {
                open.add(send(head(project, length(1) + EXPECT)));
                assertThat(readHead(open.getLast())).startsWith("HTTP/1.1 100");
            }
            String path = "/api/v1/projects/" + project;

            LogServerFixture.Answer refused = server.post(path + "/files", LINE);

            assertThat(refused.toString()).startsWith("429").contains("logs.uploads_max");
            assertThat(refused.header("retry-after")).isEqualTo("1");
            assertThat(server.post(path + "/logs", LINE).status()).isEqualTo(200);
            for (Socket each : open) {
                write(each, LINE);
                assertThat(readHead(each)).startsWith("HTTP/1.1 201");
            }
            assertThat(server.post(path + "/files", LINE).status()).isEqualTo(201);
        } finally {
            for (Socket each : open) {
                each.close();
            }
        }
    }
}
