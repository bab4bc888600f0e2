package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.LogCountSeries.Measure;
import io.synap.logs.analysis.anomaly.TraceSample.Step;
import io.synap.logs.parse.LogEntryLevel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds a slow service in logs that have trace ids but no durations. A hop is the time between consecutive records of a
 * trace in two services, and an edge is all hops from one service to another. A starved or badly connected service slows
 * down the edges on both of its sides, but each neighbour shares only some of them. The reference is the healthy run, or
 * else the first quarter of the hops. Confined to one thread.
 */
final class SlowHopDetector {
    /** Smaller delays can come from scheduling and clock drift. */
    private static final long DELAY_MILLIS_MIN = 40;

    private static final int SLOW_HOPS_MIN = 3;
    private static final double SLOW_SHARE_MIN = 0.25;
    private static final int SLOW_EDGES_MIN = 2;

    private record Edge(String from, String to) {
        boolean touches(String service) {
            return from.equals(service) || to.equals(service);
        }
    }

    /** @param isCall whether the trace enters the service for the first time */
    private record Hop(Edge edge, Step arrival, long millis, boolean isCall) {}

    private record SlowHop(Hop hop, long usualMillis) {}

    private final ChangeBaseline baseline;
    private final Set<Edge> comparedEdges = new HashSet<>();
    private final Set<Edge> slowEdges = new HashSet<>();
    private final List<SlowHop> slowHops = new ArrayList<>();

    SlowHopDetector(ChangeBaseline baseline) {
        this.baseline = baseline;
    }

    /** Returns the slowdown of the service that explains the slow edges best. Call only once. */
    Optional<SignalChange> detectChange() {
        List<Hop> hops = hopsOf(baseline.traces);
        int split = baseline.healthyRun.isEmpty() ? hops.size() / 4 : 0;
        Map<Edge, List<Hop>> reference =
                byEdge(baseline.healthyRun.isEmpty() ? hops.subList(0, split) : hopsOf(baseline.healthyRun.traces()));
        byEdge(hops.subList(split, hops.size()))
                .forEach((edge, examined) -> compare(edge, examined, reference.getOrDefault(edge, List.of())));
        return baseline.services.stream()
                .filter(service -> countTouching(slowEdges, service) >= SLOW_EDGES_MIN
                        && !slowArrivals(service).isEmpty())
                .max(Comparator.comparingDouble(this::suspicion)
                        .thenComparing(service -> slowArrivals(service).stream().anyMatch(slow -> slow.hop.isCall)))
                .map(this::newChange);
    }

    private static List<Hop> hopsOf(TraceSample sample) {
        List<Hop> hops = new ArrayList<>();
        for (List<Step> trace : sample.traces()) {
            Set<String> visited = new HashSet<>();
            for (int i = 1; i < trace.size(); i++) {
                Step from = trace.get(i - 1);
                Step to = trace.get(i);
                visited.add(from.service().name);
                if (from.service() != to.service()) {
                    Edge edge = new Edge(from.service().name, to.service().name);
                    // Rounded timestamps must not look like a delay.
                    long rounding = Math.max(
                                    from.service().resolution.millis(),
                                    to.service().resolution.millis())
                            - 1;
                    hops.add(new Hop(
                            edge, to, Math.max(0, to.millis() - from.millis() - rounding), !visited.contains(edge.to)));
                }
            }
        }
        hops.sort(Comparator.comparingLong(hop -> hop.arrival.millis()));
        return hops;
    }

    private static Map<Edge, List<Hop>> byEdge(List<Hop> hops) {
        return hops.stream().collect(Collectors.groupingBy(Hop::edge));
    }

    private void compare(Edge edge, List<Hop> examined, List<Hop> reference) {
        if (reference.size() < 2 || examined.size() < SLOW_HOPS_MIN) {
            return;
        }
        long[] usual = reference.stream().mapToLong(Hop::millis).sorted().toArray();
        double threshold = thresholdMillis((double) usual[usual.length * 3 / 4]);
        double usualShare = (double) reference.stream()
                        .filter(hop -> (double) hop.millis > threshold)
                        .count()
                / usual.length;
        List<Hop> slow =
                examined.stream().filter(hop -> (double) hop.millis > threshold).toList();
        double shareMin = Math.max(SLOW_SHARE_MIN, RateRiseScan.RISE_FACTOR_MIN * usualShare);
        comparedEdges.add(edge);
        if (slow.size() >= Math.max(SLOW_HOPS_MIN, shareMin * examined.size())) {
            slowEdges.add(edge);
            slow.forEach(hop -> slowHops.add(new SlowHop(hop, usual[usual.length / 2])));
        }
    }

    private static double thresholdMillis(double usualMillis) {
        return RateRiseScan.RISE_FACTOR_MIN * usualMillis + DELAY_MILLIS_MIN;
    }

    private static double countTouching(Set<Edge> edges, ServiceSignals.Service service) {
        return (double)
                edges.stream().filter(edge -> edge.touches(service.name)).count();
    }

    /** Grows with the slow edges that lead to the service, and with the slow share of all its edges. */
    private double suspicion(ServiceSignals.Service service) {
        double inbound = (double)
                slowEdges.stream().filter(edge -> edge.to.equals(service.name)).count();
        return inbound * inbound * countTouching(slowEdges, service) / countTouching(comparedEdges, service);
    }

    private List<SlowHop> slowArrivals(ServiceSignals.Service service) {
        return slowHops.stream()
                .filter(slow -> slow.hop.arrival.service() == service)
                .sorted(Comparator.comparingLong(slow -> slow.hop.arrival.millis()))
                .toList();
    }

    private SignalChange newChange(ServiceSignals.Service service) {
        List<SlowHop> slow = slowArrivals(service);
        SignalChange change = new SignalChange(
                service,
                slow.getFirst().hop.arrival.series(),
                Kind.LATENCY,
                CausalRole.SLOW_HOPS,
                new SignalTimeline(slow.stream().map(each -> each.hop.arrival.toBucket())),
                baseline);
        double observed = RobustStatistics.median(
                slow.stream().mapToDouble(each -> (double) each.hop.millis).toArray());
        double expected = RobustStatistics.median(
                slow.stream().mapToDouble(each -> (double) each.usualMillis).toArray());
        change.level = LogEntryLevel.WARN;
        change.example.text = change.series.template;
        change.measure = new Measure(
                Math.sqrt(observed / thresholdMillis(expected)), observed, expected, thresholdMillis(expected));
        change.explanation = service.name + " was slow for " + change.formatDuration() + ": " + change.records
                + " traced calls and replies typically took " + AnomalyTextFormat.duration(observed)
                + " to reach it, against "
                + AnomalyTextFormat.duration(expected) + " normally.";
        return change;
    }
}
