package io.synap.alerting.rule;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import io.synap.alerting.notification.AlertMatch;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * A pattern, a rate or an absence. It gets each record once, and counts it at the time of its receipt, so a late line counts as any
 * other. Confined to one thread at a time.
 */
final class LogCountAlertCondition implements AlertCondition {
    /** The group of the records for whose own group there is no place. */
    private static final SortedMap<String, String> OVERFLOW =
            Collections.unmodifiableSortedMap(new TreeMap<>(Map.of("overflow", "true")));

    private static final int STEPS = 20;

    /** A group that is absent so much longer than the window is forgotten. */
    private static final long FORGET_MILLIS = Duration.ofDays(1).toMillis();

    /** The counts of a group. Its fields are stored. */
    @JsonAutoDetect(fieldVisibility = JsonAutoDetect.Visibility.ANY)
    static final class Group {
        private SortedMap<String, String> labels = new TreeMap<>();
        private long lastMs;
        private String example = "";

        /** The records of each step of the window; the first one has {@link #lastMs}. */
        private long[] counts = new long[STEPS + 1];

        /** The most records in a window since the last evaluation. */
        private long peak;
    }

    private final AlertConditionSpec trigger;
    private final Predicate<Found> filter;
    private final List<String> groupBy;
    private final long stepMillis;
    private final Map<Map<String, String>, Group> groups = new LinkedHashMap<>();
    private long sinceMillis;

    LogCountAlertCondition(AlertConditionSpec trigger, long sinceMillis, List<Group> stored) {
        this.trigger = trigger;
        this.sinceMillis = sinceMillis;
        filter = trigger.filter();
        groupBy = trigger.isForUnseen() && trigger.groupBy().isEmpty()
                ? List.of(AlertConditionSpec.PATTERN_ID)
                : trigger.groupBy();
        stepMillis = Math.ceilDiv(trigger.windowMs(), STEPS);
        stored.forEach(group -> groups.put(group.labels, group));
    }

    /** They change with the next record. */
    List<Group> groups() {
        return List.copyOf(groups.values());
    }

    /** Moves its times out of the future, where they are after the clock was set back. */
    void limitTo(long now) {
        sinceMillis = Math.min(sinceMillis, now);
        groups.values().forEach(group -> group.lastMs = Math.min(group.lastMs, now));
    }

    void add(AlertLogReader.Event event, PatternIdResolver patterns, int groupsMax) {
        for (Found record : trigger.isForUnseen() ? event.firstOfPatterns() : event.records()) {
            if (filter.test(record)
                    && (trigger.patternId().isEmpty() || patterns.areSame(record.patternId(), trigger.patternId()))) {
                add(record, event.millis(), groupOf(record, groupsMax));
            }
        }
    }

    private void add(Found record, long millis, Group group) {
        if (group.lastMs != millis) {
            group.example = TextTruncation.line(record.entry().body());
        }
        int age = age(group, millis);
        System.arraycopy(group.counts, 0, group.counts, age, group.counts.length - age);
        Arrays.fill(group.counts, 0, age, 0);
        group.counts[0]++;
        group.lastMs = Math.max(group.lastMs, millis);
        group.peak = Math.max(group.peak, count(group, group.lastMs));
    }

    /** The steps since its last record. */
    private int age(Group group, long millis) {
        return Math.clamp(millis / stepMillis - group.lastMs / stepMillis, 0, group.counts.length);
    }

    private long count(Group group, long millis) {
        long sum = 0;
        for (int i = group.counts.length - age(group, millis) - 1; i >= 0; i--) {
            sum += group.counts[i];
        }
        return sum;
    }

    private Group groupOf(Found record, int groupsMax) {
        SortedMap<String, String> labels = new TreeMap<>();
        groupBy.forEach(name -> labels.put(name, label(record, name)));
        Group group = groups.get(labels);
        if (group != null) {
            return group;
        }
        SortedMap<String, String> bounded = AlertMatch.bounded(labels);
        SortedMap<String, String> key = groups.size() < groupsMax || groups.containsKey(bounded) ? bounded : OVERFLOW;
        return groups.computeIfAbsent(key, absent -> {
            Group fresh = new Group();
            fresh.labels = key;
            return fresh;
        });
    }

    private static String label(Found record, String name) {
        return switch (name) {
            case AlertConditionSpec.PATTERN_ID -> record.patternId();
            case "source" -> record.source();
            case "level" -> record.entry().level().text();
            case "logger" -> record.entry().logger();
            default -> {
                String attribute = record.entry().fields().get(name);
                yield attribute != null ? attribute : record.labels().getOrDefault(name, "");
            }
        };
    }

    @Override
    public Optional<Outcome> evaluate(EvaluationContext moment) {
        List<AlertMatch> findings = trigger.type() == AlertRuleType.ABSENCE ? absent(moment) : frequent(moment);
        // A notification lists only the first ones.
        findings.sort(Comparator.comparing((AlertMatch each) -> !each.labels().equals(OVERFLOW))
                .thenComparingDouble(each -> -each.value()));
        return Optional.of(new Outcome(findings, 0));
    }

    private List<AlertMatch> frequent(EvaluationContext moment) {
        List<AlertMatch> findings = new ArrayList<>();
        String what = trigger.isForUnseen() ? "unseen pattern" : "record";
        String limit =
                trigger.type() == AlertRuleType.RATE ? ", more than " + AlertCondition.number(trigger.threshold()) : "";
        for (Group group : groups.values()) {
            long count = Math.max(group.peak, count(group, moment.millis()));
            group.peak = 0;
            if (count > trigger.threshold()) {
                String summary =
                        count + " " + what + (count == 1 ? "" : "s") + " in " + AlertCondition.time(trigger.windowMs());
                findings.add(finding(group, count, summary + limit, moment));
            }
        }
        groups.values().removeIf(group -> count(group, moment.millis()) == 0);
        return findings;
    }

    private List<AlertMatch> absent(EvaluationContext moment) {
        long from = moment.millis() - trigger.windowMs();
        groups.values().removeIf(group -> !group.labels.isEmpty() && group.lastMs < from - FORGET_MILLIS);
        List<AlertMatch> findings = new ArrayList<>();
        for (Group group : groups.isEmpty() ? List.of(new Group()) : groups.values()) {
            long last = Math.max(group.lastMs, sinceMillis);
            if (last <= from && moment.trustsLack(group.labels, from)) {
                String since = "no record since " + Instant.ofEpochSecond(last / 1000);
                findings.add(finding(group, (moment.millis() - last) / 1000, since, moment));
            }
        }
        return findings;
    }

    private static AlertMatch finding(Group group, long value, String summary, EvaluationContext moment) {
        String others = group.labels.equals(OVERFLOW)
                ? ", for all groups above the limit of " + moment.groupsMax() + " together"
                : "";
        return new AlertMatch(group.labels, (double) value, summary + others, group.example);
    }
}
