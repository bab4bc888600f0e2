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
 * A stored alert rule. Immutable.
 *
 * @param origin the rule's identity and notification policy
 * @param trigger the rule's condition
 * @param sinceMs when the condition was last changed or the rule was enabled, or 0 for a rule that was never saved;
 *     the stored records of the window before it are counted again
 * @param firstOffset the end offset of the log records at {@code sinceMs}; only a cluster member of the previous
 *     release reads it, which would count from the oldest record without it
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
    private static final int DEFAULT_COOLDOWN_MILLIS = 300_000;
    private static final int CHEAP_RULE_INTERVAL_MILLIS = 10_000;
    private static final int EXPENSIVE_RULE_INTERVAL_MILLIS = 60_000;
    static final ProjectMetadataStore.Kind<AlertRule> KIND = new ProjectMetadataStore.Kind<>("rule", AlertRule.class);

    private static final int CHANNELS_MAX = 10;

    String id() {
        return origin.id();
    }

    /**
     * Whether this version adds a channel or changes the condition of a rule with channels. Both can disclose log
     * content, which notifications quote.
     */
    boolean disclosesMoreThan(AlertRule previous) {
        return !previous.origin.channels().containsAll(origin.channels())
                || (!origin.channels().isEmpty() && !trigger.equals(previous.trigger));
    }

    /** Creates a rule with the defaults of the requested rule type. */
    static AlertRule defaultsFor(ExtensionRequest request, String id, long now) {
        AlertConditionSpec spec = AlertConditionSpec.defaultsFor(request);
        AlertNotificationPolicy policy = new AlertNotificationPolicy(
                request.project(), id, id, "warning", new TreeMap<>(), List.of(), 0, DEFAULT_COOLDOWN_MILLIS);
        boolean isCheap = spec.type() != AlertRuleType.ANOMALY && spec.type() != AlertRuleType.QUERY;
        return new AlertRule(
                policy,
                spec,
                isCheap ? CHEAP_RULE_INTERVAL_MILLIS : EXPENSIVE_RULE_INTERVAL_MILLIS,
                /* enabled= */ false,
                now,
                now,
                /* sinceMs= */ 0,
                /* firstOffset= */ 0);
    }

    /** Returns a copy with the request's settings applied. */
    AlertRule updatedFrom(ExtensionRequest request, long now, long endOffset) {
        AlertNotificationPolicy policy = new AlertNotificationPolicy(
                origin.project(),
                id(),
                request.singleLineText(NAME, origin.name()),
                request.choice(SEVERITY, origin.severity(), List.of("info", "warning", "critical")),
                AlertArgumentParser.parseLabels(request, LABELS, origin.labels()),
                request.distinctTexts(CHANNELS, origin.channels(), CHANNELS_MAX),
                request.integer(FOR_MS, origin.forMs()),
                request.integer(COOLDOWN_MS, origin.cooldownMs()));
        AlertConditionSpec spec = trigger.updatedFrom(request);
        boolean isNew = sinceMs == 0;
        boolean keepsCounts = enabled && spec.equals(trigger);
        return new AlertRule(
                policy,
                spec,
                request.integer(INTERVAL_MS, intervalMs),
                request.flag(ENABLED, enabled || isNew),
                createdMs,
                now,
                keepsCounts ? sinceMs : Math.max(now, sinceMs + 1),
                keepsCounts ? firstOffset : endOffset);
    }
}
