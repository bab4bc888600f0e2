package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.LogCountSeries.Measure;
import io.synap.logs.analysis.anomaly.RateRiseScan.Rise;
import io.synap.logs.analysis.anomaly.SignalSeries.Signal;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.parse.LogEntryLevel;
import java.util.ArrayList;
import java.util.List;

/** Finds the errors and warnings of a service that are new or more frequent than before, and crash loops. Confined to one thread. */
final class ErrorChangeDetector {
    /** A cause is sought so long before and after the start of an incident. */
    static final long LEAD_MILLIS = 30_000;
    /** A steady error that is rare can be missing from a shorter start of a log. */
    private static final double LATE_SHARE_MAX = 0.6;
    /** So many records of a new error count however briefly they came. */
    private static final int BURST_RECORDS = 30;
    /** After so many routine records, a new error is hardly the last one by chance. */
    private static final int ROUTINE_RECORDS_MIN = 100;
    /** A message that comes so often is near the start of an incident by chance. */
    private static final double STEADY_PAUSE_MILLIS_MAX = 300_000;

    private final ChangeBaseline baseline;
    private final ServiceSignals.Service service;
    private final List<SignalTimeline> traffic;
    private final long startMillis;

    ErrorChangeDetector(ChangeBaseline baseline, ServiceSignals.Service service) {
        this.baseline = baseline;
        this.service = service;
        startMillis = baseline.startOf(service);
        SignalTimeline requests = service.timeline(Signal.REQUESTS, "");
        traffic = List.of(baseline.routine, requests);
    }

    List<SignalChange> changes() {
        List<SignalChange> found = new ArrayList<>();
        boolean hasExcusedErrors = false;
        for (SignalSeries series : service.all(Signal.MESSAGE)) {
            CausalRole role = baseline.role(series);
            if (role.isFailure() || role == CausalRole.START) {
                found.addAll(changes(series, role));
            } else {
                hasExcusedErrors |= isError(series)
                        && 2 * series.total.count()
                                >= service.timeline(Signal.ERRORS, "").count();
            }
        }
        // Many different errors can each be too rare.
        for (SignalSeries errors : hasExcusedErrors ? List.<SignalSeries>of() : service.all(Signal.ERRORS)) {
            for (Rise rise : baseline.rises(errors.timeline(), startMillis, traffic, false)) {
                SignalChange change = change(errors, CausalRole.RELAYED_FAILURE, rise);
                if (found.stream().noneMatch(each -> isError(each.series) && each.overlaps(change))) {
                    found.add(change);
                }
            }
        }
        return found;
    }

    private static boolean isError(SignalSeries series) {
        return series.level.compareTo(LogEntryLevel.ERROR) >= 0;
    }

    private List<SignalChange> changes(SignalSeries series, CausalRole role) {
        SignalTimeline events = series.timeline();
        List<SignalChange> found = new ArrayList<>();
        for (Rise rise : baseline.rises(events, startMillis, traffic, false)) {
            SignalChange change = change(series, role, rise);
            change.startsIncident = isError(series) || role == CausalRole.FATAL_FAULT || baseline.persists(rise);
            // In a log that consists of bursts, one more burst of an info message says nothing.
            if (series.level != LogEntryLevel.INFO || baseline.isContinuous(rise)) {
                found.add(change);
            }
        }
        SignalTimeline unexcused = role.isCrash() ? events : baseline.withoutRestarts(events);
        if (found.isEmpty() && role.isFailure() && unexcused.count() > 0 && isRareButNew(series, role, unexcused)) {
            found.add(change(series, role, new Rise(unexcused, 0, 0)));
        }
        return found;
    }

    /** A fatal fault counts at once, a crash or the failure of a scheduled job at the third time. */
    private boolean isRareButNew(SignalSeries series, CausalRole role, SignalTimeline events) {
        double calmMillis = (double) (events.first() - startMillis);
        if (calmMillis < Math.max(RateRiseScan.BASELINE_MILLIS_MIN, 3 * events.typicalPauseMillis())) {
            return false;
        }
        if (series.level == LogEntryLevel.INFO && !baseline.isContinuous(new Rise(events, 0, 0))) {
            return false;
        }
        if (role == CausalRole.FATAL_FAULT) {
            return series.level != LogEntryLevel.INFO;
        }
        if (isError(series) && events.last() - events.first() < RateRiseScan.SUSTAINED_MILLIS) {
            return (events.count() >= BURST_RECORDS || endsFile(series))
                    && baseline.isContinuous(new Rise(events, 0, 0));
        }
        if (role.isCrash()
                && events.bursts() >= 2.5
                && events.last() - events.first() >= RateRiseScan.SUSTAINED_MILLIS) {
            return true;
        }
        // The chance that a steady error has all its bursts so late.
        double late = Math.max(
                1 - calmMillis / (double) (baseline.all.last() + 1 - startMillis),
                baseline.routine.count() == 0
                        ? 0
                        : 1 - baseline.routine.before(events.first()) / (double) baseline.routine.count());
        double chance = Math.pow(late, Math.min((double) events.count(), 2 * events.bursts() - 2));
        return events.last() - events.first() >= 2 * RateRiseScan.SUSTAINED_MILLIS
                && baseline.isOngoing(events)
                && (events.isPeriodic(isError(series) ? 2 : 3)
                        || (events.bursts() >= 3
                                && late <= LATE_SHARE_MAX
                                && chance <= baseline.options.sensitivity().rare / (isError(series) ? 2 : 20)));
    }

    private boolean endsFile(SignalSeries error) {
        if (!service.isUploaded || (error.level != LogEntryLevel.FATAL && error.exception == null)) { return false; }
SignalTimeline routine = service.timeline(Signal.ROUTINE, ""); return routine.count() >= ROUTINE_RECORDS_MIN
                && routine.last() <= error.total.first();
    }

    /** The messages around the start of an incident that the service rarely has. Alone, none of them is a finding. */
    List<SignalChange> around(long onsetMillis, long endMillis) {
        List<SignalChange> found = new ArrayList<>();
        long from = Math.max(onsetMillis - LEAD_MILLIS, baseline.startMillis + RateRiseScan.SUSTAINED_MILLIS);
        for (SignalSeries series : service.all(Signal.MESSAGE)) {
            CausalRole role = baseline.role(series);
            if (role == CausalRole.START
                    || (role == CausalRole.ROUTINE && Math.abs(series.total.first() - onsetMillis) > LEAD_MILLIS / 3)) {
                continue;
            }
            SignalTimeline events = baseline.withoutRestarts(series.timeline());
            SignalTimeline near = candidates(series, role)
                    .slice(
                            from,
                            role == CausalRole.STOP || role == CausalRole.RECONFIGURATION
                                    ? onsetMillis + LEAD_MILLIS / 6
                                    : endMillis);
            if (near.count() > 0
                    && near.first() <= onsetMillis + 2 * LEAD_MILLIS
                    && !isIncidental(series, near, endMillis)) {
                double expected = events.between(baseline.startMillis + RateRiseScan.SUSTAINED_MILLIS, from)
                        * (double) Math.max(2 * LEAD_MILLIS, near.last() - from)
                        / (double) (from - baseline.startMillis);
                if (expected * 10 <= (double) near.count() && (expected == 0 || expected * 3 <= near.bursts())) {
                    SignalChange change = change(series, role, new Rise(near, expected, 0));
                    change.startsIncident = false;
                    found.add(change);
                }
            }
        }
        return found;
    }

    /** Whether single records are of a message that stays frequent after the incident, or that earlier starts had too. */
    private boolean isIncidental(SignalSeries series, SignalTimeline near, long endMillis) {
        CausalRole role = baseline.role(series);
        if (near.count() > 2 || role.isCrash() || role == CausalRole.STOP || role == CausalRole.RECONFIGURATION) {
            return false;
        }
        SignalTimeline events = series.timeline();
        double later = events.between(endMillis + LEAD_MILLIS, Long.MAX_VALUE);
        if (later >= 2 && (double) (baseline.endMillis - endMillis) / later <= STEADY_PAUSE_MILLIS_MAX) {
            return true;
        }
        SignalTimeline starts = baseline.messages(service, CausalRole.START);
        return events.first() < near.first()
                && events.cells.stream()
                        .allMatch(each -> starts.between(
                                        each.first() - ChangeBaseline.SETTLING_MILLIS,
                                        each.last() + ChangeBaseline.SETTLING_MILLIS)
                                > 0);
    }

    /** A restart explains its own stop and the failed calls of clients. Any other failure can be why it has not succeeded. */
    private SignalTimeline candidates(SignalSeries series, CausalRole role) {
        if (role == CausalRole.STOP) {
            SignalTimeline starts = baseline.messages(service, CausalRole.START);
            return new SignalTimeline(series.timeline().cells.stream()
                    .filter(each ->
                            starts.between(each.first(), each.last() + ChangeBaseline.RESTART_MILLIS_MAX) == 0));
        }
        boolean isExcused = role == CausalRole.FAILED_CALL
                || role == CausalRole.RELAYED_FAILURE
                || role == CausalRole.ROUTINE
                || role == CausalRole.WARNING;
        return isExcused ? baseline.withoutRestarts(series.timeline()) : series.timeline();
    }

    private SignalChange change(SignalSeries series, CausalRole role, Rise rise) {
        boolean isOlder = series.exception == null
                && baseline.known
                                .find(series.patternId)
                                .map(PatternSummary::firstSeenMs)
                                .orElse(Long.MAX_VALUE)
                        < baseline.all.first();
        Kind kind = series.key.signal() == Signal.ERRORS
                ? Kind.ERROR_RATE
                : rise.from() <= series.total.first() && !isOlder ? Kind.NEW_PATTERN : Kind.FREQUENCY;
        SignalChange change = new SignalChange(service, series, kind, role, rise.events(), baseline);
        double threshold = RateRiseScan.FACTOR_MIN * rise.expected();
        change.measure = new Measure(
                Math.sqrt(Math.max(1, rise.evidence() / baseline.evidenceMin())),
                (double) change.records,
                rise.expected(),
                threshold);
        String what = kind == Kind.ERROR_RATE
                ? "an error"
                : series.exception != null
                        ? "this exception"
                        : role == CausalRole.START ? "this start message" : "this message";
        change.explanation = service.name + " logged " + what
                + (change.records == 1
                        ? " once"
                        : " " + change.records + " times" + (rise.millis() > 1000 ? " in " + change.length() : ""))
                + (kind == Kind.NEW_PATTERN
                        ? ", and never before."
                        : rise.expected() == 0
                                ? ", which it does not in normal operation."
                                : ", where the time before gives " + AnomalyTextFormat.number(rise.expected())
                                        + "; the threshold is " + AnomalyTextFormat.number(threshold) + ".");
        return change;
    }
}
