package io.synap.logs.mining.pattern;

import io.synap.logs.parse.LogEntryLevel;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A pattern as shown in lists. Immutable.
 *
 * @param firstSeenMs null if it has no entries, which can happen to an edited pattern after re-mining
 * @param severity the most severe level seen
 * @param levels the entry count per level
 * @param merged whether a user merged it from several patterns
 * @param splitVariable the 1-based index of the variable at which a user split it
 * @param splitFrom the id of the pattern that it was split from
 */
public record PatternSummary(
        String id,
        String template,
        @Nullable String name,
        long count,
        @Nullable Long firstSeenMs,
        @Nullable Long lastSeenMs,
        String severity,
        Map<String, Long> levels,
        boolean ignored,
        boolean merged,
        @Nullable Long splitVariable,
        @Nullable String splitFrom) {
    /** The level names, least severe first. */
    public static final List<String> LEVELS =
            Arrays.stream(LogEntryLevel.values()).map(LogEntryLevel::text).toList();

    /** @param parts a single pattern, or all parts of a merged pattern */
    static PatternSummary of(List<StoredPattern.Head> parts) {
        StoredPattern.Head head = parts.getFirst();
        Map<String, Long> levels = new LinkedHashMap<>();
        long count = 0;
        long first = Long.MAX_VALUE;
        long last = 0;
        for (StoredPattern.Head part : parts) {
            head = part.id().equals(part.editsOrNone().mergedInto()) ? part : head;
            part.levels().forEach((level, times) -> levels.merge(level, times, Long::sum));
            count += part.count();
            first = part.count() == 0 ? first : Math.min(first, part.firstSeenMs());
            last = Math.max(last, part.lastSeenMs());
        }
        int severity = LEVELS.size() - 1;
        while (severity > 0 && !levels.containsKey(LEVELS.get(severity))) {
            severity--;
        }
        PatternOverrides overrides = head.editsOrNone();
        return new PatternSummary(
                head.id(),
                overrides.inMerge() ? overrides.mergedTemplate() : TokenizedTemplate.template(head.pieces()),
                overrides.name().isEmpty() ? null : overrides.name(),
                count,
                count == 0 ? null : first,
                count == 0 ? null : last,
                LEVELS.get(severity),
                // Most patterns have one level, and such a map takes a tenth of the heap.
                levels.size() > 1 ? levels : Map.copyOf(levels),
                overrides.ignored(),
                overrides.inMerge(),
                overrides.splitVariable() == 0 ? null : (long) overrides.splitVariable(),
                head.splitFrom().isEmpty() ? null : head.splitFrom());
    }
}
