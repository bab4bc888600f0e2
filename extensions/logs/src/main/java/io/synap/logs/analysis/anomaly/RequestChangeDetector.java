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
 * Finds rises in the share of failed or slow requests of a service or one of its routes, and in other durations. Confined to one
 * thread.
 */
final class RequestChangeDetector {
    /** A route with this share of the failures is named as their only one. */
    private static final double ROUTE_SHARE = 0.85;

    private static final double AFFECTED_SHARE_MIN = 0.2;
    /** A busy machine causes shorter delays. They count only if they last. */
    private static final double NOTICEABLE_MILLIS = 200;

    private static final long LASTING_MILLIS = 300_000;
    private static final double CLEAR_FACTOR = 10;

    private record StatusRise(SignalSeries series, Rise rise) {}

    private final ChangeBaseline baseline;
    private final ServiceSignals.Service service;

    RequestChangeDetector(ChangeBaseline baseline, ServiceSignals.Service service) {
        this.baseline = baseline;
        this.service = service;
    }

    List<SignalChange> changes() {
        return Stream.of(statuses(5), statuses(4), latencies())
                .flatMap(List::stream)
                .toList();
    }

    /** Each status is tested alone, so that a steady one hides no other. The overlapping rises of a class are one change. */
    private List<SignalChange> statuses(int statusClass) {
        List<SignalSeries> ofClass = service.all(Signal.STATUS).stream()
                .filter(each -> each.key.code() / 100 == statusClass)
                .toList();
        List<StatusRise> rises = new ArrayList<>();
        for (SignalSeries series : ofClass) {
            SignalTimeline requests = service.timeline(Signal.REQUESTS, series.key.route());
            if (requests.count() > 0) {
                baseline.rises(series.timeline(), requests.first(), List.of(requests), true).stream()
                        .filter(each ->
                                statusClass == 5 || (baseline.persists(each) && displacesSuccesses(each, requests)))
                        .forEach(each -> rises.add(new StatusRise(series, each)));
            }
        }
        rises.sort(Comparator.comparingLong(each -> each.rise.from()));
        List<SignalChange> found = new ArrayList<>();
        for (int first = 0, next = 0; first < rises.size(); first = next) {
            long to = rises.get(first).rise.to();
            for (; next < rises.size() && rises.get(next).rise.from() <= to + RateRiseScan.SUSTAINED_MILLIS; next++) {
                to = Math.max(to, rises.get(next).rise.to());
            }
            found.add(status(rises.subList(first, next), ofClass, to));
        }
        return found;
    }

    /** A scanner adds requests that fail. A fault makes the usual ones fail. */
    private static boolean displacesSuccesses(Rise rise, SignalTimeline requests) {
        long since = Math.max(requests.first(), rise.from() - 3 * rise.millis());
        double usual = requests.between(since, rise.from())
                * (double) rise.millis()
                / (double) Math.max(1, rise.from() - since);
        double failed = (double) rise.events().count();
        double lost = usual - (requests.between(rise.from(), rise.to()) - failed);
        return failed >= AFFECTED_SHARE_MIN * usual && lost >= Math.min(usual, failed) / 2;
    }

    private SignalChange status(List<StatusRise> rises, List<SignalSeries> ofClass, long to) {
        StatusRise first = rises.getFirst();
        long from = first.rise.from();
        SortedSet<Integer> codes =
                rises.stream().map(each -> each.series.key.code()).collect(Collectors.toCollection(TreeSet::new));
        Map<String, Double> failures = new TreeMap<>();
        Map<String, Double> earlier = new HashMap<>();
        boolean isServerError = codes.first() >= 500;
        SignalChange change = new SignalChange(
                service,
                first.series,
                Kind.STATUS,
                isServerError || codes.first() == 499 ? CausalRole.FAILED_REQUESTS : CausalRole.LATENCY,
                first.rise.events(),
                baseline);
        for (SignalSeries each : ofClass) {
            if (codes.contains(each.key.code())) {
                failures.merge(each.key.route(), each.timeline().between(from, to), Double::sum);
                earlier.merge(each.key.route(), each.timeline().before(from), Double::sum);
                change.patternIds.addAll(each.patternIds);
            }
        }
        List<String> routes = rises.stream()
                .map(each -> each.series.key.route())
                .filter(each -> !each.isEmpty())
                .distinct()
                .sorted(Comparator.comparingDouble(each -> -failures.getOrDefault(each, 0.0)))
                .toList();
        boolean isOfRoute = routes.size() == 1
                && (rises.stream().noneMatch(each -> each.series.key.route().isEmpty())
                        || failures.getOrDefault(routes.getFirst(), 0.0)
                                >= ROUTE_SHARE * failures.getOrDefault("", 0.0));
        change.route = isOfRoute ? routes.getFirst() : "";
        SignalTimeline requests = service.timeline(Signal.REQUESTS, change.route);
        double failed = failures.getOrDefault(change.route, 0.0);
        double share = Math.min(1, failed / Math.max(1, requests.between(from, to)));
        double usual = earlier.getOrDefault(change.route, 0.0) / Math.max(1, requests.before(from));
        change.toMillis = to;
        change.records = Math.round(failed);
        change.level = isServerError ? LogEntryLevel.ERROR : LogEntryLevel.WARN;
        change.isOngoing = rises.stream().anyMatch(each -> baseline.isOngoing(each.rise.events()));
        double evidence =
                rises.stream().mapToDouble(each -> each.rise.evidence()).max().orElseThrow();
        change.measure = new Measure(
                Math.sqrt(evidence / baseline.evidenceMin()),
                share,
                usual,
                Math.min(share, RateRiseScan.FACTOR_MIN * usual));
        change.explanation = service.name + " answered " + change.records + " requests"
                + (isOfRoute ? " for " + change.route : "") + " with status "
                + codes.stream().map(String::valueOf).collect(Collectors.joining(" or ")) + " in " + change.length()
                + ": " + percent(share) + ", against " + percent(usual) + " before."
                + (isOfRoute ? "" : routeList(routes));
        return change;
    }

    private static String routeList(List<String> routes) {
        return routes.isEmpty()
                ? ""
                : " Most affected: " + routes.stream().limit(3).collect(Collectors.joining(", ")) + ".";
    }

    private static String percent(double share) {
        return AnomalyTextFormat.number(share < 0.1 ? 100 * share : Math.rint(100 * share)) + " %";
    }

    /** The slowdowns of one pattern, or of the requests, are one change while they overlap. */
    private List<SignalChange> latencies() {
        Map<List<String>, List<SignalSeries>> histograms = service.all(Signal.DURATION).stream()
                .sorted(Comparator.comparingInt(each -> each.key.code()))
                .collect(Collectors.groupingBy(
                        each -> List.of(each.key.route(), each.key.patternId(), each.key.detail())));
        List<SignalChange> left = histograms.values().stream()
                .flatMap(bands -> slowdowns(bands).stream())
                .sorted(Comparator.comparing((SignalChange each) -> !each.startsIncident)
                        .thenComparingDouble(each -> -each.measure.score()))
                .collect(Collectors.toCollection(ArrayList::new));
        List<SignalChange> found = new ArrayList<>();
        while (!left.isEmpty()) {
            SignalChange best = left.getFirst();
            List<SignalChange> same = left.stream()
                    .filter(each ->
                            each.overlaps(best) && each.series.key.patternId().equals(best.series.key.patternId()))
                    .toList();
            List<String> routes = same.stream()
                    .map(each -> each.route)
                    .filter(each -> !each.isEmpty())
                    .distinct()
                    .toList();
            SignalChange shown = same.stream()
                    .filter(each -> each.route.isEmpty() == (routes.size() != 1))
                    .findFirst()
                    .orElse(best);
            shown.startsIncident = best.startsIncident;
            shown.explanation += routes.size() > 1 ? routeList(routes) : "";
            found.add(shown);
            left.removeAll(same);
        }
        return found;
    }

    /** Tests the share of values above each power of two. Unlike a mean, that also shows one slow replica of several. */
    private List<SignalChange> slowdowns(List<SignalSeries> bands) {
        SignalTimeline all = SignalSeries.union(bands);
        List<SignalChange> found = new ArrayList<>();
        for (int i = 1; i < bands.size(); i++) {
            List<SignalSeries> slow = bands.subList(i, bands.size());
            SignalSeries.Key key = slow.getFirst().key;
            for (Rise rise : baseline.rises(SignalSeries.union(slow), all.first(), List.of(all), true)) {
                double usual = median(bands, Long.MIN_VALUE, rise.from());
                double typical = median(slow, rise.from(), rise.to());
                double share =
                        Math.min(1, (double) rise.events().count() / Math.max(1, all.between(rise.from(), rise.to())));
                if (share < AFFECTED_SHARE_MIN || typical < RateRiseScan.FACTOR_MIN * usual) {
                    continue;
                }
                boolean hasUnit = !key.detail().startsWith(ServiceSignals.UNITLESS);
                SignalChange change = new SignalChange(
                        service, slow.getFirst(), Kind.LATENCY, CausalRole.LATENCY, rise.events(), baseline);
                boolean isClear = typical >= CLEAR_FACTOR * usual
                        && share >= 0.8
                        && (!hasUnit || typical >= NOTICEABLE_MILLIS / 3);
                boolean isNoticeable =
                        isClear || (hasUnit && typical - usual >= NOTICEABLE_MILLIS) || rise.millis() >= LASTING_MILLIS;
                change.startsIncident = baseline.persists(rise);
                change.route = key.route();
                change.level = LogEntryLevel.WARN;
                change.measure = new Measure(
                        Math.sqrt(rise.evidence() / baseline.evidenceMin()),
                        typical,
                        usual,
                        Math.scalb(1.0, key.code()));
                change.explanation = service.name + " was slow for " + change.length() + ": " + change.records
                        + (key.patternId().isEmpty() ? " requests" : " operations")
                        + (key.route().isEmpty() ? "" : " for " + key.route()) + " (" + percent(share)
                        + ") took at least " + amount(change.measure.threshold(), hasUnit)
                        + ", typically " + amount(typical, hasUnit) + ", against " + amount(usual, hasUnit)
                        + " before.";
                if (isNoticeable) {
                    found.add(change);
                }
            }
        }
        return found;
    }

    private static String amount(double value, boolean hasUnit) {
        return hasUnit ? AnomalyTextFormat.duration(value) : AnomalyTextFormat.number(value);
    }

    /** The mean of the band that has the median of this range. */
    private static double median(List<SignalSeries> bands, long fromMillis, long toMillis) {
        List<SignalTimeline> parts = bands.stream()
                .map(each -> each.timeline().slice(fromMillis, toMillis))
                .toList();
        long left = parts.stream().mapToLong(SignalTimeline::count).sum() / 2;
        for (SignalTimeline part : parts) {
            left -= part.count();
            if (left < 0) {
                return part.cells.stream().mapToDouble(each -> each.sum).sum() / (double) part.count();
            }
        }
        return 0;
    }
}
