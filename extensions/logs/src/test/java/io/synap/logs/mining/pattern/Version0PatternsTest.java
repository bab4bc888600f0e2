package io.synap.logs.mining.pattern;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.parse.LogStreamParser;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.parse.RawLogLine;
import java.io.IOException;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The parser and the miner of version 0 wrote both resources: the stored patterns, with a split, a merge and a name, and the id that
 * each line got afterwards. Never change them.
 */
class Version0PatternsTest {
    private final PatternRegistryFixture project = new PatternRegistryFixture(1 << 24);

    @BeforeEach
    void restore() throws IOException {
        project.restore("version0-patterns.jsonl");
    }

    private LogPatternRegistry.Mined add(String line) {
        long now = PatternRegistryFixture.NOW;
        ParsedLogEntry entry = new LogStreamParser("")
                .parse(List.of(RawLogLine.of(line)), ZoneOffset.UTC, now)
                .getFirst();
        return project.registry.add("app", "", entry, now);
    }

    @Test
    void linesKeepThePatternIdsAndTemplatesStoredByAnOlderRelease() throws IOException {
        List<String> templates = List.copyOf(project.counts().keySet());
        for (int restarts = 0; restarts < 2; restarts++) {
            PatternRegistryFixture.NAMES.forEach(name -> add("dropped zone=" + name + " port=1"));
            for (String row : PatternRegistryFixture.resource("version0-lines.tsv")) {
                String[] idAndLine = row.split("\t", 2);
                assertThat(add(idAndLine[1]).id()).as(row).isEqualTo(idAndLine[0]);
            }
            project.restart();
        }
        assertThat(project.counts().keySet()).containsAll(templates).hasSize(templates.size() + 1);
    }

    private static LogPattern store(PatternMiner miner, String message) {
        LogMessageTokens tokens = new VariableMasker().maskAsVersion0(message, 0);
        LogPattern first = new LogPattern(tokens.hash(), tokens, 0, 0, SeverityClasses.ALL);
        return miner.restore(first.hash(), first.tokenizedTemplate(), first.toStored());
    }

    @Test
    void auditdLineStillMatchesThePatternStoredByAnOlderRelease() {
        PatternMiner miner = new PatternMiner(1 << 20, _ -> {});
        LogPattern stored = store(miner, "avc: denied { search } for pid=1");
        String line = "type=AVC msg=audit(1772360109.202:4): avc: denied { search } for pid=7";
        assertThat(miner.add(ParsedLogEntry.unparsed(line))).isSameAs(stored);
    }

    @Test
    void requestPatternStoredByAnOlderReleaseIsNotSplitByHttpRoute() {
        PatternMiner miner = new PatternMiner(1 << 20, _ -> {});
        LogPattern stored = store(miner, "handled request");
        for (String path : List.of("/a", "/b")) {
            assertThat(miner.add(
                            "handled request",
                            "",
                            Map.of("method", "GET", "path", path, "status", "200"),
                            LogEntryLevel.INFO))
                    .isSameAs(stored);
        }
    }

    @Test
    void reprocessingLogsMapsPatternIdOfAnOlderReleaseToTheNewTemplate() {
        String message = "\"GET /cart HTTP/1.1\" 502 7";
        String stored = project.add(message);

        project.registry.resetForRemining();
        project.registry.add("app", stored, ParsedLogEntry.unparsed(message), 1);

        assertThat(project.details(stored).path("template").asText()).isEqualTo("\"GET /cart\" 5xx <*>");
    }
}
