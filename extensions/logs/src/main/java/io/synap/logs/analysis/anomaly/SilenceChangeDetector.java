package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.LogCountSeries.Measure;
import io.synap.logs.analysis.anomaly.SignalSeries.Signal;
import io.synap.logs.parse.LogEntryLevel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Finds the silences of a service, of its routes, and of its periodic or main messages. Confined to one thread. */
final class SilenceChangeDetector {
    private static final long SILENCE_MILLIS_MIN = 30_000;
    /** A shipper can be so far behind the present. */
    private static final long LATE_MILLIS = 180_000;

    private static final int PAUSES_MIN = 3;
    /** A restart can delay a timer by a whole period. */
    private static final double PAUSE_FACTOR = 2.4;
    /** Files are copied one after another, so their ends can differ by this share of their length. */
    private static final double FILE_END_SHARE = 0.02;

    private final ChangeBaseline baseline;
    private final ServiceSignals.Service service;
    private final SignalTimeline own;
    private @Nullable Boolean isOutlived;

    SilenceChangeDetector(ChangeBaseline baseline, ServiceSignals.Service service) {
        this.baseline = baseline;
        this.service = service;
        own = service.timeline(Signal.ALL, "");
    }

    /** Silences that overlap are one. An error that stops is none. */
    List<SignalChange> changes() {
        List<SignalSeries> examined = new ArrayList<>();
        if (2 * service.timeline(Signal.ROUTINE, "").count() > own.count()) {
            examined.addAll(service.all(Signal.ALL));
        }
        examined.addAll(service.all(Signal.REQUESTS));
        service.all(Signal.MESSAGE).stream()
                .filter(each -> each.level.compareTo(LogEntryLevel.WARN) < 0
                        && !baseline.role(each).isFailure())
                .forEach(examined::add);
        List<SignalChange> all = examined.stream()
                .flatMap(each -> silences(each).stream())
                .sorted(Comparator.comparing((SignalChange each) -> each.role)
                        .thenComparing(each -> !each.startsIncident)
                        .thenComparingDouble(each -> -each.measure.expected()))
                .toList();
        List<SignalChange> found = new ArrayList<>();
        for (SignalChange change : all) {
            SignalChange first =
                    found.stream().filter(change::overlaps).findFirst().orElse(change);
            first.isPeriodic |= change.isPeriodic;
            first.patternIds.add(change.series.key.patternId());
            if (first == change) {
                found.add(change);
                if (change.series.key.signal() == Signal.REQUESTS && own.last() < change.fromMillis) {
                    change.role = CausalRole.SILENT_SERVICE;
                }
            }
        }
        return found;
    }

    private List<SignalChange> silences(SignalSeries series) {
        SignalTimeline events = series.timeline();
        long[] pauses = events.pauses();
        List<SignalChange> found = new ArrayList<>();
        if (pauses.length < PAUSES_MIN) {
            return found;
        }
        // The two longest pauses can be silences themselves.
        double longPause = (double)
                Math.max(pauses[pauses.length - 3], Math.max(series.stepMillis() / 2, service.resolution.millis()));
        boolean isLive = baseline.options.toMillis() != Long.MAX_VALUE && !service.isUploaded;
        for (int i = PAUSES_MIN; i < events.cells.size(); i++) {
            long from = events.cells.get(i).last() + 1;
            boolean isOpen = i == pauses.length;
            boolean isOfService = series.key.signal() == Signal.ALL;
            long end = isLive && isOfService
                    ? baseline.options.toMillis()
                    : isOfService || isOutlived() ? baseline.endMillis : own.last();
            long to = isOpen ? end : events.cells.get(i + 1).first();
            if ((double) (to - from)
                            >= Math.max((double) (isLive ? LATE_MILLIS : SILENCE_MILLIS_MIN), PAUSE_FACTOR * longPause)
                    && !isSeasonal(events, from, to)
                    && !(isOpen && isOfService && !isLive && !isOutlived())) {
                silence(series, events.slice(baseline.all.first(), from), to, isOpen)
                        .ifPresent(found::add);
            }
        }
        return found;
    }

    /** Whether other services ran beside this one and went on, and none took its place. */
    private boolean isOutlived() {
        if (isOutlived == null) {
            long life = own.last() - own.first();
            List<SignalTimeline> others = baseline.services.stream()
                    .filter(each -> each != service)
                    .map(each -> each.timeline(Signal.ROUTINE, ""))
                    .filter(each -> each.count() > 0)
                    .toList();
            isOutlived = (!service.isUploaded
                            || (double) (baseline.endMillis - own.last()) >= FILE_END_SHARE * (double) life)
                    && others.stream().anyMatch(each -> each.first() < own.last() - life / 2)
                    && baseline.all.between(own.last() + 1, own.last() + life) >= PAUSES_MIN
                    && others.stream()
                            .noneMatch(each -> Math.abs(each.first() - own.last()) <= 2 * SILENCE_MILLIS_MIN
                                    && each.first() > own.last() - life / 2
                                    && each.count() >= own.count() / 10);
        }
        return isOutlived;
    }

    /** Whether the same time of another day or week is quiet too. */
    private boolean isSeasonal(SignalTimeline events, long from, long to) {
        long margin = (to - from) / 10;
        double mean = (double) events.count() * (double) (to - from) / (double) (events.last() + 1 - events.first());
        return LongStream.of(-7, -1, 1, 7)
                .map(days -> days * AnomalyTimeWindows.DAY_MILLIS)
                .filter(shift -> Math.abs(shift) > to - from
                        && from + shift >= baseline.startMillis
                        && from + shift + 2 * margin < baseline.endMillis)
                .anyMatch(shift -> events.between(from + shift + margin, to + shift - margin) < mean / 3);
    }

    private Optional<SignalChange> silence(SignalSeries series, SignalTimeline before, long to, boolean isOpen) {
        long from = before.last() + 1;
        double life = (double) (from - before.first());
        double millis = (double) (to - from);
        boolean isOfService = series.key.signal() == Signal.ALL;
        boolean isPeriodic = before.isPeriodic(PAUSES_MIN)
                && before.typicalPauseMillis() > 1.5 * (double) service.resolution.millis();
        // Earlier silences do not make this one usual.
        long[] pauses = before.pauses();
        double pause = Math.min(before.typicalPauseMillis(), (double)
                Math.max(series.stepMillis(), pauses[Math.max(0, pauses.length - 2)]));
        double needed =
                Math.max(SILENCE_MILLIS_MIN, pause * (isPeriodic ? PAUSE_FACTOR : 0.75 * baseline.evidenceMin()));
        // What came only for a short time belonged to a phase, such as a start or a batch job.
        if (millis < needed
                || life < Math.max(2 * SILENCE_MILLIS_MIN, (double) (from - baseline.startMillis) / 2)
                || (!isPeriodic && before.bursts() < 3 * PAUSES_MIN)) {
            return Optional.empty();
        }
        double missed = (double) before.count() * millis / life;
        double usual = own.between(before.first(), from) * millis / life;
        double remaining = own.between(from, to) / usual;
        SignalChange change = new SignalChange(
                service,
                series,
                Kind.SILENCE,
                isOfService ? CausalRole.SILENT_SERVICE : CausalRole.MISSING_MESSAGE,
                before,
                baseline);
        // Less traffic explains a missing route or message, unless that was most of what the service did.
        change.startsIncident = isOfService
                || isPeriodic
                || (missed >= usual / 4
                        && before.typicalPauseMillis() <= LATE_MILLIS
                        && remaining <= 1 - missed / usual / 2
                        && millis >= 2 * needed)
                || (series.key.signal() == Signal.REQUESTS && millis * Math.min(1, remaining) >= 2 * needed);
        change.isPeriodic = isPeriodic;
        change.fromMillis = from;
        change.toMillis = to;
        change.records = 0;
        change.isOngoing = isOpen;
        change.example = before.cells.getLast();
        change.route = series.key.route();
        change.measure = new Measure(Math.sqrt(millis / needed), 0, missed, missed * needed / millis);
        String what = isOfService
                ? " went silent: no records"
                : series.key.signal() == Signal.MESSAGE
                        ? " stopped logging this message: no records"
                        : " stopped logging requests" + (change.route.isEmpty() ? "" : " for " + change.route)
                                + ": no records";
        change.explanation = service.name + what + " for " + change.length() + ", where the time before gives "
                + AnomalyTextFormat.number(missed) + "; the threshold is "
                + AnomalyTextFormat.number(change.measure.threshold()) + ".";
        if (isPeriodic) {
            // Nothing is missing until the next run is due.
            change.fromMillis += (long) (pause * (1 - SignalTimeline.JITTER));
        }
        return Optional.of(change);
    }
}
