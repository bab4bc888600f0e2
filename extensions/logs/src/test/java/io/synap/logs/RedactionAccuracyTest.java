package io.synap.logs;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.extension.redaction.RedactionSettings;
import io.synap.extension.redaction.TextRedactor;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Redaction on real logs. */
class RedactionAccuracyTest {
    private static TextRedactor redaction() {
        return new TextRedactor(RedactionSettings.DEFAULT);
    }

    /** Loghub has no real secrets, card numbers or phone numbers, so every such match is a false positive. */
    @Test
    @Tag("nightly")
    void redactionHasFewFalsePositivesOnLoghub() throws IOException {
        Map<String, Integer> lines = new TreeMap<>();
        try (Stream<Path> files = Files.walk(Loghub.folder())) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".log")).toList()) {
                for (String line : Files.readAllLines(file, StandardCharsets.ISO_8859_1)) {
                    TextRedactor redaction = redaction();
                    String redacted = redaction.apply(line);
                    lines.merge("all", 1, Integer::sum);
                    for (String kind : redaction.counts().keySet()) {
                        if (lines.merge(kind + " " + file.getFileName(), 1, Integer::sum) <= 3) {
                            System.out.println(line + "\n" + redacted);
                        }
                        lines.merge(kind, 1, Integer::sum);
                    }
                }
            }
        }
        System.out.println("lines with a hit: " + lines);
        assertThat(lines).doesNotContainKeys("card", "iban", "phone");
        assertThat(lines.getOrDefault("secret", 0)).isLessThan(lines.getOrDefault("all", 0) / 200);
    }
}
