package io.synap.scripts.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.scripts.CheckoutProcessRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Types every command of the README, the tutorial and the concept pages from top to bottom, and compares what is printed. */
@Tag("ci")
final class TutorialIT {
    private static final String RESTART = "start it again";

    @Test
    void readmeAndTutorialCommandsProduceTheirDocumentedOutput() throws IOException {
        CheckoutProcessRunner.require("curl");
        CheckoutProcessRunner.require("redis-cli");
        Path folder = Files.createTempDirectory(Files.createDirectories(Path.of("target")), "tutorial")
                .toAbsolutePath();
        String[] parts = Files.readString(CheckoutProcessRunner.CHECKOUT.resolve("docs/get-started/tutorial.md"))
                .split(RESTART, -1);
        assertThat(parts).hasSize(2);
        MarkdownPage tutorial = MarkdownPage.of("docs/get-started/tutorial.md", parts[0]);
        assertThat(tutorial.blocks().stream().flatMap(block -> block.typed().stream()))
                .hasSizeGreaterThan(15);

        Files.createSymbolicLink(folder.resolve("docs"), CheckoutProcessRunner.CHECKOUT.resolve("docs"));
        // A reader comes from the README, with the same data.
        type(folder, List.of(MarkdownPage.read("README.md"), tutorial));
        type(folder, List.of(MarkdownPage.of("docs/get-started/tutorial.md after the restart", parts[1])));
    }

    /** These pages get a server of their own, because they change a setting. */
    @Test
    void conceptExamplesProduceTheirDocumentedOutput() throws IOException {
        CheckoutProcessRunner.require("curl");
        CheckoutProcessRunner.require("redis-cli");
        Path folder = Files.createTempDirectory(Files.createDirectories(Path.of("target")), "concepts")
                .toAbsolutePath();
        List<MarkdownPage> pages = List.of(
                MarkdownPage.read("docs/concepts/consistency.md"),
                MarkdownPage.read("docs/concepts/persistence.md"),
                MarkdownPage.read("docs/concepts/idempotent-retries.md"),
                MarkdownPage.read("docs/concepts/keyspace.md"),
                MarkdownPage.read("docs/concepts/memory-and-eviction.md"));

        type(folder, pages);
    }

    private static void type(Path folder, List<MarkdownPage> pages) throws IOException {
        try (DocsTestServer server = DocsTestServer.start(folder, "")) {
            ShellTranscriptChecker terminal =
                    new ShellTranscriptChecker(new BashRunner(folder, server.environment()), server.ports());
            for (MarkdownPage page : pages) {
                page.blocks().stream().filter(MarkdownCodeBlock::runs).forEach(terminal::type);
            }
            assertThat(server.stop()).isZero();
        }
    }
}
