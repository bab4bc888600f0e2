package io.synap.alerting.rule;

import io.synap.alerting.notification.AlertCounters;
import io.synap.alerting.notification.AlertNotificationPolicy;
import io.synap.alerting.notification.AlertSilence;
import io.synap.alerting.notification.AlertStateTracker;
import io.synap.alerting.notification.AlertTransitionBatch;
import io.synap.alerting.notification.NotificationDispatcher;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.store.LogProjectStore;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Evaluates one alert rule. Confined to one thread at a time. After an exception it must not be used again. */
final class AlertRuleEvaluator {
    /** A restart reads the records of at most this time again. */
    private static final long STORE_MILLIS = 60_000;

    /** A rule that waits longer for its lines says so. */
    private static final long WAIT_MILLIS_MAX = 60_000;

    private final AlertCounters counters;
    private final LogProjectStore store;
    private final NotificationDispatcher channels;
    private final CompactedTable table;

    private AlertNotificationPolicy origin;

    /** Null while the rule is disabled or deleted. */
    private @Nullable AlertCondition condition;

    private long sinceMillis;
    private long intervalMillis;
    private long offset;
    private List<LogCountAlertCondition.Group> storedGroups = List.of();
    private boolean hasLostRecords;
    private volatile AlertRuleState.Status status = AlertRuleState.Status.NONE;
    private long dueMillis;

    /** The offset of its stored state; -1 if it has none. */
    private long storedAt = -1;

    private long storedMillis;
    private long storedOffset;

    AlertRuleEvaluator(
            LogProjectStore store,
            AlertCounters counters,
            NotificationDispatcher channels,
            AlertNotificationPolicy origin) {
        this.counters = counters;
        this.store = store;
        this.channels = channels;
        this.origin = origin;
        this.table = AlertRuleState.table(store, origin.project());
    }

    /** Continues from a stored state, and sends what that had to send. */
    void restore(AlertRuleState state, long at) {
        sinceMillis = state.sinceMs();
        offset = state.offset();
        storedGroups = state.groups();
        status = state.status();
        storedAt = at;
        storedOffset = offset;
        if (state.outbox() != null) {
            channels.publish(state.outbox());
            write(null);
        }
    }

    /** @param rule as the metadata store has it; null if it is deleted */
    void follow(@Nullable AlertRule rule, Function<AlertRule, AlertCondition> others) {
        origin = rule == null ? origin : rule.origin();
        if (rule == null || !rule.enabled()) {
            condition = null;
            storedGroups = List.of();
            dueMillis = status.with(AlertStateTracker.RESOLVED).count()
                            == status.alerts().size()
                    ? Long.MAX_VALUE
                    : 0;
            return;
        }
        if (sinceMillis != rule.sinceMs()) {
            sinceMillis = rule.sinceMs();
            offset = rule.firstOffset();
            storedGroups = List.of();
            condition = null;
        }
        if (condition == null || intervalMillis != rule.intervalMs()) {
            dueMillis = 0;
        }
        intervalMillis = rule.intervalMs();
        if (condition == null) {
            condition = rule.trigger().type().readsRecords()
                    ? new LogCountAlertCondition(rule.trigger(), sinceMillis, storedGroups)
                    : others.apply(rule);
            storedGroups = List.of();
        }
    }

    AlertRuleState.Status status() {
        return status;
    }

    /** When the next evaluation is; at once if the clock was set back. */
    long dueMillis(long now) {
        return dueMillis != Long.MAX_VALUE && dueMillis > now + intervalMillis ? now : dueMillis;
    }

    /** The next event of the records that it needs. */
    long offset() {
        return condition instanceof LogCountAlertCondition ? offset : Long.MAX_VALUE;
    }

    void skipTo(long firstOffset) {
        if (offset() < firstOffset) {
            offset = firstOffset;
            hasLostRecords = true;
        }
    }

    void add(AlertLogReader.Event event, PatternIdResolver patterns, int groupsMax) {
        if (condition instanceof LogCountAlertCondition counts && event.offset() >= offset) {
            counts.add(event, patterns, groupsMax);
            offset = event.offset() + 1;
        }
    }

    /** See {@link AlertCondition.EvaluationContext} for the times. */
    void evaluate(long untilMillis, long awakeMillis, int groupsMax, List<AlertSilence> silences) {
        long now = store.nowMillis();
        dueMillis = condition == null ? Long.MAX_VALUE : now + intervalMillis;
        if (condition instanceof LogCountAlertCondition counts) {
            counts.limitTo(now);
        }
        AlertRuleState.Status before = status;
        AlertCondition.EvaluationContext moment = new AlertCondition.EvaluationContext(
                untilMillis,
                Math.max(before.untilMs(), sinceMillis),
                awakeMillis,
                before.labels(AlertStateTracker.FIRING),
                groupsMax);
        String error = hasLostRecords ? "the retention has removed records before the rule has read them" : "";
        hasLostRecords = false;
        Optional<AlertCondition.Outcome> outcome = Optional.empty();
        try {
            outcome = condition == null
                    ? Optional.of(new AlertCondition.Outcome(List.of(), 0))
                    : condition.evaluate(moment);
        } catch (RuntimeException failed) {
            error = TextTruncation.line(Objects.requireNonNullElse(failed.getMessage(), failed.toString()));
        }
        if (outcome.isEmpty() && error.isEmpty() && now - moment.lastMillis() > intervalMillis + WAIT_MILLIS_MAX) {
            error = "the rule is not evaluated, because the worker or the index is behind";
        }
        (error.isEmpty() ? counters.evaluations : counters.failedEvaluations).increment();
        if (outcome.isEmpty()) {
            status = new AlertRuleState.Status(before.alerts(), now, before.untilMs(), error, before.groupsOmitted());
            return;
        }
        long omitted = outcome.get().omitted();
        List<AlertStateTracker.Alert> alerts =
                before.alerts().stream().map(alert -> alert.limitedTo(now)).toList();
        AlertStateTracker.Step step =
                AlertStateTracker.step(origin, alerts, outcome.get().findings(), silences, untilMillis, groupsMax);
        status = new AlertRuleState.Status(step.alerts(), now, untilMillis, error, omitted);
        if (!step.changes().isEmpty()) {
            AlertTransitionBatch report = AlertTransitionBatch.of(now, origin, step.changes(), omitted);
            write(report);
            channels.publish(report);
            if (condition != null) {
                condition.reported(report);
            }
            write(null);
        } else if (!status.labels(AlertStateTracker.PENDING).equals(before.labels(AlertStateTracker.PENDING))
                || (now - storedMillis >= STORE_MILLIS && (offset != storedOffset || offset() == Long.MAX_VALUE))) {
            write(null);
        }
    }

    /** A report is on disk before a channel gets it. The queues are in the same log, so what follows them needs no wait. */
    private void write(@Nullable AlertTransitionBatch outbox) {
        List<LogCountAlertCondition.Group> groups =
                condition instanceof LogCountAlertCondition counts ? counts.groups() : storedGroups;
        AlertRuleState state = new AlertRuleState(origin, sinceMillis, offset, groups, status, outbox);
        storedAt = (outbox == null ? table : table.durable()).put("state", origin.id(), state);
        storedMillis = store.nowMillis();
        storedOffset = offset;
    }

    /** Removes the state of a deleted rule. */
    void remove() {
        if (storedAt >= 0) {
            table.remove(storedAt);
        }
    }
}
