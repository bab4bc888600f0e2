package io.synap.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.TestServer;
import org.junit.jupiter.api.Test;

/** {@code cluster take-over} can lose data. A standalone server rejects it, which proves that the request was sent. */
final class TakeOverPromptTest {
    @Test
    void forcedShardTakeOverAsksForConfirmationOnlyOnATerminal() throws Exception {
        TestServer server = TestServer.start("persistence.enabled=false");
        try {
            CommandLineDriver cli = new CommandLineDriver(server.httpPort());
            String refusal = cli.printed("cluster take-over 1 --yes", "");
            assertThat(refusal).startsWith("error: ");
            assertThat(cli.printed("cluster take-over 1", "")).isEqualTo(refusal);
            assertThat(cli.printed("cluster take-over 1 --discard", "")).contains("use --yes");

            cli.attachTerminal();
            assertThat(cli.printed("cluster take-over 1", "n\n"))
                    .contains("group 1 serve them? [y/N]", "exit 1")
                    .doesNotContain("error");
            assertThat(cli.printed("cluster take-over 1", "y\n")).contains("[y/N]", "error");
            assertThat(cli.printed("cluster take-over 1 --discard", "n\n")).contains("Remove the data that group 1");
        } finally {
            server.close();
        }
    }
}
