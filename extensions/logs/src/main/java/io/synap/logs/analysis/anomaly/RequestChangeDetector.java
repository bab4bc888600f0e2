package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.LogCountSeries.Measure;
import io.synap.logs.analysis.anomaly.RateRiseScan.Rise;
import io.synap.logs.analysis.anomaly.SignalSeries.Signal;
import io.synap.logs.parse.LogEntryLevel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds rises in the share of failed or slow requests of a service or one of its routes, and in other logged durations.
 * A rise is an interval with a significantly higher rate than before; its evidence is a log-likelihood ratio. In a
 * series key, the empty route stands for the whole service, and {@code code} is the HTTP status or a duration's binary
 * exponent. Confined to one thread.
 */
final class RequestChangeDetector {
    private static final double SEVERE_SLOWDOWN_SHARE_MIN = 0.8;

    /** A change is attributed to a single route if that route has this fraction of the failures. */
    private static final double SINGLE_ROUTE_SHARE_MIN = 0.85;

    /** The minimum fraction of requests that a slowdown or a rise of 4xx responses must affect. */
    private static final double AFFECTED_SHARE_MIN = 0.2;

    /** Smaller slowdowns can come from a busy machine, so they need further evidence, such as a long duration. */
    static final double NOTICEABLE_MILLIS = 200;

    private static final long LASTING_MILLIS = 300_000;

    /** A slowdown by this factor that affects most requests is reported even below {@link #NOTICEABLE_MILLIS}. */
    private static final double SEVERE_SLOWDOWN_FACTOR = 10;

    private record StatusRise(SignalSeries series, Rise rise) {}

    private final ChangeBaseline baseline;
    private final ServiceSignals.Service service;

    RequestChangeDetector(ChangeBaseline baseline, ServiceSignals.Service service) {
        this.baseline = baseline;
        this.service = service;
    }

    List<SignalChange> detectChanges() {
        // The arguments are the HTTP status classes 5xx and 4xx.
        return Stream.of(detectStatusClassChanges(5), detectStatusClassChanges(4), detectLatencyChanges())
                .flatMap(List::stream)
                .toList();
    }

    /**
     * Tests each status code separately, so that a steady code cannot mask another. Merges overlapping rises within a
     * status class.
     */
    private List<SignalChange> detectStatusClassChanges(int statusClass) {
        List<SignalSeries> statusSeries = service.seriesOf(Signal.STATUS).stream()
                .filter(candidate -> candidate.key.code() / 100 == statusClass)
                .toList();
        List<StatusRise> rises = new ArrayList<>();
        for (SignalSeries series : statusSeries) {
            SignalTimeline requests = service.timeline(Signal.REQUESTS, series.key.route());
            if (requests.count() > 0) {
                baseline
                        .findSignificantRises(
                                series.timeline(),
                                requests.first(),
                                List.of(requests),
                                /* isShare= */ true,
                                rise -> statusClass == 5 && displacesSuccesses(rise, requests))
                        .stream()
                        .filter(candidate -> statusClass == 5
                                || (baseline.isLongLasting(candidate) && displacesSuccesses(candidate, requests)))
                        .forEach(candidate -> rises.add(new StatusRise(series, candidate)));
            }
        }
        rises.sort(Comparator.comparingLong(candidate -> candidate.rise.from()));
        List<SignalChange> changes = new ArrayList<>();
        for (int first = 0, next = 0; first < rises.size(); first = next) {
            long to = rises.get(first).rise.to();
            for (; next < rises.size() && rises.get(next).rise.from() <= to + RateRiseScan.SUSTAINED_MILLIS; next++) {
                to = Math.max(to, rises.get(next).rise.to());
            }
            changes.add(mergeIntoStatusChange(rises.subList(first, next), statusSeries, to));
        }
        return changes;
    }

    /**
     * Whether failures replaced successful requests. This distinguishes a fault from a scanner, which only adds failing
     * requests.
     */
    private static boolean displacesSuccesses(Rise rise, SignalTimeline requests) {
        long since = Math.max(requests.first(), rise.from() - 3 * rise.millis());
        double expectedRequests = requests.countBetween(since, rise.from())
                * (double) rise.millis()
                / (double) Math.max(1, rise.from() - since);
        double failed = (double) rise.events().count();
        double lostSuccesses = expectedRequests - (requests.countBetween(rise.from(), rise.to()) - failed);
        return failed >= AFFECTED_SHARE_MIN * expectedRequests
                && lostSuccesses >= Math.min(expectedRequests, failed) / 2;
    }

    /**
     * Merges overlapping rises into one change that ends at {@code to}, attributed to a single route or to the whole
     * service.
     */
    private SignalChange mergeIntoStatusChange(List<StatusRise> rises, List<SignalSeries> statusSeries, long to) {
        StatusRise first = rises.getFirst();
        long from = first.rise.from();
        SortedSet<Integer> codes = rises.stream()
                .map(candidate -> candidate.series.key.code())
                .collect(Collectors.toCollection(TreeSet::new));
        Map<String, Double> failures = new TreeMap<>();
        Map<String, Double> earlierFailures = new HashMap<>();
        boolean isServerError = codes.first() >= 500;
        // The nginx status 499 (client disconnected) ranks like a 5xx. Other 4xx statuses use the ranking weight of
        // LATENCY.
        SignalChange change = new SignalChange(
                service,
                first.series,
                Kind.STATUS,
                isServerError || codes.first() == 499 ? CausalRole.FAILED_REQUESTS : CausalRole.LATENCY,
                first.rise.events(),
                baseline);
        for (SignalSeries series : statusSeries) {
            if (codes.contains(series.key.code())) {
                failures.merge(series.key.route(), series.timeline().countBetween(from, to), Double::sum);
                earlierFailures.merge(series.key.route(), series.timeline().countBefore(from), Double::sum);
                change.patternIds.addAll(series.patternIds);
            }
        }
        List<String> routes = routesByFailures(rises, failures);
        boolean isSingleRoute = routes.size() == 1
                && (rises.stream()
                                .noneMatch(candidate ->
                                        candidate.series.key.route().isEmpty())
                        || failures.getOrDefault(routes.getFirst(), 0.0)
                                >= SINGLE_ROUTE_SHARE_MIN * failures.getOrDefault("", 0.0));
        // The empty route stands for all requests of the service.
        change.route = isSingleRoute ? routes.getFirst() : "";
        SignalTimeline requests = service.timeline(Signal.REQUESTS, change.route);
        double failed = failures.getOrDefault(change.route, 0.0);
        double share = Math.min(1, failed / Math.max(1, requests.countBetween(from, to)));
        double baselineShare =
                earlierFailures.getOrDefault(change.route, 0.0) / Math.max(1, requests.countBefore(from));
        change.toMillis = to;
        change.records = Math.round(failed);
        change.level = isServerError ? LogEntryLevel.ERROR : LogEntryLevel.WARN;
        change.isOngoing = rises.stream().anyMatch(candidate -> baseline.isOngoing(candidate.rise.events()));
        double evidence = rises.stream()
                .mapToDouble(candidate -> candidate.rise.evidence())
                .max()
                .orElseThrow();
        change.measure = new Measure(
                Math.sqrt(evidence / baseline.significanceThreshold()),
                share,
                baselineShare,
                Math.min(share, RateRiseScan.RISE_FACTOR_MIN * baselineShare));
        change.explanation = service.name + " answered " + change.records + " requests"
                + (isSingleRoute ? " for " + change.route : "") + " with status "
                + codes.stream().map(String::valueOf).collect(Collectors.joining(" or ")) + " in "
                + change.formatDuration()
                + ": " + formatPercent(share) + ", against " + formatPercent(baselineShare) + " before."
                + (isSingleRoute ? "" : formatMostAffectedRoutes(routes));
        return change;
    }

    private static List<String> routesByFailures(List<StatusRise> rises, Map<String, Double> failures) {
        return rises.stream()
                .map(candidate -> candidate.series.key.route())
                .filter(candidate -> !candidate.isEmpty())
                .distinct()
                .sorted(Comparator.comparingDouble(candidate -> -failures.getOrDefault(candidate, 0.0)))
                .toList();
    }

    private static String formatMostAffectedRoutes(List<String> routes) {
        return routes.isEmpty()
                ? ""
                : " Most affected: " + routes.stream().limit(3).collect(Collectors.joining(", ")) + ".";
    }

    static String formatPercent(double share) {
        return AnomalyTextFormat.number(share < 0.1 ? 100 * share : Math.rint(100 * share)) + " %";
    }

    /** Detects slowdowns, and merges overlapping ones that belong to the same pattern or to the service's requests. */
    private List<SignalChange> detectLatencyChanges() {
        Map<List<String>, List<SignalSeries>> histograms = service.seriesOf(Signal.DURATION).stream()
                .sorted(Comparator.comparingInt(candidate -> candidate.key.code()))
                .collect(Collectors.groupingBy(candidate ->
                        List.of(candidate.key.route(), candidate.key.patternId(), candidate.key.detail())));
        List<SignalChange> remaining = histograms.values().stream()
                .flatMap(bands -> detectSlowdowns(bands).stream())
                .sorted(Comparator.comparing((SignalChange candidate) -> !candidate.startsIncident)
                        .thenComparingDouble(candidate -> -candidate.measure.score()))
                .collect(Collectors.toCollection(ArrayList::new));
        List<SignalChange> changes = new ArrayList<>();
        while (!remaining.isEmpty()) {
            SignalChange best = remaining.getFirst();
            List<SignalChange> overlapping = remaining.stream()
                    .filter(candidate -> candidate.overlaps(best)
                            && candidate.series.key.patternId().equals(best.series.key.patternId()))
                    .toList();
            List<String> routes = overlapping.stream()
                    .map(candidate -> candidate.route)
                    .filter(candidate -> !candidate.isEmpty())
                    .distinct()
                    .toList();
            // Report the route's change if exactly one route is slow, otherwise the service-wide change.
            SignalChange representative = overlapping.stream()
                    .filter(candidate -> candidate.route.isEmpty() == (routes.size() != 1))
                    .findFirst()
                    .orElse(best);
            representative.startsIncident = best.startsIncident;
            representative.explanation += routes.size() > 1 ? formatMostAffectedRoutes(routes) : "";
            changes.add(representative);
            remaining.removeAll(overlapping);
        }
        return changes;
    }

    /**
     * Tests for a rising share of durations above each power of two. Unlike a mean, this also detects one slow replica
     * among several.
     *
     * @param bands the duration histogram, as one series per power of two in ascending order
     */
    private List<SignalChange> detectSlowdowns(List<SignalSeries> bands) {
        SignalTimeline all = SignalSeries.union(bands);
        List<SignalChange> changes = new ArrayList<>();
        for (int i = 1; i < bands.size(); i++) {
            List<SignalSeries> slow = bands.subList(i, bands.size());
            SignalSeries.Key key = slow.getFirst().key;
            for (Rise rise : baseline.findSignificantRises(
                    SignalSeries.union(slow), all.first(), List.of(all), /* isShare= */ true, _ -> false)) {
                double baselineMedian = approximateMedian(bands, Long.MIN_VALUE, rise.from());
                double slowMedian = approximateMedian(slow, rise.from(), rise.to());
                double share = Math.min(
                        1, (double) rise.events().count() / Math.max(1, all.countBetween(rise.from(), rise.to())));
                if (share < AFFECTED_SHARE_MIN || slowMedian < RateRiseScan.RISE_FACTOR_MIN * baselineMedian) {
                    continue;
                }
                boolean hasUnit = !key.detail().startsWith(ServiceSignals.UNITLESS_PREFIX);
                SignalChange change = new SignalChange(
                        service, slow.getFirst(), Kind.LATENCY, CausalRole.LATENCY, rise.events(), baseline);
                boolean isSevere = slowMedian >= SEVERE_SLOWDOWN_FACTOR * baselineMedian
                        && share >= SEVERE_SLOWDOWN_SHARE_MIN
                        && (!hasUnit || slowMedian >= NOTICEABLE_MILLIS / 3);
                boolean isNoticeable = isSevere
                        || (hasUnit && slowMedian - baselineMedian >= NOTICEABLE_MILLIS)
                        || rise.millis() >= LASTING_MILLIS;
                change.startsIncident = baseline.isLongLasting(rise);
                change.route = key.route();
                change.level = LogEntryLevel.WARN;
                change.measure = new Measure(
                        Math.sqrt(rise.evidence() / baseline.significanceThreshold()),
                        slowMedian,
                        baselineMedian,
                        Math.scalb(1.0, key.code()));
                change.explanation = service.name + " was slow for " + change.formatDuration() + ": " + change.records
                        + (key.patternId().isEmpty() ? " requests" : " operations")
                        + (key.route().isEmpty() ? "" : " for " + key.route()) + " (" + formatPercent(share)
                        + ") took at least " + formatAmount(change.measure.threshold(), hasUnit)
                        + ", typically " + formatAmount(slowMedian, hasUnit) + ", against "
                        + formatAmount(baselineMedian, hasUnit)
                        + " before.";
                if (isNoticeable) {
                    changes.add(change);
                }
            }
        }
        return changes;
    }

    private static String formatAmount(double value, boolean hasUnit) {
        return hasUnit ? AnomalyTextFormat.duration(value) : AnomalyTextFormat.number(value);
    }

    /** Approximates the median in a time range by the mean of the histogram band that contains it. */
    static double approximateMedian(List<SignalSeries> bands, long fromMillis, long toMillis) {
        List<SignalTimeline> parts = bands.stream()
                .sorted(Comparator.comparingInt(band -> band.key.code()))
                .map(candidate -> candidate.timeline().slice(fromMillis, toMillis))
                .toList();
        long remaining = parts.stream().mapToLong(SignalTimeline::count).sum() / 2;
        for (SignalTimeline part : parts) {
            remaining -= part.count();
            if (remaining < 0) {
                return part.buckets.stream().mapToDouble(bucket -> bucket.sum).sum() / (double) part.count();
            }
        }
        return 0;
    }
}
