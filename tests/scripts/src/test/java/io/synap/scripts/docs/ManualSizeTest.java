package io.synap.scripts.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.scripts.CheckoutProcessRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The manual stays short, and sorted into folders. */
final class ManualSizeTest {
    private static final Pattern WORD = Pattern.compile("\\S+");
    private static final Pattern DECISION_OR_GENERATED_REPORT =
            Pattern.compile("docs/(decisions/|benchmarks/benchmarks).*");

    @Test
    void writtenPagesHaveAtMostAHundredThousandWords() throws IOException {
        long words = 0;
        for (MarkdownPage page : MarkdownPage.all()) {
            if (!DECISION_OR_GENERATED_REPORT.matcher(page.name()).matches()
                    && !page.prose().contains("<!-- Generated ")) {
                words += WORD.matcher(Files.readString(CheckoutProcessRunner.CHECKOUT.resolve(page.name())))
                        .results()
                        .count();
            }
        }
        assertThat(words).as("words outside generated pages and decisions").isBetween(1L, 100_000L);
    }

    @Test
    void atMostFiveFilesAreDirectlyInDocs() throws IOException {
        try (Stream<Path> files = Files.list(CheckoutProcessRunner.CHECKOUT.resolve("docs"))) {
            assertThat(files.filter(Files::isRegularFile)).hasSizeBetween(1, 5);
        }
    }
}
