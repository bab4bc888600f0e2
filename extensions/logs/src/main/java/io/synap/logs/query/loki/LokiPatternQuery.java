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

/** Counts the mined patterns of some lines, and writes them as LogQL's filter {@code |>} takes them. Confined to one thread. */
final class LokiPatternQuery {
    /** As in Loki. */
    private static final int SHOWN_MAX = 300;

    /** Of templates and samples. */
    private static final long HELD_BYTES_MAX = 16 << 20;

    private static final int SAMPLE_BYTES = 96;

    /** The heap has no capacity for all templates in each request. Rarer patterns use the one in each record, which can be narrower. */
    private static final int TEMPLATES_MAX = 1_000;

    private record Key(String filter, String level) {}

    private static final class Counts {
        final SortedMap<Long, Long> bySecond = new TreeMap<>();
        long total;
    }

    private record Shown(String pattern, String level, List<List<Long>> samples) {}

    private final LokiRequest call;
    private final StoredPatternReader stored;
    private final UnaryOperator<String> presentId;
    private final long stepNanos;
    private final Map<Key, Counts> all = new HashMap<>();
    private final Map<String, String> templatesById = new HashMap<>();
    private final Map<String, LokiPatternFilter> filtersByTemplate = new HashMap<>();
    private long heldBytes;

    LokiPatternQuery(LokiRequest call, StoredPatternReader stored) {
        this.call = call;
        this.stored = stored;
        this.presentId = stored.presentIds();
        this.stepNanos = call.parameters().step();
    }

    void answer() throws IOException {
        readTemplates();
        call.lines().records(call.scan(), true, record -> {
            if (!record.patternId().isEmpty()) {
                add(record);
            }
            return heldBytes < HELD_BYTES_MAX;
        });
        if (heldBytes >= HELD_BYTES_MAX || all.size() > SHOWN_MAX) {
            call.lines().markPartial();
        }
        call.data()
                .writeObject(all.entrySet().stream()
                        .sorted(Comparator.comparingLong((Map.Entry<Key, Counts> each) -> -each.getValue().total)
                                .thenComparing(each -> each.getKey().filter()))
                        .limit(SHOWN_MAX)
                        .map(each -> shown(each.getKey(), each.getValue()))
                        .toList());
    }

    private void readTemplates() {
        PriorityQueue<PatternSummary> frequent = new PriorityQueue<>(Comparator.comparingLong(PatternSummary::count));
        stored.summaries().forEach(each -> {
            frequent.add(each);
            if (frequent.size() > TEMPLATES_MAX) {
                frequent.remove();
            }
        });
        for (PatternSummary each; (each = frequent.poll()) != null; ) {
            hold(SAMPLE_BYTES + (long) each.template().length());
            templatesById.put(each.id(), each.template());
        }
    }

    private void add(Found record) {
        ParsedLogEntry entry = record.entry();
        String template = templatesById.getOrDefault(
                presentId.apply(record.patternId()), record.stored().template());
        LokiPatternFilter filter = filtersByTemplate.computeIfAbsent(template, _ -> {
            hold(2L * SAMPLE_BYTES + 2L * template.length());
            return new LokiPatternFilter(template);
        });
        Counts counts = all.computeIfAbsent(
                new Key(filter.matching(entry.body()), entry.level().text()), key -> {
                    hold(2L * SAMPLE_BYTES + 2L * key.filter().length());
                    return new Counts();
                });
        counts.total++;
        long second = record.timeNanos() / stepNanos * stepNanos / LokiParameters.SECOND;
        if (counts.bySecond.merge(second, 1L, Long::sum) == 1) {
            hold(SAMPLE_BYTES);
        }
    }

    private void hold(long bytes) {
        call.lines().reserve(bytes);
        heldBytes += bytes;
    }

    private static Shown shown(Key key, Counts counts) {
        return new Shown(
                key.filter(),
                key.level(),
                counts.bySecond.entrySet().stream()
                        .map(each -> List.of(each.getKey(), each.getValue()))
                        .toList());
    }
}
