package io.synap.logs.query.loki;

import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Counts the mined patterns of some lines, and writes them as LogQL's filter {@code |>} takes them. Confined to one thread. */
final class LokiPatternQuery {
    /** As in Loki. */
    private static final int SHOWN_MAX = 300;

    /** Of templates and samples. */
    private static final long HELD_BYTES_MAX = 16 << 20;

    private static final int SAMPLE_BYTES = 96;
    private static final String ANY = "<_>";
    /** LogQL refuses two placeholders in a row, and takes a word in angle brackets as one. */
    private static final Pattern PLACEHOLDERS = Pattern.compile("(?:<(?:\\*|[A-Za-z_]\\w*+)>)++");

    /** A template is that of the message, and a line can have text around it. */
    private record Key(String id, String level, boolean hasPrefix, boolean hasSuffix) {}

    private static final class Counts {
        final String template;
        final SortedMap<Long, Long> bySecond = new TreeMap<>();
        long total;

        Counts(String template) {
            this.template = template;
        }
    }

    private record Shown(String pattern, String level, List<List<Long>> samples) {}

    private final LokiRequest call;
    private final StoredPatternReader stored;
    private final UnaryOperator<String> presentId;
    private final long stepNanos;
    private final Map<Key, Counts> all = new HashMap<>();
    private long heldBytes;

    LokiPatternQuery(LokiRequest call, StoredPatternReader stored) {
        this.call = call;
        this.stored = stored;
        this.presentId = stored.presentIds();
        this.stepNanos = call.parameters().step();
    }

    void answer() throws IOException {
        call.lines().records(call.scan(), true, record -> {
            if (!record.patternId().isEmpty()) {
                add(record);
            }
            return heldBytes < HELD_BYTES_MAX;
        });
        if (heldBytes >= HELD_BYTES_MAX || all.size() > SHOWN_MAX) {
            call.lines().markPartial();
        }
        List<Map.Entry<Key, Counts>> greatest = all.entrySet().stream()
                .sorted(Comparator.comparingLong((Map.Entry<Key, Counts> each) -> -each.getValue().total)
                        .thenComparing(each -> each.getValue().template))
                .limit(SHOWN_MAX)
                .toList();
        Map<String, String> templates = new HashMap<>();
        greatest.forEach(each -> templates.put(each.getKey().id(), each.getValue().template));
        // Only these get their present templates, because the heap has no capacity for all patterns in each request.
        stored.summaries().forEach(each -> templates.replace(each.id(), each.template()));
        call.data()
                .writeObject(greatest.stream()
                        .map(each -> shown(
                                each.getKey(),
                                templates.getOrDefault(each.getKey().id(), ""),
                                each.getValue()))
                        .toList());
    }

    private void add(Found record) {
        ParsedLogEntry entry = record.entry();
        // A template has no blanks at its ends.
        String message = entry.message().strip();
        Key key = new Key(
                presentId.apply(record.patternId()),
                entry.level().text(),
                !entry.body().startsWith(message),
                !entry.body().endsWith(message));
        Counts counts = all.computeIfAbsent(key, _ -> {
            String template = record.stored().template();
            hold(2L * SAMPLE_BYTES + 2L * template.length());
            return new Counts(template);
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

    private static Shown shown(Key key, String template, Counts counts) {
        String text = (key.hasPrefix() ? ANY : "") + template + (key.hasSuffix() ? ANY : "");
        return new Shown(
                PLACEHOLDERS.matcher(text).replaceAll(ANY),
                key.level(),
                counts.bySecond.entrySet().stream()
                        .map(each -> List.of(each.getKey(), each.getValue()))
                        .toList());
    }
}
