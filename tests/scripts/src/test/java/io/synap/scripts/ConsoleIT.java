package io.synap.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class ConsoleIT {
    private static final Path BUNDLE =
            CheckoutProcessRunner.CHECKOUT.resolve("server/src/main/resources/io/synap/server/transport/http/console");

    private static List<String> names(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }

    /** Only the preview of a file loads the log parser. */
    @Test
    void gzippedBundleStaysWithinSizeBudget() throws IOException {
        ByteArrayOutputStream pages = new ByteArrayOutputStream();
        ByteArrayOutputStream parser = new ByteArrayOutputStream();
        for (String name : names(BUNDLE)) {
            try (OutputStream out = new GZIPOutputStream(name.startsWith("parser-") ? parser : pages)) {
                Files.copy(BUNDLE.resolve(name), out);
            }
        }

        assertThat(pages.size()).isBetween(1, 225_000);
        assertThat(parser.size()).isBetween(1, 130_000);
    }

    @Test
    @Tag("ci")
    void webConsoleSourcesPassFormatAndTypeChecks() throws Exception {
        CheckoutProcessRunner.withNode("console").run("npm", "run", "check");
    }

    /** The nightly part {@code console} runs the tests of all pages. */
    @Test
    @Tag("ci")
    void mainPagesPassTheirBrowserTestsInChromium() throws Exception {
        CheckoutProcessRunner.require("chromium");

        CheckoutProcessRunner.withNode("console")
                .assertTestsPass(
                        "test/overview.test.ts",
                        "test/keys.test.ts",
                        "test/queues.test.ts",
                        "test/logs.search.test.ts",
                        "test/metrics.test.ts",
                        "test/values.test.ts");
    }
}
