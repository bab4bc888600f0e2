package io.synap.logs.mining.pattern;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A pattern's summary with its ids and an example entry. Immutable.
 *
 * @param ids its own id, then its parts' ids, then former ids
 * @param example supplies the first entry, or an empty string; each call decompresses the statistics
 */
public record PatternWithExample(PatternSummary summary, List<String> ids, Supplier<String> example) {
    /** A stored pattern of which only the head is read. */
    record Part(StoredPattern.Head head, Supplier<StoredPattern> fullPattern) {}

    /** @param parts a single pattern, or all parts of a merged pattern */
    static PatternWithExample of(List<Part> parts) {
        PatternSummary summary =
                PatternSummary.of(parts.stream().map(Part::head).toList());
        Set<String> ids = new LinkedHashSet<>(List.of(summary.id()));
        parts.forEach(part -> ids.add(part.head().id()));
        parts.forEach(part -> ids.addAll(part.head().formerIds()));
        Part first = parts.stream()
                .filter(part -> part.head().id().equals(summary.id()))
                .findFirst()
                .orElse(parts.getFirst());
        return new PatternWithExample(
                summary,
                List.copyOf(ids),
                () -> PatternStatistics.decompress(first.fullPattern().get().statistics())
                        .firstExample());
    }
}
