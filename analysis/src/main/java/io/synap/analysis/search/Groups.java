package io.synap.analysis.search;

import io.synap.analysis.command.Request;
import io.synap.analysis.index.Search;
import io.synap.analysis.pattern.StoredPatterns;
import io.synap.analysis.store.ProjectRooms;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Counts records by the value of a field, and by steps of time. Confined to one thread. */
final class Groups {
    /** Longer values are cut, and count as one. */
    private static final int VALUE_CHARS_MAX = 256;

    /** The records with one value. */
    static final class Group {
        /** Empty for those without a value. */
        final String value;

        final int[] steps;
        long count;

        private Group(String value, int steps) {
            this.value = value;
            this.steps = new int[steps];
        }
    }

    private final String field;
    private final int groupsMax;
    private final Steps steps;
    private final Map<String, Group> groups = new HashMap<>();

    Groups(String field, int groupsMax, Steps steps) {
        this.field = field;
        this.groupsMax = groupsMax;
        this.steps = steps;
    }

    /**
     * The groups, the largest first. Patterns have their present ids.
     *
     * @throws SynapException INVALID_ARGUMENT if there are too many
     */
    List<Group> count(Search search, ProjectRooms rooms) {
        UnaryOperator<String> present =
                field.equals("pattern_id") ? new StoredPatterns(rooms).presentIds() : Groups::cut;
        search.countBy(field, value -> {
            Group group = groups.computeIfAbsent(present.apply(value), each -> new Group(each, steps.count()));
            if (groups.size() > groupsMax) {
                throw Request.invalid(String.format(
                        Locale.ROOT,
                        "%s has more than %,d values here; choose a shorter range or more filters",
                        field,
                        groupsMax));
            }
            return (timeNanos, bytes) -> {
                group.count++;
                group.steps[steps.indexOf(timeNanos)]++;
            };
        });
        return groups.values().stream()
                .sorted(Comparator.<Group>comparingLong(group -> -group.count).thenComparing(group -> group.value))
                .toList();
    }

    private static String cut(String value) {
        if (value.length() <= VALUE_CHARS_MAX) {
            return value;
        }
        boolean splitsPair = Character.isLowSurrogate(value.charAt(VALUE_CHARS_MAX));
        return value.substring(0, VALUE_CHARS_MAX - (splitsPair ? 1 : 0)) + "…";
    }
}
