package io.synap.logs.mining.pattern;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.parse.ParsedLogEntry;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The miner of version 1 wrote both resources: the stored patterns, and the id that each message got afterwards. Never change them. */
class Version1PatternsTest {
    private final PatternRegistryFixture project = new PatternRegistryFixture(1 << 24);

    @BeforeEach
    void restore() throws IOException {
        project.restore("version1-patterns.jsonl");
    }

    @Test
    void messagesKeepThePatternIdsStoredByAnOlderRelease() throws IOException {
        for (int restarts = 0; restarts < 2; restarts++) {
            for (String row : PatternRegistryFixture.resource("version1-messages.tsv")) {
                String[] cells = row.split("\t", -1);
                assertThat(project.add(cells[1], cells[2])).as(row).isEqualTo(cells[0]);
            }
            project.restart();
        }
    }

    @Test
    void storedPatternOfInfoMessagesTakesNoErrors() {
        assertThat(project.add("error", "task 9 (Disk is full)")).isNotEqualTo(project.add("task 9 (Cache cleared)"));
    }

    @Test
    void reminingResolvesTheStoredIdToTheNarrowerPattern() {
        String message = "job 7 \"Printer has no paper\"";
        String stored = project.add(message);

        project.registry.resetForRemining();
        project.registry.add("app", stored, ParsedLogEntry.unparsed(message), 1);

        assertThat(project.details(stored).path("template").asText()).isEqualTo("job <*> \"Printer has no paper\"");
    }
}
