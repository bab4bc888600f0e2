package io.synap.scripts.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.scripts.Script;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Types every command of the README and docs/tutorial.md from top to bottom, and compares what is printed. */
@Tag("ci")
final class TutorialIT {
    private static final String RESTART = "start it again";

    @Test
    void everyCommandAnswersAsPrinted() throws IOException {
        Script.require("curl");
        Script.require("redis-cli");
        Path folder = Files.createTempDirectory(Files.createDirectories(Path.of("target")), "tutorial")
                .toAbsolutePath();
        String[] parts =
                Files.readString(Script.CHECKOUT.resolve("docs/tutorial.md")).split(RESTART, -1);
        assertThat(parts).hasSize(2);
        Page tutorial = Page.of("docs/tutorial.md", parts[0]);
        assertThat(tutorial.blocks().stream().flatMap(block -> block.typed().stream()))
                .hasSizeGreaterThan(15);

        // A reader comes from the README, with the same data.
        type(folder, List.of(Page.read("README.md"), tutorial));
        type(folder, List.of(Page.of("docs/tutorial.md after the restart", parts[1])));
    }

    private static void type(Path folder, List<Page> pages) throws IOException {
        try (Server server = Server.start(folder, "")) {
            Terminal terminal = new Terminal(new Shell(folder, server.environment()), server.ports());
            pages.forEach(page -> page.blocks().forEach(terminal::type));
            assertThat(server.stop()).isZero();
        }
    }
}
