package io.synap.alerting.rule;

import io.synap.alerting.notification.AlertMatch;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.window.EndpointKey;
import io.synap.monitoring.window.RequestStatistics;
import io.synap.monitoring.window.RollupQuery;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A threshold on a request metric of the last minutes. Confined to one thread at a time, which may wait. */
final class RequestAlertCondition implements AlertCondition {
    static final List<String> METRICS = List.of("error_rate", "p50", "p95", "p99", "count");

    private static final List<String> LABELS = List.of("service", "method", "endpoint");
    private static final long MINUTE_MILLIS = 60_000;
    private static final long BEHIND_MILLIS_MAX = 10_000;
    /** A middleware sends the records that it has kept during an outage within this time after it. */
    private static final long RESEND_MILLIS = 60_000;
    /** Of the evaluations that are made up for. */
    private static final int STEPS_MAX = 60;

    private static final int STEPS_OF_WINDOW = 5;

    /** @param found the groups that evaluations have found since its end */
    private record Outage(long fromMillis, long toMillis, Set<Map<String, String>> found) {}

    private final LogProjectStore store;
    private final String project;
    private final AlertConditionSpec trigger;
    private final Predicate<EndpointKey> filter;

    /** 0 before the first evaluation. */
    private long evaluatedMillis;
    /** It is read once more, for the records that arrive after it. */
    private @Nullable Outage outage;

    /** @throws SynapException INVALID_ARGUMENT */
    RequestAlertCondition(LogProjectStore store, String project, AlertConditionSpec trigger) {
        this.store = store;
        this.project = project;
        this.trigger = trigger;
        this.filter = EndpointKey.filter(trigger.filterArguments());
        if (!LABELS.containsAll(trigger.groupBy())) {
            throw ExtensionRequest.invalid("requests can be grouped by " + String.join(", ", LABELS));
        }
        if (trigger.windowMs() % MINUTE_MILLIS != 0) {
            throw ExtensionRequest.invalid("window_ms of a rule on requests must be whole minutes");
        }
        if (trigger.threshold() < 0 || (trigger.metric().equals("error_rate") && trigger.threshold() > 1)) {
            throw ExtensionRequest.invalid(
                    "threshold must not be negative, and that of error_rate is a share from 0 to 1");
        }
    }

    @Override
    public Optional<Outcome> evaluate(EvaluationContext moment) {
        if (RollupQuery.lagMillis(store, project) > BEHIND_MILLIS_MAX) {
            return Optional.empty();
        }
        long now = store.nowMillis();
        if (trigger.metric().equals("count") && !trigger.operator().startsWith("gt")) {
            return Optional.of(Outcome.limited(lacking(moment, minute(now)).values(), moment));
        }
        Map<SortedMap<String, String>, AlertMatch> findings = at(reading(), minute(now));
        Outage before = outage;
        if (before != null && now - before.toMillis() >= RESEND_MILLIS) {
            outage = null;
            between(before.fromMillis(), before.toMillis()).values().stream()
                    .filter(finding -> !before.found().contains(finding.labels()))
                    .forEach(finding -> findings.putIfAbsent(finding.labels(), finding));
        }
        long last = evaluatedMillis;
        if (last == 0) {
            last = moment.awakeMillis() > moment.lastMillis() ? moment.lastMillis() : now;
        }
        evaluatedMillis = now;
        if (minute(last) < minute(now) - MINUTE_MILLIS) {
            outage = moment.awakeMillis() > last ? new Outage(last, now, new HashSet<>()) : outage;
            between(last, now).forEach(findings::putIfAbsent);
        }
        Outcome outcome = Outcome.limited(findings.values(), moment);
        Outage open = outage;
        if (open != null) {
            outcome.findings().forEach(finding -> open.found().add(finding.labels()));
        }
        return Optional.of(outcome);
    }

    private static long minute(long millis) {
        return millis / MINUTE_MILLIS * MINUTE_MILLIS;
    }

    /** The matches at the end of this minute. */
    private Map<SortedMap<String, String>, AlertMatch> at(RollupQuery reading, long minute) {
        long from = minute - trigger.windowMs();
        long next = minute + MINUTE_MILLIS;
        Map<SortedMap<String, String>, AlertMatch> findings = new LinkedHashMap<>();
        if (trigger.metric().equals("count")) {
            // A count must not cover more than its window. The present minute can only add to it.
            find(read(reading, from, minute), findings);
            find(read(reading, from + MINUTE_MILLIS, next), findings);
        } else {
            find(read(reading, from, next), findings);
        }
        return findings;
    }

    /** The matches of all evaluations between two times. A long outage has records only at its start and its end. */
    private Map<SortedMap<String, String>, AlertMatch> between(long fromMillis, long toMillis) {
        long step = Math.max(MINUTE_MILLIS, minute(trigger.windowMs() / STEPS_OF_WINDOW));
        long first = minute(fromMillis);
        long count = Math.ceilDiv(minute(toMillis) - first, step);
        RollupQuery reading = reading();
        Map<SortedMap<String, String>, AlertMatch> findings = new LinkedHashMap<>();
        long skipped = Math.max(0, count - STEPS_MAX);
        for (long i = 0; i < count - skipped; i++) {
            long minute = first + (i < STEPS_MAX / 2 ? i : i + skipped) * step;
            String until = ", until " + Instant.ofEpochMilli(minute + MINUTE_MILLIS);
            at(reading, minute)
                    .forEach((labels, found) -> findings.putIfAbsent(
                            labels, new AlertMatch(labels, found.value(), found.summary() + until, "")));
        }
        return findings;
    }

    private Map<SortedMap<String, String>, AlertMatch> lacking(EvaluationContext moment, long minute) {
        long from = minute - trigger.windowMs();
        // Minutes that the retention has removed must not count as a lack of requests.
        Map<SortedMap<String, String>, RequestStatistics> groups =
                read(reading(), reading().widened(from), minute);
        // A group without requests has no series: it is known from the window before, or from its alert.
        read(reading(), from - trigger.windowMs(), from)
                .keySet()
                .forEach(labels -> groups.putIfAbsent(labels, RequestStatistics.NONE));
        moment.firing().stream()
                .filter(labels -> labels.keySet().containsAll(trigger.groupBy()))
                .forEach(labels -> groups.putIfAbsent(new TreeMap<>(labels), RequestStatistics.NONE));
        if (trigger.groupBy().isEmpty()) {
            groups.putIfAbsent(new TreeMap<>(), RequestStatistics.NONE);
        }
        groups.keySet().removeIf(labels -> !moment.trustsLack(labels, from));
        Map<SortedMap<String, String>, AlertMatch> findings = new LinkedHashMap<>();
        find(groups, findings);
        return findings;
    }

    private RollupQuery reading() {
        return new RollupQuery(store, List.of(project), filter);
    }

    private Map<SortedMap<String, String>, RequestStatistics> read(
            RollupQuery reading, long fromMillis, long toMillis) {
        return reading.statistics(fromMillis, toMillis, this::labels, new TreeMap<>(Map.of("overflow", "true")));
    }

    private SortedMap<String, String> labels(EndpointKey endpoint) {
        SortedMap<String, String> labels = new TreeMap<>();
        trigger.groupBy().forEach(name -> labels.put(name, endpoint.label(name)));
        return AlertMatch.bounded(labels);
    }

    private void find(
            Map<SortedMap<String, String>, RequestStatistics> groups,
            Map<SortedMap<String, String>, AlertMatch> findings) {
        groups.forEach((labels, figures) -> {
            double value = switch (trigger.metric()) {
                case "error_rate" -> figures.errorRate();
                case "p50" -> figures.p50();
                case "p95" -> figures.p95();
                case "p99" -> figures.p99();
                default -> figures.count();
            };
            if (figures.count() >= trigger.minCount() && trigger.holds(value)) {
                findings.put(labels, new AlertMatch(labels, value, summary(value, figures.count()), ""));
            }
        });
    }

    private String summary(double value, long count) {
        String requests =
                count + (count == 1 ? " request in " : " requests in ") + AlertCondition.time(trigger.windowMs());
        String unit = trigger.metric().startsWith("p") ? " ms" : "";
        String limit = " (" + trigger.operator() + " " + AlertCondition.number(trigger.threshold()) + unit + ")";
        return trigger.metric().equals("count")
                ? requests + limit
                : trigger.metric() + " is " + AlertCondition.number(RequestStatistics.rounded(value)) + unit + " for "
                        + requests + limit;
    }
}
