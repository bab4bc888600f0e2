package io.synap.logs.mining.pattern;

import static io.synap.logs.mining.pattern.PatternRegistryFixture.NOW;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.parse.ParsedLogEntry;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The purge of an expired file from patterns that do not list it, because they have many sources. */
final class PatternPurgeTest {
    private static final long HOUR = 3_600_000;

    private final PatternRegistryFixture fixture = new PatternRegistryFixture(8 << 20);

    private void add(String source, String message, long millis) {
        var _ = fixture.registry.add(source, "", ParsedLogEntry.unparsed(message), millis);
    }

    private void purge(String file, long millis) {
        var _ = fixture.registry.forget(new PurgedSource(file, millis, millis, true), () -> {});
        fixture.registry.regroup();
        fixture.restart();
    }

    @Test
    void patternGoesWithTheLastOfManyFiles() {
        List<String> files = List.of("a", "b", "c", "d", "e", "f");
        files.forEach(file -> add(file, "patient Zelda was admitted", NOW + files.indexOf(file) * HOUR));

        files.reversed().forEach(file -> purge(file, NOW + files.indexOf(file) * HOUR));

        assertThat(fixture.counts()).isEmpty();
    }

    @Test
    void patternStaysWithoutTheValuesOfAnUnlistedFileIfALaterSourceHasUsedIt() {
        List<String> files = List.of("a", "b", "c", "d", "e");
        files.forEach(file -> add(file, "order 987654 failed", NOW));
        add("app", "order 1 failed", NOW + HOUR);
        String id = fixture.commit().summaries().findFirst().orElseThrow().id();

        purge("e", NOW);
        assertThat(fixture.details(id).toString()).doesNotContain("987654");
        files.subList(0, 4).forEach(file -> purge(file, NOW));

        assertThat(fixture.counts()).isEqualTo(Map.of("order <*> failed", 6L));
    }
}
