package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.SignalSeries.Bucket;
import io.synap.logs.analysis.anomaly.SignalSeries.Signal;
import io.synap.logs.analysis.signal.LoggedException;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.query.records.FilteredLogScan.Progress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Groups the detected changes of all services (more errors, failed requests, higher latency, silences) into incidents
 * by time, and orders each incident from likely cause to symptom. Confined to one thread.
 *
 * <p>Only strong changes ({@code startsIncident}) open an incident; weak changes and rare messages near its onset are
 * attached afterwards. A change's {@code measure.score()} is 1 at the significance threshold, and its
 * {@code pauseMillis} is the typical gap between its records. Time tolerances are multiples of
 * {@link ErrorChangeDetector#ONSET_WINDOW_MILLIS} (30 seconds). The ranking is heuristic: see {@link #rootCauseScore}.
 */
final class IncidentDetector {
    private static final double SUSTAINED_SLOW_OPERATION_PENALTY = 1.5;
    private static final double SUSTAINED_MESSAGE_PENALTY = 0.5;
    private static final double ONSET_DISTANCE_PENALTY_MAX = 1.5;
    private static final double ISOLATED_CRASH_PENALTY = 0.5;
    private static final double ISOLATED_SLOW_OPERATION_PENALTY = 2.2;
    private static final double ISOLATED_MESSAGE_PENALTY = 1.2;

    /** Errors and silences count this many times toward an incident's size. */
    private static final int ERROR_MAGNITUDE_FACTOR = 3;

    private static final double SAME_SERVICE_PENALTY = 0.5;
    private static final double SAME_ROLE_PENALTY = 0.7;
    private static final double SAME_ERROR_PENALTY = 1.5;
    private static final double LATE_START_PENALTY_MAX = 1.5;
    private static final double EVIDENCE_BONUS_MAX = 0.3;

    /** The bonus for a change in a frequent periodic signal, such as a heartbeat. */
    private static final double HEARTBEAT_BONUS = 0.6;

    /** Added to the score of a service that a failed call points to, and subtracted from that of the call. */
    private static final double FAILED_CALL_TARGET_WEIGHT = 0.6;

    private static final double SLOWDOWN_BONUS_MAX = 0.6;
    private static final int INCIDENTS_MAX = 50;
    private static final int CHANGES_MAX = 100;

    /**
     * A change that begins this long after the previous one starts a separate incident, even if the first is ongoing.
     */
    private static final long PROPAGATION_MILLIS_MAX = 900_000;

    private static final int CONTEXT_LINES_MAX = 3;
    private static final int LISTED_SILENT_SERVICES_MAX = 10;
    private static final Pattern TIMEOUT = Pattern.compile("(?i)time(?:d ?)?out|aborterror|deadline exceeded");
    private static final Pattern DATA_STORE = Pattern.compile("(?i)sql|query|database|jdbc|psycopg|redis|mongo");
    private static final Pattern PORT = Pattern.compile("(?i)(?:port\\W{1,3}|[\\w\\] ]:)(\\d{4,5})\\b");

    private final ChangeBaseline baseline;
    private final List<ErrorChangeDetector> errorDetectors = new ArrayList<>();
    private final Map<ServiceSignals.Service, Pattern> addressPatterns = new HashMap<>();

    IncidentDetector(ChangeBaseline baseline) {
        this.baseline = baseline;
    }

    /** Returns the incidents that end after the start of the requested time range, largest first. Call only once. */
    List<LogIncident> detectIncidents(Progress progress, Set<String> limitsReached) {
        List<SignalChange> allChanges = new ArrayList<>();
        for (ServiceSignals.Service service : baseline.services) {
            if (!progress.shouldContinue(1)) {
                limitsReached.add("The time ended before all services were examined for incidents.");
                break;
            }
            errorDetectors.add(new ErrorChangeDetector(baseline, service));
            allChanges.addAll(errorDetectors.getLast().detectChanges());
            allChanges.addAll(new RequestChangeDetector(baseline, service).detectChanges());
            allChanges.addAll(new SilenceChangeDetector(baseline, service).detectChanges());
        }
        allChanges.removeIf(this::isIgnored);
        allChanges.sort(Comparator.comparingLong(candidate -> candidate.fromMillis));
        List<List<SignalChange>> groups = new ArrayList<>();
        for (SignalChange change : allChanges.stream()
                .filter(candidate -> candidate.startsIncident)
                .toList()) {
            // Open another incident if the previous one has ended, or all its join deadlines have passed.
            if (groups.isEmpty()
                    || change.fromMillis
                            > Math.min(
                                    latestEndMillis(groups.getLast()) + ErrorChangeDetector.ONSET_WINDOW_MILLIS,
                                    groups.getLast().stream()
                                            .mapToLong(IncidentDetector::joinDeadlineMillis)
                                            .max()
                                            .orElseThrow())) {
                groups.add(new ArrayList<>());
            }
            groups.getLast().add(change);
        }
        groups.removeIf(group -> latestEndMillis(group) <= baseline.options.fromMillis());
        groups.sort(Comparator.comparingDouble(group ->
                -group.stream().mapToDouble(IncidentDetector::magnitude).sum()));
        if (groups.size() > INCIDENTS_MAX) {
            limitsReached.add("Only the " + INCIDENTS_MAX + " largest incidents are listed.");
        }
        // Only the weak changes remain to be assigned.
        allChanges.removeIf(candidate -> candidate.startsIncident);
        return IntStream.range(0, Math.min(groups.size(), INCIDENTS_MAX))
                .mapToObj(i -> buildIncident(i + 1, groups.get(i), allChanges))
                .toList();
    }

    /**
     * Returns the latest time at which another change can join this change's incident. Weak evidence gives a shorter
     * deadline.
     */
    private static long joinDeadlineMillis(SignalChange change) {
        boolean hasStrongEvidence = change.measure.score() > 1 || change.role.isCrash();
        return change.fromMillis
                + change.resolutionMillis()
                + (hasStrongEvidence ? PROPAGATION_MILLIS_MAX : 2 * ErrorChangeDetector.ONSET_WINDOW_MILLIS);
    }

    /** Whether the user has marked all log patterns of the change as ignored. */
    private boolean isIgnored(SignalChange change) {
        List<String> ids = Stream.concat(change.series.patternIds.stream(), Stream.of(change.series.key.patternId()))
                .filter(id -> !id.isEmpty())
                .toList();
        return !ids.isEmpty()
                && ids.stream()
                        .allMatch(id -> baseline.patternLookup
                                .find(id)
                                .map(PatternSummary::ignored)
                                .orElse(false));
    }

    private static double magnitude(SignalChange change) {
        return change.measure.score()
                * (change.kind == Kind.SILENCE || change.level.compareTo(LogEntryLevel.ERROR) >= 0
                        ? ERROR_MAGNITUDE_FACTOR
                        : 1);
    }

    private static long latestEndMillis(List<SignalChange> changes) {
        return changes.stream().mapToLong(change -> change.toMillis).max().orElseThrow();
    }

    /**
     * Returns the latest plausible start. A silence or a rise of a steady signal can appear to begin before its cause.
     */
    private static long latestPlausibleStartMillis(SignalChange change) {
        return change.fromMillis
                + (change.kind == Kind.SILENCE && !change.isPeriodic
                        ? (long) change.pauseMillis
                        : change.resolutionMillis());
    }

    /**
     * Builds an incident from its strong changes, overlapping weak changes and nearby rare messages. Removes the weak
     * changes that it uses from their list.
     */
    private LogIncident buildIncident(
            int incidentNumber, List<SignalChange> strongChanges, List<SignalChange> unassignedWeakChanges) {
        SignalChange first =
                Collections.min(strongChanges, Comparator.comparingLong(IncidentDetector::latestPlausibleStartMillis));
        long onset = latestPlausibleStartMillis(first);
        long end = latestEndMillis(strongChanges);
        List<SignalChange> changes = new ArrayList<>(strongChanges);
        unassignedWeakChanges.stream()
                .filter(candidate -> candidate.fromMillis < Math.min(end, onset + PROPAGATION_MILLIS_MAX)
                        && candidate.toMillis > onset
                        && candidate.fromMillis > onset - PROPAGATION_MILLIS_MAX)
                .forEach(changes::add);
        unassignedWeakChanges.removeAll(changes);
        for (ErrorChangeDetector detector : errorDetectors) {
            // Merge a service's rare messages, such as its shutdown lines, into one finding.
            List<SignalChange> rare = detector.findRareMessagesNearOnset(onset, end).stream()
                    .filter(candidate -> !isIgnored(candidate)
                            && changes.stream().noneMatch(other -> other.series == candidate.series))
                    .sorted(Comparator.comparingDouble(candidate -> -rootCauseScore(candidate, onset, strongChanges)))
                    .toList();
            rare.forEach(candidate -> rare.getFirst().patternIds.add(candidate.series.patternId));
            rare.stream().limit(1).forEach(changes::add);
        }
        List<SignalChange> ranked = rankByRootCause(
                changes.stream()
                        .sorted(Comparator.comparingDouble(candidate -> -candidate.role.weight))
                        .limit(CHANGES_MAX)
                        .toList(),
                onset);
        mergeConcurrentSilences(ranked);
        long incidentStartMillis = ranked.getFirst().startsIncident
                ? first.fromMillis
                : Math.min(first.fromMillis, ranked.getFirst().fromMillis);
        Set<ServiceSignals.Service> seenServices = new HashSet<>();
        List<AnomalyFinding> findings = new ArrayList<>();
        for (SignalChange change : ranked) {
            findings.add(change.toFinding(
                    incidentNumber,
                    incidentStartMillis,
                    seenServices.add(change.service) ? rareLinesBefore(change) : List.of(),
                    baseline.patternLookup));
        }
        return new LogIncident(incidentStartMillis, end, findings);
    }

    /** During a global pause in logging, merges the concurrent silences into the highest-ranked one. */
    private void mergeConcurrentSilences(List<SignalChange> ranked) {
        for (SignalChange globalSilence :
                ranked.stream().filter(this::isGlobalSilence).toList()) {
            List<SignalChange> concurrentSilences = ranked.stream()
                    .filter(candidate -> candidate.kind == Kind.SILENCE
                            && candidate.overlaps(globalSilence)
                            && candidate.isOngoing == globalSilence.isOngoing
                            && candidate.fromMillis
                                    >= globalSilence.fromMillis - ErrorChangeDetector.ONSET_WINDOW_MILLIS
                            && candidate.toMillis
                                    <= globalSilence.toMillis + 2 * ErrorChangeDetector.ONSET_WINDOW_MILLIS)
                    .toList();
            if (concurrentSilences.size() > 1 && concurrentSilences.contains(globalSilence)) {
                List<SignalChange> others = concurrentSilences.subList(1, concurrentSilences.size());
                others.forEach(
                        candidate -> concurrentSilences.getFirst().patternIds.addAll(candidate.patternIds));
                List<String> names = others.stream()
                        .map(candidate -> candidate.service.name)
                        .distinct()
                        .sorted()
                        .toList();
                concurrentSilences.getFirst().explanation += names.stream()
                        .limit(LISTED_SILENT_SERVICES_MAX)
                        .collect(Collectors.joining(
                                ", ",
                                " The pause also affected ",
                                names.size() > LISTED_SILENT_SERVICES_MAX ? " and others." : "."));
                ranked.removeAll(others);
            }
        }
    }

    /**
     * Whether the routine log rate of all services together fell below a third of its earlier rate during this silence.
     */
    private boolean isGlobalSilence(SignalChange change) {
        return change.kind == Kind.SILENCE
                && 3
                                * baseline.routineRecords.countBetween(change.fromMillis, change.toMillis)
                                / (double) (change.toMillis - change.fromMillis)
                        < baseline.routineRecords.countBefore(change.fromMillis)
                                / (double) (change.fromMillis - baseline.startMillis);
    }

    /**
     * Ranks greedily by weight and penalizes similarity to higher-ranked changes, so that the top results are diverse.
     */
    private List<SignalChange> rankByRootCause(List<SignalChange> changes, long onset) {
        Map<SignalChange, Double> weights = new LinkedHashMap<>();
        changes.forEach(candidate -> weights.put(candidate, rootCauseScore(candidate, onset, changes)));
        List<SignalChange> ranked = new ArrayList<>();
        while (!weights.isEmpty()) {
            SignalChange best = Collections.max(weights.entrySet(), Map.Entry.comparingByValue())
                    .getKey();
            ranked.add(best);
            weights.remove(best);
            weights.replaceAll((other, weight) -> weight - similarityPenalty(best, other));
        }
        return ranked;
    }

    private static double similarityPenalty(SignalChange one, SignalChange other) {
        LoggedException first = one.series.exception;
        LoggedException second = other.series.exception;
        boolean isSameError = one.role == other.role
                && first != null
                && second != null
                && first.type().equals(second.type())
                && first.messageSignature().equals(second.messageSignature());
        return (one.service == other.service ? SAME_SERVICE_PENALTY : 0)
                + (one.role == other.role ? SAME_ROLE_PENALTY : 0)
                + (isSameError ? SAME_ERROR_PENALTY : 0);
    }

    /**
     * Returns the score penalty for a weak message that may coincide with the incident by chance. For isolated records,
     * it grows with their distance from the onset. A service's last records before it goes silent are exempt.
     */
    private static double coincidencePenalty(SignalChange change, long onset, List<SignalChange> allChanges) {
        long until = Math.max(
                change.toMillis + ErrorChangeDetector.ONSET_WINDOW_MILLIS,
                latestEndMillis(allChanges) - ErrorChangeDetector.ONSET_WINDOW_MILLIS);
        // True if routine logging ceases within 5 seconds, and the change is a stop or a failure in the service's last
        // second of output.
        boolean isLastBeforeSilence =
                change.service.timeline(Signal.ROUTINE, "").countBetween(change.toMillis + 5000, until) == 0
                        && (change.role == CausalRole.STOP
                                || (change.role.isFailure()
                                        && allChanges.stream()
                                                .anyMatch(other -> other.service == change.service
                                                        && other.role == CausalRole.SILENT_SERVICE
                                                        && other.example.last() - change.toMillis < 1000)));
        if (isLastBeforeSilence) {
            return 0;
        }
        if (change.records >= 3 && change.toMillis - change.fromMillis >= RateRiseScan.SUSTAINED_MILLIS) {
            return change.role == CausalRole.SLOW_OPERATION
                    ? SUSTAINED_SLOW_OPERATION_PENALTY
                    : SUSTAINED_MESSAGE_PENALTY;
        }
        double distance =
                Math.min(1, (double) Math.abs(change.fromMillis - onset) / ErrorChangeDetector.ONSET_WINDOW_MILLIS);
        // An isolated crash is the least likely to be a coincidence, and an isolated slow query the most likely.
        return ONSET_DISTANCE_PENALTY_MAX * distance
                + (change.role.isCrash()
                        ? ISOLATED_CRASH_PENALTY
                        : change.role == CausalRole.SLOW_OPERATION
                                ? ISOLATED_SLOW_OPERATION_PENALTY
                                : ISOLATED_MESSAGE_PENALTY);
    }

    /**
     * Scores how likely a change is the incident's cause. Starts from the weight of its {@link CausalRole}, between 1.5
     * and 6, and applies heuristic bonuses and penalties on the same scale.
     */
    private double rootCauseScore(SignalChange change, long onset, List<SignalChange> allChanges) {
        double score = change.role.weight;
        // A server often slows down its callers before it hangs. Its delay is therefore measured from the first change
        // that is not a slowdown.
        long referenceStartMillis = isSilentServer(change)
                ? allChanges.stream()
                        .filter(candidate -> candidate.startsIncident && candidate.kind != Kind.LATENCY)
                        .mapToLong(IncidentDetector::latestPlausibleStartMillis)
                        .min()
                        .orElse(onset)
                : onset;
        // Penalize a late start only beyond the uncertainty from timestamp resolution and message rate.
        double delayMillis = (double) (change.fromMillis - referenceStartMillis - change.resolutionMillis())
                - 2 * change.pauseMillis;
        score -= Math.clamp(delayMillis / ErrorChangeDetector.ONSET_WINDOW_MILLIS, 0, LATE_START_PENALTY_MAX);
        // Higher statistical significance earns a small logarithmic bonus.
        score += change.kind == Kind.LATENCY ? 0 : Math.min(EVIDENCE_BONUS_MAX, Math.log(change.measure.score()) / 5);
        // A known message that rose less than tenfold is a less likely cause.
        if (change.kind == Kind.FREQUENCY && change.measure.observed() < 10 * change.measure.expected()) {
            score -= 1;
        }
        if (!change.startsIncident && change.series.key.signal() == Signal.MESSAGE && change.kind != Kind.SILENCE) {
            score -= coincidencePenalty(change, onset, allChanges);
        }
        if (change.kind == Kind.SILENCE || change.kind == Kind.LATENCY || change.kind == Kind.STATUS) {
            score += (change.isPeriodic && change.pauseMillis <= RateRiseScan.SUSTAINED_MILLIS ? HEARTBEAT_BONUS : 0)
                    + (allChanges.stream().anyMatch(other -> isFailedCallTo(other, change))
                            ? FAILED_CALL_TARGET_WEIGHT
                            : 0);
        }
        if (change.kind == Kind.LATENCY) {
            // Callers add their own latency, so the relative slowdown is greatest at the origin.
            score += Math.min(
                    SLOWDOWN_BONUS_MAX,
                    Math.log(change.measure.observed() / Math.max(0.1, change.measure.expected())) / 15);
        }
        if ((change.kind == Kind.LATENCY || change.kind == Kind.STATUS)
                && allChanges.stream()
                        .anyMatch(other -> other.service == change.service
                                && other.startsIncident
                                && other.role == CausalRole.FAILED_CALL)) {
            // The service is blocked on a dependency, so this change is a symptom.
            score -= 1;
        }
        return score
                - (allChanges.stream().anyMatch(other -> other.startsIncident && isFailedCallTo(change, other))
                        ? FAILED_CALL_TARGET_WEIGHT
                        : 0);
    }

    /** Whether the change is the complete silence of a service that handles requests. */
    private static boolean isSilentServer(SignalChange change) {
        return change.role == CausalRole.SILENT_SERVICE
                && change.service.series.containsKey(SignalSeries.Key.of(Signal.REQUESTS, ""));
    }

    /** Whether a failed call mentions the other change's service or port, or times out while that service is silent. */
    private boolean isFailedCallTo(SignalChange call, SignalChange other) {
        return (call.role == CausalRole.FAILED_CALL || call.role == CausalRole.RELAYED_FAILURE)
                && call.service != other.service
                && other.role != CausalRole.MISSING_MESSAGE
                && (mentionsServiceOrPort(call, other.service)
                        || (isSilentServer(other)
                                && other.fromMillis <= call.fromMillis
                                && other.overlaps(call)
                                && isTimeoutOfUnnamedTarget(call)));
    }

    private boolean isTimeoutOfUnnamedTarget(SignalChange call) {
        LoggedException thrown = call.series.exception;
        String text = call.series.message + (thrown == null ? "" : " " + thrown.headline() + " " + thrown.chainStart());
        return call.role == CausalRole.FAILED_CALL
                && TIMEOUT.matcher(text).find()
                && !PORT.matcher(text).find()
                && !DATA_STORE.matcher(text).find()
                && baseline.services.stream()
                        .noneMatch(service -> service != call.service && mentionsServiceOrPort(call, service));
    }

    private boolean mentionsServiceOrPort(SignalChange call, ServiceSignals.Service service) {
        return addressPatterns
                .computeIfAbsent(service, this::addressPattern)
                .matcher(call.evidence())
                .find();
    }

    /** Matches the service's name or a port from its startup messages, except as a segment of a URL path. */
    private Pattern addressPattern(ServiceSignals.Service service) {
        Stream<String> ports = service.seriesOf(Signal.MESSAGE).stream()
                .filter(candidate -> baseline.role(candidate) == CausalRole.START)
                .flatMap(candidate -> PORT.matcher(candidate.total.text).results())
                .map(candidate -> candidate.group(1));
        return Pattern.compile(Stream.concat(Stream.of(Pattern.quote(service.name)), ports)
                .collect(Collectors.joining("|", "(?i)(?<![^/]/)\\b(?:", ")\\b")));
    }

    /**
     * Returns the rare lines that the service logged just before the change, preferring deployment messages. Failures
     * and routine messages must not have occurred earlier; others, such as starts, at most three times.
     */
    private List<String> rareLinesBefore(SignalChange change) {
        long from = change.fromMillis - ErrorChangeDetector.ONSET_WINDOW_MILLIS;
        return change.service.seriesOf(Signal.MESSAGE).stream()
                .filter(candidate -> candidate != change.series
                        && candidate.timeline().countBefore(from)
                                <= (baseline.role(candidate).isFailure()
                                                || baseline.role(candidate) == CausalRole.ROUTINE
                                        ? 0
                                        : 3))
                .sorted(Comparator.comparing(candidate -> baseline.role(candidate) != CausalRole.RECONFIGURATION))
                .flatMap(candidate -> candidate.timeline().slice(from, change.fromMillis).buckets.stream()
                        .limit(1))
                .filter(candidate -> !candidate.text.isEmpty() && !candidate.text.equals(change.evidence()))
                .limit(CONTEXT_LINES_MAX)
                .sorted(Comparator.comparingLong(Bucket::first))
                .map(candidate -> LoggedException.truncatedFirstLine(candidate.text))
                .toList();
    }
}
