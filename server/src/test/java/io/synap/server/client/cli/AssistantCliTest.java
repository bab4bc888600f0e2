package io.synap.server.client.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.logs.FakeAiProvider;
import io.synap.server.testkit.MockHttpServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class AssistantCliTest {

    private static final LogServerFixture SERVER = LogServerFixture.shared();

    private final String project = SERVER.newProject();

    @Test
    void explainCommandExplainsAnErrorAndCanPreviewTheRedactedAiPrompt() {
        try (CliTranscriptRunner shell = new CliTranscriptRunner(SERVER.port())) {
            assertThat(shell.run("logs explain " + project + " --text -", "ERROR Too many open files\n"))
                    .contains("file descriptors");
            assertThat(shell.run("logs explain " + project + " --text token=abc --preview", ""))
                    .contains("BEGIN DATA", "token=[secret-1]");
            assertThat(shell.run("logs chat " + project + " why -o json", "")).startsWith("{\"answer\":");
            assertThat(shell.run("logs chat " + project + " why --ai required", ""))
                    .startsWith("error: AI_NOT_CONFIGURED");
        }
    }

    @Test
    void chatSendsConversationHistoryToModel() {
        FakeAiProvider.Model model = FakeAiProvider.choose(SERVER, project, "openai")
                .answer("Nothing", " much.")
                .answer("No.");

        try (CliTranscriptRunner shell = new CliTranscriptRunner(SERVER.port())) {
            assertThat(shell.run("logs chat -q " + project, "What happened?\nAre you sure?\n"))
                    .isEqualTo("Nothing much.\nNo.\n");
        }
        assertThat(model.calls().getLast().body().toString())
                .containsSubsequence("What happened?", "Nothing much.", "Are you sure?");
    }

    @Test
    void chatEscapesControlCharactersAndReportsTruncatedStream() throws IOException {
        MockHttpServer other = new MockHttpServer(exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody()
                        .write("event: text\ndata: {\"text\":\"a\\u001b[2J\\u009b\\r\"}\n\n"
                                .getBytes(StandardCharsets.UTF_8));
            }
        });
        try (other;
                CliTranscriptRunner shell = new CliTranscriptRunner(other.port())) {
            assertThat(shell.run("logs chat shop why", ""))
                    .contains("a\\x1b[2J\\x9b\\r", "ended before the final result");
        }
    }
}
