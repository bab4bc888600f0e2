package io.synap.logs.query.logql;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The labels that make a group: {@code by} or {@code on} these names, or {@code without} or {@code ignoring} them. */
record LabelGrouping(boolean isWithout, Set<String> names) {
    static final LabelGrouping ALL_LABELS = new LabelGrouping(/* isWithout= */ true, Set.of());
    static final LabelGrouping NO_LABELS = new LabelGrouping(/* isWithout= */ false, Set.of());

    SortedMap<String, String> groupKey(Map<String, String> labels) {
        SortedMap<String, String> group = new TreeMap<>();
        labels.forEach((name, value) -> {
            if (names.contains(name) != isWithout && !value.isEmpty()) {
                group.put(name, value);
            }
        });
        return group;
    }

    SortedMap<String, String> groupKey(LogQlPipelineLine entry) {
        if (isWithout) {
            return groupKey(entry.line().labels());
        }
        SortedMap<String, String> group = new TreeMap<>();
        for (String name : names) {
            String value = entry.get(name);
            if (!value.isEmpty()) {
                group.put(name, value);
            }
        }
        return group;
    }

    Map<SortedMap<String, String>, List<LogQlSeries>> groupSeries(List<LogQlSeries> series) {
        return series.stream()
                .collect(Collectors.groupingBy(
                        member -> groupKey(member.labels()), LinkedHashMap::new, Collectors.toList()));
    }
}
