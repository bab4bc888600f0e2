package io.synap.logs.mining.pattern;

import java.util.Map;
import java.util.Optional;

/**
 * The patterns of a project at one moment. A record has the id that its pattern had when it was mined; this class knows what
 * has become of that id. Immutable.
 */
public final class PatternLookup {
    private final Map<String, PatternSummary> patterns;
    private final Map<String, String> successors;

    /** @param successors the present id for each id that was replaced or merged */
    public PatternLookup(Map<String, PatternSummary> patterns, Map<String, String> successors) {
        this.patterns = patterns;
        this.successors = successors;
    }

    /** The present id. An id that leads to no pattern, such as an evicted one, stays as it is. */
    public String idOf(String id) {
        return successors.getOrDefault(id, id);
    }

    /** Empty if the pattern was evicted, or is not committed yet. Its records still have a template. */
    public Optional<PatternSummary> find(String id) {
        return Optional.ofNullable(patterns.get(idOf(id)));
    }
}
