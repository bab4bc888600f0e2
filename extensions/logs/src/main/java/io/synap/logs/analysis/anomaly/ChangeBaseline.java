package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.RateRiseScan.Rise;
import io.synap.logs.analysis.anomaly.SignalSeries.Cell;
import io.synap.logs.analysis.anomaly.SignalSeries.Signal;
import io.synap.logs.analysis.classify.PatternClassifier;
import io.synap.logs.mining.pattern.PatternLookup;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The baseline of all change detectors in one evaluation: the observed time, the traffic, and the restarts. Confined to one thread. */
final class ChangeBaseline {
    /** A service that is back after this time had no outage. */
    static final long RESTART_MILLIS_MAX = 30_000;

    static final long SETTLING_MILLIS = 5000;
    /** More starts of a service within five minutes of one are a crash loop. */
    private static final int RESTARTS_MAX = 3;

    private static final long LOOP_MILLIS = 300_000;
    /** So many records at each end can have a wrong time. */
    private static final int STRAY_RECORDS = 5;
    /** So many failures count however briefly they came. */
    private static final int MASSIVE_RECORDS = 500;

    private static final double BURSTS_MIN = 3.5;
    private static final int SHORT_LOG_STEPS = 300;

    final Collection<ServiceSignals.Service> services;
    final AnomalyDetector.Options options;
    final PatternLookup known;
    final SignalTimeline all;
    final SignalTimeline routine;
    final long startMillis;
    final long endMillis;

    private final PatternClassifier classifier;
    private final Map<SignalSeries, CausalRole> roles = new HashMap<>();
    /** The end of each restart by its start. They do not overlap. */
    private final TreeMap<Long, Long> restarts = new TreeMap<>();

    /** @param signals with at least one record */
    ChangeBaseline(
            ServiceSignals signals,
            PatternLookup known,
            PatternClassifier classifier,
            AnomalyDetector.Options options) {
        this.known = known;
        this.classifier = classifier;
        this.options = options;
        services = signals.services.values();
        all = union(Signal.ALL);
        routine = union(Signal.ROUTINE);
        startMillis = all.cellOf(STRAY_RECORDS).first();
        endMillis = all.cellOf(all.count() - STRAY_RECORDS).last() + 1;
        if (options.sensitivity() != AnomalySensitivity.HIGH) {
            TreeMap<Long, Long> found = new TreeMap<>();
            services.forEach(each -> findRestarts(each, found));
            found.forEach(
                    (from, to) -> restarts.merge(isRestart(from, from) ? restarts.lastKey() : from, to, Math::max));
            // Otherwise the starts of many programs, as in a rollout, would hide an outage of any length.
            restarts.entrySet().removeIf(each -> each.getValue() - each.getKey() > 3 * RESTART_MILLIS_MAX);
        }
    }

    private SignalTimeline union(Signal signal) {
        return SignalSeries.union(
                services.stream().flatMap(each -> each.all(signal).stream()).toList());
    }

    CausalRole role(SignalSeries message) {
        return roles.computeIfAbsent(message, each -> CausalRole.of(each, classifier));
    }

    SignalTimeline messages(ServiceSignals.Service service, CausalRole role) {
        return SignalSeries.union(service.all(Signal.MESSAGE).stream()
                .filter(each -> role(each) == role)
                .toList());
    }

    private void findRestarts(ServiceSignals.Service service, Map<Long, Long> found) {
        SignalTimeline stops = messages(service, CausalRole.STOP);
        SignalTimeline crashes = SignalSeries.union(service.all(Signal.MESSAGE).stream()
                .filter(each -> role(each).isCrash())
                .toList());
        // A supervisor starts several programs with one pattern.
        Map<String, List<Cell>> byProgram = service.all(Signal.MESSAGE).stream()
                .filter(each -> role(each) == CausalRole.START)
                .flatMap(each -> each.timeline().cells.stream())
                .collect(Collectors.groupingBy(each -> each.text.replaceAll("\\d", "")));
        for (List<Cell> cells : byProgram.values()) {
            SignalTimeline starts = new SignalTimeline(cells.stream());
            for (Cell start : cells) {
                long at = start.first();
                SignalTimeline near =
                        starts.slice(Math.max(at - LOOP_MILLIS, startMillis + RESTART_MILLIS_MAX), at + LOOP_MILLIS);
                SignalTimeline stop = stops.slice(at - RESTART_MILLIS_MAX, at + 1);
                long others = Arrays.stream(near.pauses())
                        .filter(each -> each > SETTLING_MILLIS)
                        .count();
                if (others < (stop.count() == 0 ? RESTARTS_MAX - 1 : RESTARTS_MAX)
                        && near.cells.size() <= 4 * RESTARTS_MAX
                        && crashes.between(at - RESTART_MILLIS_MAX, at + SETTLING_MILLIS) == 0) {
                    found.merge(
                            stop.count() == 0 ? at - RESTART_MILLIS_MAX / 3 : stop.first() - 1000,
                            at + SETTLING_MILLIS,
                            Math::max);
                }
            }
        }
    }

    /** Whether this range lies within the restart of any service, because its clients fail too. */
    boolean isRestart(long fromMillis, long toMillis) {
        Map.Entry<Long, Long> restart = restarts.floorEntry(fromMillis);
        return restart != null && toMillis <= restart.getValue();
    }

    SignalTimeline withoutRestarts(SignalTimeline events) {
        return new SignalTimeline(events.cells.stream().filter(each -> !isRestart(each.first(), each.last())));
    }

    /** The significant, sustained rises. Failures that outlast a restart count from their first record. */
    List<Rise> rises(SignalTimeline events, long fromMillis, List<SignalTimeline> traffic, boolean isShare) {
        List<Rise> found = new ArrayList<>();
        List<SignalTimeline> usual = restarts.isEmpty() || !isShare
                ? traffic
                : traffic.stream().map(this::withoutRestarts).toList();
        for (Rise each : new RateRiseScan(withoutRestarts(events), fromMillis, usual, isShare).rises(evidenceMin())) {
            boolean isSustained = each.millis() >= RateRiseScan.SUSTAINED_MILLIS
                    && each.events().bursts() >= BURSTS_MIN;
            if (each.evidence() >= evidenceMin()
                    && (isSustained || each.events().count() >= MASSIVE_RECORDS)) {
                Rise whole = extended(each, events);
                if (!found.isEmpty() && whole.from() - found.getLast().to() <= RESTART_MILLIS_MAX) {
                    Rise first = found.removeLast();
                    whole = new Rise(
                            events.slice(first.from(), whole.to()),
                            first.expected() + whole.expected(),
                            first.evidence() + whole.evidence());
                }
                found.add(whole);
            }
        }
        return found;
    }

    /** With the adjacent records that a restart has excused, or that the baseline does not explain. */
    private Rise extended(Rise rise, SignalTimeline events) {
        double reach = Math.max(SETTLING_MILLIS, 5 * rise.events().typicalPauseMillis());
        long from = rise.from();
        long to = rise.to();
        boolean isNew = events.before(from - RESTART_MILLIS_MAX) == 0
                && 10 * rise.expected() < (double) rise.events().count();
        for (Cell each : events.slice(from - RESTART_MILLIS_MAX, from).cells.reversed()) {
            from = isNew || (isRestart(each.first(), each.last()) && (double) (from - each.last()) <= reach)
                    ? each.first()
                    : from;
        }
        for (Cell each : events.slice(to, to + RESTART_MILLIS_MAX).cells) {
            to = (isNew || isRestart(each.first(), each.last())) && (double) (each.first() - to) <= reach
                    ? each.last() + 1
                    : to;
        }
        return new Rise(events.slice(from, to), isNew ? 0 : rise.expected(), rise.evidence());
    }

    /** A longer log has more intervals that can stand out by chance. */
    double evidenceMin() {
        double steps = all.cells.size();
        return options.sensitivity()
                .logOdds(steps * Math.max(1, Math.pow(steps / SHORT_LOG_STEPS, 2)) * services.size());
    }

    /** An error log is empty until something fails, so its baseline starts with the other logs. */
    long startOf(ServiceSignals.Service service) {
        SignalTimeline own = service.timeline(Signal.ALL, "");
        return Math.max(
                startMillis,
                2 * service.timeline(Signal.ROUTINE, "").count() > own.count() ? own.first() : startMillis);
    }

    /** Whether records came steadily before and during a rise. */
    boolean isContinuous(Rise rise) {
        SignalTimeline around = all.slice(rise.from() - Math.max(LOOP_MILLIS, rise.millis()), rise.to());
        return around.count() > 0
                && around.first() <= rise.from() - RateRiseScan.BASELINE_MILLIS_MIN
                && around.typicalPauseMillis() <= 2 * RESTART_MILLIS_MAX;
    }

    boolean isOngoing(SignalTimeline events) {
        return (double) (endMillis - events.last()) <= Math.max(SETTLING_MILLIS, 3 * events.typicalPauseMillis());
    }

    /** Warnings, client errors and latency also rise during a batch job, so they must last longer than errors. */
    boolean persists(Rise rise) {
        return rise.millis() >= (isOngoing(rise.events()) ? 2 : 3) * RateRiseScan.SUSTAINED_MILLIS;
    }
}
