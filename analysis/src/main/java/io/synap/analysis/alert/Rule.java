package io.synap.analysis.alert;

import io.synap.analysis.command.Request;
import io.synap.analysis.notification.Given;
import io.synap.analysis.notification.Origin;
import io.synap.analysis.store.Catalogue;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;

/**
 * A condition and how it notifies, as stored. Immutable.
 *
 * @param sinceMs when its trigger was last changed, or it was enabled; what it had counted before is void
 * @param firstOffset the end of the records at that time
 */
record Rule(
        Origin origin,
        Trigger trigger,
        long intervalMs,
        boolean enabled,
        long createdMs,
        long updatedMs,
        long sinceMs,
        long firstOffset) {
    static final Catalogue.Kind<Rule> KIND = new Catalogue.Kind<>("rule", Rule.class);

    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
    private static final int CHANNELS_MAX = 10;

    String id() {
        return origin.id();
    }

    /** With the defaults of the type that a request names. */
    static Rule blank(Request request, String id, long now) {
        Trigger trigger = Trigger.blank(request);
        Origin origin = new Origin(request.project(), id, id, "warning", new TreeMap<>(), List.of(), 0, 300_000);
        boolean isCheap = trigger.type() != RuleType.ANOMALY && trigger.type() != RuleType.QUERY;
        return new Rule(origin, trigger, isCheap ? 10_000 : 60_000, false, now, now, 0, 0);
    }

    /** With the settings that a request has. */
    Rule with(Request request, long now, long endOffset) {
        Origin changed = new Origin(
                origin.project(),
                id(),
                Given.line(request, "name", origin.name()),
                Given.choice(request, "severity", origin.severity(), List.of("info", "warning", "critical")),
                Given.labels(request, "labels", origin.labels()),
                Given.texts(request, "channels", origin.channels(), CHANNELS_MAX),
                request.integer("for_ms", origin.forMs(), 0, DAY_MILLIS),
                request.integer("cooldown_ms", origin.cooldownMs(), 0, 7 * DAY_MILLIS));
        Trigger next = trigger.with(request);
        boolean isNew = sinceMs == 0;
        boolean goesOn = enabled && next.equals(trigger);
        return new Rule(
                changed,
                next,
                request.integer("interval_ms", intervalMs, 1000, 3_600_000),
                request.has("enabled") ? request.flag("enabled") : enabled || isNew,
                createdMs,
                now,
                goesOn ? sinceMs : Math.max(now, sinceMs + 1),
                goesOn ? firstOffset : endOffset);
    }
}
