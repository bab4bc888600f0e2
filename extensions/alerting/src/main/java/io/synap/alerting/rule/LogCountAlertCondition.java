package io.synap.alerting.rule;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import io.synap.alerting.notification.AlertMatch;
import io.synap.alerting.notification.AlertRedaction;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.ingest.upload.UploadedFileMetadata;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.UploadedFileIds;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Evaluates pattern, rate and absence rules with a sliding window counter per label group. Each record is counted once,
 * by ingestion time, so late lines are not missed. Confined to one thread at a time.
 */
final class LogCountAlertCondition implements AlertCondition {
    /** The labels of the catch-all group for records beyond the group limit. */
    private static final SortedMap<String, String> OVERFLOW =
            Collections.unmodifiableSortedMap(new TreeMap<>(Map.of("overflow", "true")));

    private static final int BUCKETS = 20;
    private static final int FILES_MAX = 4;

    /** A group is evicted after it has been absent for the window plus this time. */
    private static final long GROUP_EXPIRY_MILLIS = Duration.ofDays(1).toMillis();

    /** The sliding window counter of one group. Its fields are serialized in checkpoints. */
    @JsonAutoDetect(fieldVisibility = JsonAutoDetect.Visibility.ANY)
    static final class Group {
        private SortedMap<String, String> labels = new TreeMap<>();
        private long lastMs;
        private String example = "";

        /** The record count per bucket, newest first. Bucket 0 contains {@link #lastMs}. */
        private long[] counts = new long[BUCKETS + 1];

        /** The highest window count since the last evaluation. */
        private long peak;

        /** The first uploaded files that have records in the group. */
        private Set<String> files = new HashSet<>();

        /** Whether a source other than an uploaded file has records in the group. */
        private boolean hasOtherSource;

        /** False if more files have records in the group than it lists, or if version 1.2 has stored it. */
        private boolean listsAllFiles;

        private void addSource(String source) {
            if (!hasOtherSource && !files.contains(source)) {
                hasOtherSource = !UploadedFileIds.matches(source);
                if (!hasOtherSource && files.size() < FILES_MAX) {
                    files.add(source);
                } else {
                    listsAllFiles = false;
                }
            }
        }

        SortedMap<String, String> labels() {
            return labels;
        }

        boolean hasOtherSource() {
            return hasOtherSource;
        }

        /**
         * Forgets a deleted file. A group that may also have records of unknown sources keeps its counts, and loses
         * only its labels.
         *
         * @return whether the group must be removed, because only the file had its labels
         */
        boolean removeFile(UploadedFileMetadata file, SortedMap<String, String> redactedLabels) {
            example = "";
            files.remove(file.id());
            if (hasOtherSource || !files.isEmpty() || lastMs < file.createdMillis() || redactedLabels.equals(labels)) {
                return false;
            }
            labels = redactedLabels;
            return listsAllFiles;
        }
    }

    private final AlertConditionSpec spec;
    private final Predicate<Found> filter;
    private final List<String> groupBy;
    private final long bucketMillis;
    private final Map<Map<String, String>, Group> groups = new LinkedHashMap<>();
    private final Function<Map<String, String>, String> groupKey;

    /** The labels of the groups that a hard delete has redacted, by group key. */
    private final Map<String, Map<String, String>> redactedLabels = new HashMap<>();

    /** The time at which the condition took effect. An absence is measured from this time at the earliest. */
    private long sinceMillis;

    /** @param groupKey identifies a stored group, whether or not its labels are redacted */
    LogCountAlertCondition(
            AlertConditionSpec spec,
            long sinceMillis,
            List<Group> stored,
            Function<Map<String, String>, String> groupKey) {
        this.groupKey = groupKey;
        this.spec = spec;
        this.sinceMillis = sinceMillis;
        filter = spec.filter();
        groupBy = spec.matchesUnseenPatterns() && spec.groupBy().isEmpty()
                ? List.of(AlertConditionSpec.PATTERN_ID)
                : spec.groupBy();
        bucketMillis = Math.ceilDiv(spec.windowMs(), BUCKETS);
        for (Group group : stored) {
            groups.put(group.labels, group);
            if (AlertRedaction.isRedacted(group.labels)) {
                redactedLabels.put(groupKey.apply(group.labels), group.labels);
            }
        }
    }

    /** Returns the live groups, which later records mutate. */
    List<Group> groups() {
        return List.copyOf(groups.values());
    }

    /** Caps all timestamps at {@code now}, in case the clock was set back. */
    void clampTo(long now) {
        sinceMillis = Math.min(sinceMillis, now);
        groups.values().forEach(group -> group.lastMs = Math.min(group.lastMs, now));
    }

    void add(AlertLogReader.Event event, PatternIdResolver patterns, int groupsMax) {
        // firstOfPatterns() returns only the records that introduced a previously unseen pattern.
        for (Found record : spec.matchesUnseenPatterns() ? event.firstOfPatterns() : event.records()) {
            if (filter.test(record)
                    && (spec.patternId().isEmpty() || patterns.areSame(record.patternId(), spec.patternId()))) {
                countRecord(record, event.receivedMillis(), groupOf(record, groupsMax));
            }
        }
    }

    private void countRecord(Found record, long millis, Group group) {
        if (group.lastMs != millis) {
            group.example = TextTruncation.line(record.entry().body());
        }
        group.addSource(record.source());
        int elapsedBuckets = elapsedBuckets(group, millis);
        System.arraycopy(group.counts, 0, group.counts, elapsedBuckets, group.counts.length - elapsedBuckets);
        Arrays.fill(group.counts, 0, elapsedBuckets, 0);
        group.counts[0]++;
        group.lastMs = Math.max(group.lastMs, millis);
        group.peak = Math.max(group.peak, countInWindow(group, group.lastMs));
    }

    /** Returns the number of buckets since the group's last record. */
    private int elapsedBuckets(Group group, long millis) {
        return Math.clamp(millis / bucketMillis - group.lastMs / bucketMillis, 0, group.counts.length);
    }

    private long countInWindow(Group group, long millis) {
        long sum = 0;
        for (int i = group.counts.length - elapsedBuckets(group, millis) - 1; i >= 0; i--) {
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
        SortedMap<String, String> truncatedLabels = AlertMatch.truncateLabels(labels);
        restoreLabels(truncatedLabels);
        SortedMap<String, String> key =
                groups.size() < groupsMax || groups.containsKey(truncatedLabels) ? truncatedLabels : OVERFLOW;
        return groups.computeIfAbsent(key, absent -> {
            Group created = new Group();
            created.labels = key;
            created.listsAllFiles = true;
            return created;
        });
    }

    /** Gives a redacted group its labels back, so that a new record continues its counts. */
    private void restoreLabels(SortedMap<String, String> labels) {
        Map<String, String> redacted = redactedLabels.isEmpty() ? null : redactedLabels.remove(groupKey.apply(labels));
        Group group = redacted == null ? null : groups.remove(redacted);
        if (group != null) {
            group.labels = labels;
            groups.put(labels, group);
        }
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
    public Optional<Outcome> evaluate(EvaluationContext context) {
        List<AlertMatch> matches =
                spec.type() == AlertRuleType.ABSENCE ? findAbsentGroups(context) : findGroupsAboveThreshold(context);
        // Sort by importance, because a notification lists only the first matches.
        matches.sort(Comparator.comparing((AlertMatch match) -> !match.labels().equals(OVERFLOW))
                .thenComparingDouble(match -> -match.value()));
        return Optional.of(new Outcome(matches, 0));
    }

    /**
     * Returns the groups that exceeded the threshold at any time since the last evaluation. It also resets their peaks,
     * and evicts groups with an empty window.
     */
    private List<AlertMatch> findGroupsAboveThreshold(EvaluationContext context) {
        List<AlertMatch> matches = new ArrayList<>();
        String noun = spec.matchesUnseenPatterns() ? "unseen pattern" : "record";
        String thresholdNote =
                spec.type() == AlertRuleType.RATE ? ", more than " + AlertCondition.formatNumber(spec.threshold()) : "";
        for (Group group : groups.values()) {
            long count = Math.max(group.peak, countInWindow(group, context.watermarkMillis()));
            group.peak = 0;
            if (count > spec.threshold()) {
                String summary = count + " " + noun + (count == 1 ? "" : "s") + " in "
                        + AlertCondition.formatDuration(spec.windowMs());
                matches.add(toMatch(group, count, summary + thresholdNote, context));
            }
        }
        groups.values().removeIf(group -> countInWindow(group, context.watermarkMillis()) == 0);
        return matches;
    }

    private List<AlertMatch> findAbsentGroups(EvaluationContext context) {
        long from = context.watermarkMillis() - spec.windowMs();
        groups.values().removeIf(group -> !group.labels.isEmpty() && group.lastMs < from - GROUP_EXPIRY_MILLIS);
        List<AlertMatch> matches = new ArrayList<>();
        // If no record has matched, an unlabelled placeholder group lets the absence alert fire.
        for (Group group : groups.isEmpty() ? List.of(new Group()) : groups.values()) {
            long lastSeenMillis = Math.max(group.lastMs, sinceMillis);
            // An absence does not raise an alert if an ingestion outage could have caused it.
            if (lastSeenMillis <= from && context.isAbsenceReliable(group.labels, from)) {
                String summary = "no record since " + Instant.ofEpochSecond(lastSeenMillis / 1000);
                matches.add(toMatch(group, (context.watermarkMillis() - lastSeenMillis) / 1000, summary, context));
            }
        }
        return matches;
    }

    private static AlertMatch toMatch(Group group, long value, String summary, EvaluationContext context) {
        String overflowNote = group.labels.equals(OVERFLOW)
                ? ", for all groups above the limit of " + context.groupsMax() + " together"
                : "";
        return new AlertMatch(group.labels, (double) value, summary + overflowNote, group.example);
    }
}
