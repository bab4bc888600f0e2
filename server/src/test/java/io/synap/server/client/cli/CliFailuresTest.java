package io.synap.server.client.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.alerting.AlertFixture;
import io.synap.server.testkit.FaultProxy;
import io.synap.server.testkit.MockHttpServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Commands whose connection, proxy or receiver fails. */
@Timeout(120)
class CliFailuresTest {
    private static final LogServerFixture SERVER = LogServerFixture.shared();

    private final FaultProxy proxy = new FaultProxy(SERVER.port());
    private final CliTranscriptRunner shell = new CliTranscriptRunner(proxy.port());
    private final String project = SERVER.newProject();

    @AfterEach
    void disconnect() throws IOException {
        shell.close();
        proxy.close();
    }

    /** The reply to the batch with the first line is lost. */
    private InputStream linesWithLostReply() {
        return new ByteArrayInputStream("one\ntwo\n".getBytes(StandardCharsets.UTF_8)) {
            @Override
            public synchronized int read(byte[] to, int start, int length) {
                if (pos == 0) {
                    proxy.cutAfter(0);
                }
                return super.read(to, start, Math.min(length, 4));
            }

            @Override
            public synchronized int available() {
                return 0;
            }
        };
    }

    /** A file in /sys reports a larger size than it has. */
    @Test
    void allInputLinesAreSentEvenIfStdinOverstatesItsSize() {
        InputStream input = new ByteArrayInputStream("one\ntwo\n".getBytes(StandardCharsets.UTF_8)) {
            @Override
            public synchronized int available() {
                return 4096 - pos;
            }
        };

        assertThat(shell.run("logs send " + project, input)).endsWith("2 accepted\n");
    }

    @Test
    void logsSendCommandReadsItsEncodingAndCountsInvalidLines() {
        byte[] log = "grün\nok\n".getBytes(StandardCharsets.ISO_8859_1);

        assertThat(shell.run("logs send " + project + " --encoding windows-1252", new ByteArrayInputStream(log)))
                .endsWith("2 accepted\n");
        assertThat(shell.run("logs send " + project, new ByteArrayInputStream(log)))
                .contains("--encoding")
                .endsWith("2 accepted, 1 invalid_text\n");
        Eventually.until(
                () -> shell.run("logs read " + project + " --raw -q", "").equals("grün\nok\ngr\uFFFDn\nok\n"));
    }

    @Test
    void logsSendCommandSendsALineOfThreeMebibytesWhole() {
        String before = "€".repeat(262_000);
        String line = "x".repeat((3 << 20) - 7) + "Quixote";

        assertThat(shell.run("logs send " + project, before + "\n" + line + "\n"))
                .endsWith("\n2 accepted\n");

        awaitText(before + line);
    }

    @Test
    void logsSendCommandReportsALineThatItSplitsBetweenCharacters() {
        String line = "x" + "😀".repeat(1_100_000);

        assertThat(shell.run("logs send " + project, "first\n" + line + "\n"))
                .contains("line 2 ", "logs upload")
                .endsWith("3 accepted, 1 split\n");

        awaitText("first" + line);
    }

    private void awaitText(String joinedBodies) {
        Eventually.untilAskingRarely(() -> shell.run("logs read " + project + " --raw -q --limit 0", "")
                .replace("\n", "")
                .equals(joinedBodies));
    }

    @Test
    void logsSendCommandResendsABatchAfterALostReplyAndTheServerStoresItOnce() {
        assertThat(shell.run("logs send " + project, linesWithLostReply()))
                .contains("lines resent: 1")
                .endsWith("2 accepted, 1 resent\n");

        Eventually.until(
                () -> shell.run("logs read " + project + " --raw -q", "").equals("one\ntwo\n"));
    }

    @Test
    void sendingLogsFailsOnceTheRetryPeriodHasElapsed() {
        assertThat(shell.run("logs send " + project + " --retry-for 0s", linesWithLostReply()))
                .contains("error: CONNECTION_LOST");
    }

    @Test
    void kvExportThatLosesItsConnectionLeavesTheExistingOutputFileUnchanged(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("keys"), "previous");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw----"));
        Path link = Files.createSymbolicLink(folder.resolve("link"), file);
        String export = "kv export -q --match " + project + " " + link;
        assertThat(shell.run("kv set -q " + project + " value", "")).isEmpty();

        proxy.cutAfter(0);
        assertThat(shell.run(export, "")).contains("error: CONNECTION_LOST");
        assertThat(file).hasContent("previous");

        assertThat(shell.run(export, "")).isEmpty();
        assertThat(file).content().contains(project);
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-rw----"));
        assertThat(folder.toFile().list()).containsExactlyInAnyOrder("keys", "link");
    }

    @Test
    void httpRedirectIsReportedAsError() throws IOException {
        try (MockHttpServer redirecting = MockHttpServer.responding(302, "");
                CliTranscriptRunner behind = new CliTranscriptRunner(redirecting.port())) {
            assertThat(behind.run("metrics", "")).contains("error: ", "redirect");
        }
    }

    @Test
    void cliExitsWithCode1WhenATestNotificationCannotBeDelivered() throws IOException {
        try (MockHttpServer receiver = MockHttpServer.responding(500, "");
                AlertFixture alerts = new AlertFixture();
                CliTranscriptRunner direct = new CliTranscriptRunner(AlertFixture.SERVER.port())) {
            String url = receiver.url();
            assertThat(direct.run("logs alerts channels create " + alerts.id + " hook --type slack --url " + url, ""))
                    .isEqualTo("OK\n");

            Eventually.until(() -> {
                String printed = direct.run("logs alerts channels test " + alerts.id + " hook", "");
                assertThat(printed.endsWith("[1]\n")).as(printed).isEqualTo(printed.contains("failed"));
                return printed.contains("failed");
            });
        }
    }
}
