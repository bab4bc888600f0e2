package io.synap.logs.mining.pattern;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A pattern with what it takes to judge its text. Immutable.
 *
 * @param ids its own, then those of its parts, then the former ones
 * @param example gives the first entry, or an empty text if it has none; each call decompresses its statistics
 */
public record PatternWithExample(PatternSummary summary, List<String> ids, Supplier<String> example) {
    /** A stored pattern of which only the head is read. */
    record Part(StoredPattern.Head head, Supplier<StoredPattern> fullPattern) {}

    /** @param parts one, or those of a merged pattern */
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
