package io.synap.alerting.notification;

import io.synap.extension.text.SnakeCaseJson;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells which labels of a project's alerts may quote a deleted log file, and replaces their values. Redacted labels
 * carry the {@linkplain #groupKey key} of the original ones, so an alert keeps its identity: it gets its labels back if
 * other records still match, and PagerDuty resolves the right incident. Immutable.
 *
 * @param sinceMillis the start of the file's upload; earlier transitions cannot quote it
 * @param isLogText tells for a rule id and a label name whether the label's values come from log lines
 * @param keptGroups the keys of the groups whose labels are also known from other data
 */
public record AlertRedaction(
        String project, long sinceMillis, BiPredicate<String, String> isLogText, Set<String> keptGroups) {
    /** The label that only redacted labels have. */
    static final String KEY_LABEL = "deleted_group";

    private static final String PLACEHOLDER = "(deleted)";

    /** Identifies the alert of a group, whether or not its labels are redacted. */
    public static String groupKey(String project, String rule, Map<String, String> labels) {
        String original = labels.get(KEY_LABEL);
        return original != null ? original : SnakeCaseJson.digest(project, rule, new TreeMap<>(labels));
    }

    public static boolean isRedacted(Map<String, String> labels) {
        return labels.containsKey(KEY_LABEL);
    }

    /** Returns a redaction that also keeps the labels of these groups. */
    public AlertRedaction keeping(Stream<String> groupKeys) {
        Set<String> kept = Stream.concat(keptGroups.stream(), groupKeys).collect(Collectors.toSet());
        return new AlertRedaction(project, sinceMillis, isLogText, kept);
    }

    /** Returns the labels without the values that may come from the file. */
    public SortedMap<String, String> labels(String rule, Map<String, String> labels) {
        SortedMap<String, String> redacted = new TreeMap<>(labels);
        String key = groupKey(project, rule, labels);
        if (!isRedacted(labels) && !keptGroups.contains(key)) {
            redacted.replaceAll((name, value) -> value.isEmpty() || !isLogText.test(rule, name) ? value : PLACEHOLDER);
            if (!redacted.equals(labels)) {
                redacted.put(KEY_LABEL, key);
            }
        }
        return redacted;
    }
}
