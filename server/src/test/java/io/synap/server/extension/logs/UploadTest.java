package io.synap.server.extension.logs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UploadTest {
    private static final String LINES = IntStream.range(0, 4000)
            .mapToObj(number -> "request " + number + " was answered by the cache\n")
            .collect(Collectors.joining());

    private final LogServerFixture server = LogServerFixture.shared();
    private final String id = server.newProject();
    private final String project = "/api/v1/projects/" + id;
    private final String files = project + "/files";

    private JsonNode newest() {
        return server.get(files).ok().at("/data/0");
    }

    private int records() {
        return server.get(project + "/logs?count=true&limit=1")
                .ok()
                .at("/metadata/total")
                .asInt();
    }

    /** Sends the first half of a file, and waits until some of its lines are accepted. */
    private Socket halfAnUpload() throws IOException {
        Socket socket = new Socket(InetAddress.ofLiteral("127.0.0.1"), server.port());
        socket.getOutputStream()
                .write(("POST " + files + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: "
                                + 2 * LINES.length() + "\r\n\r\n" + LINES)
                        .getBytes(UTF_8));
        Eventually.until(() -> newest().path("lines").asInt() > 0);
        return socket;
    }

    private static String finish(Socket upload) throws IOException {
        upload.getOutputStream().write(LINES.getBytes(UTF_8));
        return new String(upload.getInputStream().readAllBytes(), UTF_8);
    }

    @Test
    void runningUploadReportsStatusAndReceivedBytes() throws IOException {
        try (Socket upload = halfAnUpload()) {
            assertThat(newest().get("status").asText()).isEqualTo("receiving");
            assertThat(newest().get("bytes").asInt()).isBetween(1, LINES.length());

            assertThat(finish(upload)).startsWith("HTTP/1.1 201");
        }

        Eventually.until(() -> newest().get("status").asText().equals("completed"));
        assertThat(newest().get("lines_processed").asInt()).isEqualTo(8000);
        assertThat(newest().get("bytes").asInt()).isEqualTo(2 * LINES.length());
    }

    @Test
    void retryOfAnAbortedUploadStoresEachLineOnce() throws IOException {
        halfAnUpload().close();
        Eventually.until(() -> newest().get("status").asText().equals("failed"));

        server.post(files + "?wait=true", LINES).ok();

        assertThat(records()).isEqualTo(4000);
        Eventually.until(
                () -> server.get(project + "/patterns").ok().at("/data/0/count").asInt() == 4000);
        assertThat(server.get(files + "?status=failed").ok().at("/data/0/lines").asInt())
                .isZero();
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "false, 3"})
    void nextUploadRemovesTheLinesOfAnAtomicUploadThatACrashHasInterrupted(boolean isAtomic, int records) {
        String file =
                server.post(files + "?wait=true", "one\ntwo").ok().get("id").asText();
        UploadedFileMetadata interrupted =
                new UploadedFileMetadata(id, file, "a", 0, 0, -1, "", 1, 0, 0, isAtomic, null);
        server.store().metadata().put(UploadedFileMetadata.KIND, id, file, interrupted);

        server.post(files + "?wait=true", "three").ok();

        assertThat(records()).isEqualTo(records);
        assertThat(server.get(files + "/" + file).ok().get("status").asText()).isEqualTo("failed");
    }

    @Test
    void startRemovesTheLinesOfAnUploadThatACrashHasInterrupted() {
        server.post(files + "?wait=true", "kept").ok();
        String file =
                server.post(files + "?wait=true", "one\ntwo").ok().get("id").asText();
        UploadedFileMetadata interrupted = new UploadedFileMetadata(id, file, "a", 0, 0, -1, "", 1, 0, 0, true, null);
        server.store().metadata().put(UploadedFileMetadata.KIND, id, file, interrupted);

        server.extensions().analysis().start();

        Eventually.until(() -> records() == 1);
    }

    @Test
    void crashBetweenTheResultsOfAFormRemovesAllItsFiles() {
        server.post(files + "?wait=true", "kept").ok();
        String part = "--b\r\nContent-Disposition: form-data; name=\"f\"; filename=\"a\"\r\n\r\none\r\n";
        JsonNode form = server.post(
                        files + "?wait=true",
                        part.repeat(3) + "--b--\r\n",
                        "Content-Type",
                        "multipart/form-data; boundary=b")
                .ok();
        String last = form.at("/others/1/id").asText();
        String firstId = server.store()
                .metadata()
                .find(UploadedFileMetadata.KIND, id, last)
                .orElseThrow()
                .firstId();
        UploadedFileMetadata interrupted =
                new UploadedFileMetadata(id, last, "a", 0, 0, -1, "", 1, 0, 0, true, firstId);
        server.store().metadata().put(UploadedFileMetadata.KIND, id, last, interrupted);

        server.post(files + "?wait=true", "next").ok();

        assertThat(records()).isEqualTo(2);
        assertThat(server.get(files).ok().findValuesAsText("status"))
                .filteredOn("failed"::equals)
                .hasSize(3);
    }

    @Test
    void uploadInterruptedByServerStopIsReportedAsFailed() {
        server.store()
                .metadata()
                .put(
                        UploadedFileMetadata.KIND,
                        id,
                        "file-1",
                        new UploadedFileMetadata(id, "file-1", "a", 0, 0, -1, "", 1, 0, 0, true, null));

        assertThat(server.get(files + "/file-1").ok().get("status").asText()).isEqualTo("failed");
    }

    @Test
    void uploadFailsWhenItsProjectIsDeletedAndRecreated() throws IOException {
        try (Socket upload = halfAnUpload()) {
            server.delete(project + "?hard=true").ok();
            server.post("/api/v1/projects", "{\"id\":\"" + id + "\"}").ok();

            assertThat(finish(upload)).contains("deleted during the upload");
        }

        server.post(files + "?wait=true", "one").ok();
        assertThat(records()).isEqualTo(1);
        assertThat(server.get(files).ok().get("data")).hasSize(1);
    }

    @Test
    void multipartUploadProcessesEachFileAndEmitsCompletedEvent() {
        String part = "--b\r\nContent-Disposition: form-data; name=\"f\"; filename=\"%s\"\r\n\r\n%s\r\n";
        String form = String.format(part + part + "--b--\r\n", "C:\\logs\\a.log", "one\ntwo", "b.log", "three");

        JsonNode answer = server.post(
                        files + "?wait=true",
                        form,
                        "Content-Type",
                        "multipart/form-data; boundary=b",
                        "X-Request-Id",
                        id)
                .ok();

        assertThat(answer.findValuesAsText("name")).containsExactly("a.log", "b.log");
        assertThat(answer.findValuesAsText("status")).containsOnly("completed");
        assertThat(answer.findValuesAsText("lines")).containsExactly("2", "1");
        Eventually.until(() ->
                server.get("/api/v1/streams/request_" + id + "/events").text().contains("upload.completed"));
    }

    @Test
    void uploadIsRejectedIfItIsEmptyOrAPdfOrBrotliCompressed() {
        assertThat(server.post(files, "%PDF-1.7").status()).isEqualTo(415);
        assertThat(server.post(files, "").status()).isEqualTo(400);
        assertThat(server.post(files, "one", "Content-Encoding", "br").status()).isEqualTo(415);

        assertThat(server.get(files).ok().get("data")).isEmpty();
    }

    @Test
    void softDeletingAFileHidesItsLogLinesAndHardDeletingItRemovesThem() {
        String file =
                files + "/" + server.post(files, "one\ntwo").ok().get("id").asText();
        server.post(files + "?wait=true", "three").ok();

        server.delete(file).ok();

        assertThat(records()).isEqualTo(1);
        assertThat(server.get(file).code()).isEqualTo("FILE_NOT_FOUND");
        assertThat(server.get(files + "?deleted=true").ok().get("data")).hasSize(1);
        Eventually.until(
                () -> server.delete(file + "?hard=true").ok().get("removed").asBoolean());
        assertThat(server.get(files + "?deleted=true").ok().get("data")).isEmpty();
        assertThat(server.get(project + "/streaming/stats")
                        .ok()
                        .at("/records/events")
                        .asInt())
                .isEqualTo(1);
    }

    @Test
    void uploadRejectedByVirusScanOrSizeLimitStoresNoLines() {
        try (LogServerFixture strict = LogServerFixture.start(
                "logs.scan_command=case $(grep -oE 'VIRUS|FAULT') in V*) echo VIRUS; exit 1;; F*) exit 2;; esac",
                "logs.upload_bytes_max=200kb")) {
            String own = "/api/v1/projects/" + strict.newProject();

            assertThat(strict.post(own + "/files", LINES + "VIRUS").code()).isEqualTo("FILE_REFUSED");
            assertThat(strict.post(own + "/files", LINES + LINES).code()).isEqualTo("BODY_TOO_LARGE");
            strict.post(own + "/files?wait=true", "clean").ok();

            assertThat(strict.get(own + "/logs").ok().findValuesAsText("body")).containsExactly("clean");
            assertThat(strict.get(own + "/files?status=failed").ok().get("data").findValuesAsText("error"))
                    .containsExactly("the scanner has refused the file: VIRUS");

            // The failure of a scanner can be repeated, and an earlier file of the form is discarded.
            assertThat(strict.post(own + "/files", "FAULT").status()).isEqualTo(503);
            String part = "--b\r\nContent-Disposition: form-data; name=file\r\n\r\n%s\r\n";
            JsonNode problem = strict.post(
                            own + "/files",
                            part.formatted("clean") + part.formatted("FAULT") + "--b--",
                            "Content-Type",
                            "multipart/form-data; boundary=b")
                    .json();
            assertThat(problem.get("retry_is_safe").asBoolean()).isFalse();
            assertThat(problem.get("detail").asText()).contains("scanner has failed (the stored lines are discarded");
            strict.post(own + "/files?wait=true", "last").ok();
            assertThat(strict.get(own + "/logs").ok().findValuesAsText("body")).containsExactly("last", "clean");
        }
    }
}
