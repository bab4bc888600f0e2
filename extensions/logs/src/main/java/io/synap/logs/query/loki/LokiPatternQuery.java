package io.synap.logs.query.loki;

import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * Counts the mined patterns of the selected lines, and writes them in the syntax of LogQL's pattern filter {@code |>}.
 * Confined to one thread.
 */
final class LokiPatternQuery {
    /** The most patterns per response, as in Loki. */
    private static final int PATTERNS_MAX = 300;

    /** The heap limit for templates and samples. */
    private static final long RESERVED_BYTES_MAX = 16 << 20;

    /** The estimated heap usage of one map entry, excluding its strings. */
    private static final int MAP_ENTRY_BYTES = 96;

    /**
     * The most templates loaded per request, to bound the heap. Rarer patterns use the template stored in each record,
     * which can be more specific.
     */
    private static final int TEMPLATES_MAX = 1_000;

    private record Key(String filter, String level) {}

    private static final class Counts {
        final SortedMap<Long, Long> bySecond = new TreeMap<>();
        long total;
    }

    private record PatternSeries(String pattern, String level, List<List<Long>> samples) {}

    private final LokiRequest request;
    private final StoredPatternReader patternReader;

    /** Maps a stored pattern id to the pattern's current id, which differs after a merge. */
    private final UnaryOperator<String> currentId;

    private final long stepNanos;
    private final Map<Key, Counts> countsByKey = new HashMap<>();
    private final Map<String, String> templatesById = new HashMap<>();
    private final Map<String, LokiPatternFilter> filtersByTemplate = new HashMap<>();
    private long reservedBytes;

    LokiPatternQuery(LokiRequest request, StoredPatternReader patternReader) {
        this.request = request;
        this.patternReader = patternReader;
        this.currentId = patternReader.currentIdResolver();
        this.stepNanos = request.parameters().step();
    }

    void writeResponse() throws IOException {
        readTemplates();
        request.source()
                .readRecords(
                        request.scan(),
                        /* newestFirst= */ true,
                        record -> {
                            if (!record.patternId().isEmpty()) {
                                add(record);
                            }
                            return reservedBytes < RESERVED_BYTES_MAX;
                        });
        if (reservedBytes >= RESERVED_BYTES_MAX || countsByKey.size() > PATTERNS_MAX) {
            request.source().markPartial();
        }
        request.beginData()
                .writeObject(countsByKey.entrySet().stream()
                        .sorted(Comparator.comparingLong((Map.Entry<Key, Counts> entry) -> -entry.getValue().total)
                                .thenComparing(entry -> entry.getKey().filter()))
                        .limit(PATTERNS_MAX)
                        .map(entry -> toSeries(entry.getKey(), entry.getValue()))
                        .toList());
    }

    private void readTemplates() {
        PriorityQueue<PatternSummary> frequent = new PriorityQueue<>(Comparator.comparingLong(PatternSummary::count));
        patternReader.summaries().forEach(summary -> {
            frequent.add(summary);
            if (frequent.size() > TEMPLATES_MAX) {
                frequent.remove();
            }
        });
        for (PatternSummary summary; (summary = frequent.poll()) != null; ) {
            reserve(MAP_ENTRY_BYTES + (long) summary.template().length());
            templatesById.put(summary.id(), summary.template());
        }
    }

    private void add(Found record) {
        ParsedLogEntry entry = record.entry();
        String template = templatesById.getOrDefault(
                currentId.apply(record.patternId()), record.stored().template());
        LokiPatternFilter filter = filtersByTemplate.computeIfAbsent(template, _ -> {
            reserve(2L * MAP_ENTRY_BYTES + 2L * template.length());
            return new LokiPatternFilter(template);
        });
        Counts counts = countsByKey.computeIfAbsent(
                new Key(filter.filterFor(entry.body()), entry.level().text()), key -> {
                    reserve(2L * MAP_ENTRY_BYTES + 2L * key.filter().length());
                    return new Counts();
                });
        counts.total++;
        long stepStartSeconds = record.timeNanos() / stepNanos * stepNanos / LokiParameters.SECOND_NANOS;
        if (counts.bySecond.merge(stepStartSeconds, 1L, Long::sum) == 1) {
            reserve(MAP_ENTRY_BYTES);
        }
    }

    private void reserve(long bytes) {
        request.source().reserve(bytes);
        reservedBytes += bytes;
    }

    private static PatternSeries toSeries(Key key, Counts counts) {
        return new PatternSeries(
                key.filter(),
                key.level(),
                counts.bySecond.entrySet().stream()
                        .map(entry -> List.of(entry.getKey(), entry.getValue()))
                        .toList());
    }
}
