package io.synap.logs.query.semantic;

import io.synap.logs.mining.pattern.PatternSummary;
import java.util.Map;

/** Patterns for tests. */
final class PatternFixtures {
    private PatternFixtures() {}

    static PatternSummary of(String id, String template, long count) {
        return new PatternSummary(id, template, null, count, 0L, 0L, "info", Map.of(), false, false, null, null);
    }
}
