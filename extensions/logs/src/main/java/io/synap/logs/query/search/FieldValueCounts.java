package io.synap.logs.query.search;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.query.index.LogIndexSearch;
import io.synap.logs.store.LogProjectRooms;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Counts records by field value and by time step. Confined to one thread. */
final class FieldValueCounts {
    /** Longer values are truncated, and are grouped by the truncated text. */
    private static final int VALUE_CHARS_MAX = 256;

    /** The limit on the total length of all values, which bounds the heap. */
    private static final int CHARS_MAX = 4_000_000;

    /** The records with one value. */
    final class Group implements LogIndexSearch.Counter {
        /** The field value; empty for records without one. */
        final String value;

        final int[] counts = new int[steps.count()];
        long count;

        private Group(String value) {
            this.value = value;
        }

        @Override
        public void add(long timeNanos, long bytes) {
            count++;
            counts[(int) steps.indexOf(timeNanos)]++;
        }

        @Override
        public boolean addAll(long firstNanos, long lastNanos, int records) {
            long step = steps.indexOf(firstNanos);
            if (step != steps.indexOf(lastNanos)) {
                return false;
            }
            count += records;
            counts[(int) step] += records;
            return true;
        }
    }

    private final String field;
    private final int groupsMax;
    private final HistogramTimeSteps steps;
    private final Map<String, Group> groups = new HashMap<>();
    private long chars;

    FieldValueCounts(String field, int groupsMax, HistogramTimeSteps steps) {
        this.field = field;
        this.groupsMax = groupsMax;
        this.steps = steps;
    }

    /**
     * Returns the groups, largest first. Pattern ids are resolved to their current ids.
     *
     * @throws SynapException INVALID_ARGUMENT if there are too many groups
     */
    List<Group> count(LogIndexSearch search, LogProjectRooms rooms) {
        UnaryOperator<String> normalizer = field.equals("pattern_id")
                ? new StoredPatternReader(rooms).currentIdResolver()
                : value -> TextTruncation.abridge(value, VALUE_CHARS_MAX);
        search.countBy(field, value -> groups.computeIfAbsent(normalizer.apply(value), this::newGroup));
        return groups.values().stream()
                .sorted(Comparator.<Group>comparingLong(group -> -group.count).thenComparing(group -> group.value))
                .toList();
    }

    private Group newGroup(String value) {
        chars += value.length();
        if (groups.size() == groupsMax || chars > CHARS_MAX) {
            throw ExtensionRequest.invalid(String.format(
                    Locale.ROOT,
                    "%s has more than %,d values here; choose a shorter range or more filters",
                    field,
                    groups.size()));
        }
        return new Group(value);
    }
}
