package io.synap.alerting.rule;

import static io.synap.alerting.descriptor.AlertRuleDescriptors.CHANNELS;
import static io.synap.alerting.descriptor.AlertRuleDescriptors.COOLDOWN_MS;
import static io.synap.alerting.descriptor.AlertRuleDescriptors.ENABLED;
import static io.synap.alerting.descriptor.AlertRuleDescriptors.FOR_MS;
import static io.synap.alerting.descriptor.AlertRuleDescriptors.INTERVAL_MS;
import static io.synap.alerting.descriptor.AlertRuleDescriptors.LABELS;
import static io.synap.alerting.descriptor.AlertRuleDescriptors.SEVERITY;
import static io.synap.logs.descriptor.LogCommandFields.NAME;

import io.synap.alerting.notification.AlertArgumentParser;
import io.synap.alerting.notification.AlertNotificationPolicy;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.store.ProjectMetadataStore;
import java.util.List;
import java.util.TreeMap;

/**
 * A condition and how it notifies, as stored. Immutable.
 *
 * @param sinceMs when its trigger was last changed, or it was enabled; what it had counted before is void
 * @param firstOffset the end of the records at that time
 */
record AlertRule(
        AlertNotificationPolicy origin,
        AlertConditionSpec trigger,
        long intervalMs,
        boolean enabled,
        long createdMs,
        long updatedMs,
        long sinceMs,
        long firstOffset) {
    static final ProjectMetadataStore.Kind<AlertRule> KIND = new ProjectMetadataStore.Kind<>("rule", AlertRule.class);

    private static final int CHANNELS_MAX = 10;

    String id() {
        return origin.id();
    }

    /** Whether it has a further channel, or tells its channels of another condition. Notifications quote the logs. */
    boolean sendsMoreThan(AlertRule before) {
        return !before.origin.channels().containsAll(origin.channels())
                || (!origin.channels().isEmpty() && !trigger.equals(before.trigger));
    }

    /** With the defaults of the type that a request names. */
    static AlertRule blank(ExtensionRequest request, String id, long now) {
        AlertConditionSpec trigger = AlertConditionSpec.blank(request);
        AlertNotificationPolicy origin = new AlertNotificationPolicy(
                request.project(), id, id, "warning", new TreeMap<>(), List.of(), 0, 300_000);
        boolean isCheap = trigger.type() != AlertRuleType.ANOMALY && trigger.type() != AlertRuleType.QUERY;
        return new AlertRule(origin, trigger, isCheap ? 10_000 : 60_000, false, now, now, 0, 0);
    }

    /** With the settings that a request has. */
    AlertRule with(ExtensionRequest request, long now, long endOffset) {
        AlertNotificationPolicy changed = new AlertNotificationPolicy(
                origin.project(),
                id(),
                request.line(NAME, origin.name()),
                request.choice(SEVERITY, origin.severity(), List.of("info", "warning", "critical")),
                AlertArgumentParser.labels(request, LABELS, origin.labels()),
                request.texts(CHANNELS, origin.channels(), CHANNELS_MAX),
                request.integer(FOR_MS, origin.forMs()),
                request.integer(COOLDOWN_MS, origin.cooldownMs()));
        AlertConditionSpec next = trigger.with(request);
        boolean isNew = sinceMs == 0;
        boolean goesOn = enabled && next.equals(trigger);
        return new AlertRule(
                changed,
                next,
                request.integer(INTERVAL_MS, intervalMs),
                request.flag(ENABLED, enabled || isNew),
                createdMs,
                now,
                goesOn ? sinceMs : Math.max(now, sinceMs + 1),
                goesOn ? firstOffset : endOffset);
    }
}
