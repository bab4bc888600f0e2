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

/**
 * Finds silences: unusually long gaps in the log of a service, of one of its routes, or of one of its periodic or
 * frequent messages. Each gap is compared with the ordinary gaps of the same series, which
 * {@link SignalTimeline#pauses} returns in ascending order. {@code Signal.ALL} is the series of all of a service's
 * records, and {@code Signal.ROUTINE} of those below WARN. The thresholds are heuristics. Confined to one thread.
 */
final class SilenceChangeDetector {
    private static final long SILENCE_MILLIS_MIN = 30_000;

    /** In live logs, shorter gaps are attributed to log shipper lag. */
    private static final long SHIPPER_LAG_MILLIS_MAX = 180_000;

    private static final int GAPS_MIN = 3;

    /**
     * A silence must be this many times as long as an ordinary gap. It exceeds 2, because a restart can make a timer
     * skip one period.
     */
    private static final double GAP_FACTOR = 2.4;

    /** Files are copied one after another, so their ends can differ by this share of their length. */
    private static final double FILE_END_TOLERANCE_SHARE = 0.02;

    private final ChangeBaseline baseline;
    private final ServiceSignals.Service service;
    private final SignalTimeline serviceRecords;

    /** The result of {@link #stoppedBeforeOtherServices}, or null until it is computed. */
    private @Nullable Boolean cachedStoppedEarly;

    SilenceChangeDetector(ChangeBaseline baseline, ServiceSignals.Service service) {
        this.baseline = baseline;
        this.service = service;
        serviceRecords = service.timeline(Signal.ALL, "");
    }

    /** Returns the silences, with overlapping ones merged. An error that stops does not count. */
    List<SignalChange> detectChanges() {
        List<SignalSeries> examined = new ArrayList<>();
        // Examine the total only if most records are routine. Silence in an error-only log is normal.
        if (2 * service.timeline(Signal.ROUTINE, "").count() > serviceRecords.count()) {
            examined.addAll(service.seriesOf(Signal.ALL));
        }
        examined.addAll(service.seriesOf(Signal.REQUESTS));
        service.seriesOf(Signal.MESSAGE).stream()
                .filter(series -> series.level.compareTo(LogEntryLevel.WARN) < 0
                        && !baseline.role(series).isFailure())
                .forEach(examined::add);
        // Sort whole-service silences first, then the strongest, because overlapping silences are merged into the
        // first.
        List<SignalChange> all = examined.stream()
                .flatMap(candidate -> findSilences(candidate).stream())
                .sorted(Comparator.comparing((SignalChange candidate) -> candidate.role)
                        .thenComparing(candidate -> !candidate.startsIncident)
                        .thenComparingDouble(candidate -> -candidate.measure.expected()))
                .toList();
        List<SignalChange> changes = new ArrayList<>();
        for (SignalChange change : all) {
            SignalChange mergeTarget =
                    changes.stream().filter(change::overlaps).findFirst().orElse(change);
            mergeTarget.isPeriodic |= change.isPeriodic;
            mergeTarget.patternIds.add(change.series.key.patternId());
            if (mergeTarget == change) {
                changes.add(change);
                if (change.series.key.signal() == Signal.REQUESTS && serviceRecords.last() < change.fromMillis) {
                    // The service logged nothing at all after its requests stopped.
                    change.role = CausalRole.SILENT_SERVICE;
                }
            }
        }
        return changes;
    }

    private List<SignalChange> findSilences(SignalSeries series) {
        SignalTimeline events = series.timeline();
        long[] sortedGaps = events.pauses();
        List<SignalChange> changes = new ArrayList<>();
        if (sortedGaps.length < GAPS_MIN) {
            return changes;
        }
        // Use the third-longest gap as the ordinary one, because the two longest may be silences themselves.
        double longOrdinaryGapMillis = (double) Math.max(
                sortedGaps[sortedGaps.length - 3],
                Math.max(series.bucketWidthMillis() / 2, service.resolution.millis()));
        boolean isLive = baseline.options.toMillis() != Long.MAX_VALUE && !service.isUploaded;
        for (int i = GAPS_MIN; i < events.buckets.size(); i++) {
            long from = events.buckets.get(i).last() + 1;
            boolean isOngoing = i == sortedGaps.length;
            boolean isWholeService = series.key.signal() == Signal.ALL;
            // A trailing gap extends to the present for a live service, otherwise to the end of the log. For a route or
            // message, it ends with the service's last record unless the service stopped early.
            long end = isLive && isWholeService
                    ? baseline.options.toMillis()
                    : isWholeService || stoppedBeforeOtherServices() ? baseline.endMillis : serviceRecords.last();
            long to = isOngoing ? end : events.buckets.get(i + 1).first();
            // A candidate gap is long, does not recur daily or weekly, and is not simply the end of the service's log
            // file.
            if ((double) (to - from)
                            >= Math.max(
                                    (double) (isLive ? SHIPPER_LAG_MILLIS_MAX : SILENCE_MILLIS_MIN),
                                    GAP_FACTOR * longOrdinaryGapMillis)
                    && !isQuietOnOtherDays(events, from, to)
                    && !(isOngoing && isWholeService && !isLive && !stoppedBeforeOtherServices())) {
                silenceIfSignificant(series, events.slice(baseline.allRecords.first(), from), to, isOngoing)
                        .ifPresent(changes::add);
            }
        }
        return changes;
    }

    /**
     * Whether concurrent services kept logging after this one stopped, and no successor replaced it. A successor starts
     * within a minute of this service's end and has at least a tenth of its records.
     */
    private boolean stoppedBeforeOtherServices() {
        if (cachedStoppedEarly == null) {
            long lifetimeMillis = serviceRecords.last() - serviceRecords.first();
            List<SignalTimeline> others = baseline.services.stream()
                    .filter(other -> other != service)
                    .map(other -> other.timeline(Signal.ROUTINE, ""))
                    .filter(other -> other.count() > 0)
                    .toList();
            cachedStoppedEarly = (!service.isUploaded
                            || (double) (baseline.endMillis - serviceRecords.last())
                                    >= FILE_END_TOLERANCE_SHARE * (double) lifetimeMillis)
                    && others.stream().anyMatch(other -> other.first() < serviceRecords.last() - lifetimeMillis / 2)
                    && baseline.allRecords.countBetween(
                                    serviceRecords.last() + 1, serviceRecords.last() + lifetimeMillis)
                            >= GAPS_MIN
                    && others.stream()
                            .noneMatch(
                                    other -> Math.abs(other.first() - serviceRecords.last()) <= 2 * SILENCE_MILLIS_MIN
                                            && other.first() > serviceRecords.last() - lifetimeMillis / 2
                                            && other.count() >= serviceRecords.count() / 10);
        }
        return cachedStoppedEarly;
    }

    /**
     * Whether the same period a day or a week earlier or later is quiet too, with less than a third of the average
     * count. A tenth of the period is ignored at each end.
     */
    private boolean isQuietOnOtherDays(SignalTimeline events, long from, long to) {
        long margin = (to - from) / 10;
        double mean = (double) events.count() * (double) (to - from) / (double) (events.last() + 1 - events.first());
        return LongStream.of(-7, -1, 1, 7)
                .map(days -> days * AnomalyTimeWindows.DAY_MILLIS)
                .filter(shift -> Math.abs(shift) > to - from
                        && from + shift >= baseline.startMillis
                        && from + shift + 2 * margin < baseline.endMillis)
                .anyMatch(shift -> events.countBetween(from + shift + margin, to + shift - margin) < mean / 3);
    }

    /**
     * Returns a silence if the gap between the given records and {@code to} is significant compared with their earlier
     * gaps.
     */
    private Optional<SignalChange> silenceIfSignificant(
            SignalSeries series, SignalTimeline recordsBeforeGap, long to, boolean isOngoing) {
        long from = recordsBeforeGap.last() + 1;
        double lifetimeMillis = (double) (from - recordsBeforeGap.first());
        double silenceMillis = (double) (to - from);
        boolean isWholeService = series.key.signal() == Signal.ALL;
        boolean isPeriodic = recordsBeforeGap.isPeriodic(GAPS_MIN)
                && recordsBeforeGap.typicalPauseMillis() > 1.5 * (double) service.resolution.millis();
        // Ignore the longest earlier gap, so that a previous silence does not mask this one.
        long[] sortedGaps = recordsBeforeGap.pauses();
        double ordinaryGapMillis = Math.min(recordsBeforeGap.typicalPauseMillis(), (double)
                Math.max(series.bucketWidthMillis(), sortedGaps[Math.max(0, sortedGaps.length - 2)]));
        // For random arrivals, a gap of n ordinary gaps has a log-probability of about -n, so the limit scales with the
        // log-likelihood threshold.
        double thresholdMillis = Math.max(
                SILENCE_MILLIS_MIN,
                ordinaryGapMillis * (isPeriodic ? GAP_FACTOR : 0.75 * baseline.significanceThreshold()));
        // Skip short-lived signals, which belong to a phase such as startup or a batch job.
        if (silenceMillis < thresholdMillis
                || lifetimeMillis < Math.max(2 * SILENCE_MILLIS_MIN, (double) (from - baseline.startMillis) / 2)
                || (!isPeriodic && recordsBeforeGap.bursts() < 3 * GAPS_MIN)) {
            return Optional.empty();
        }
        double missingRecords = (double) recordsBeforeGap.count() * silenceMillis / lifetimeMillis;
        double expectedServiceRecords =
                serviceRecords.countBetween(recordsBeforeGap.first(), from) * silenceMillis / lifetimeMillis;
        double remainingShare = serviceRecords.countBetween(from, to) / expectedServiceRecords;
        SignalChange change = new SignalChange(
                service,
                series,
                Kind.SILENCE,
                isWholeService ? CausalRole.SILENT_SERVICE : CausalRole.MISSING_MESSAGE,
                recordsBeforeGap,
                baseline);
        // A missing route or message may only reflect lower traffic. It starts an incident if it is periodic, if it
        // made up a quarter of the service's records and the total fell accordingly, or if requests stopped while the
        // service kept logging.
        change.startsIncident = isWholeService
                || isPeriodic
                || (missingRecords >= expectedServiceRecords / 4
                        && recordsBeforeGap.typicalPauseMillis() <= SHIPPER_LAG_MILLIS_MAX
                        && remainingShare <= 1 - missingRecords / expectedServiceRecords / 2
                        && silenceMillis >= 2 * thresholdMillis)
                || (series.key.signal() == Signal.REQUESTS
                        && silenceMillis * Math.min(1, remainingShare) >= 2 * thresholdMillis);
        change.isPeriodic = isPeriodic;
        change.fromMillis = from;
        change.toMillis = to;
        change.records = 0;
        change.isOngoing = isOngoing;
        change.example = recordsBeforeGap.buckets.getLast();
        change.route = series.key.route();
        change.measure = new Measure(
                Math.sqrt(silenceMillis / thresholdMillis),
                0,
                missingRecords,
                missingRecords * thresholdMillis / silenceMillis);
        change.explanation = explain(series, change, missingRecords);
        if (isPeriodic) {
            // Nothing is missing until the next run is due.
            change.fromMillis += (long) (ordinaryGapMillis * (1 - SignalTimeline.JITTER));
        }
        return Optional.of(change);
    }

    private String explain(SignalSeries series, SignalChange change, double missingRecords) {
        String description = series.key.signal() == Signal.ALL
                ? " went silent: no records"
                : series.key.signal() == Signal.MESSAGE
                        ? " stopped logging this message: no records"
                        : " stopped logging requests" + (change.route.isEmpty() ? "" : " for " + change.route)
                                + ": no records";
        return service.name + description + " for " + change.formatDuration() + ", where the time before gives "
                + AnomalyTextFormat.number(missingRecords) + "; the threshold is "
                + AnomalyTextFormat.number(change.measure.threshold()) + ".";
    }
}
