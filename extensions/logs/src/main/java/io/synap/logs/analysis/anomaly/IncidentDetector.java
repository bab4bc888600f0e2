package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.analysis.anomaly.SignalSeries.Cell;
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

/** Groups the changes of all services into incidents, and orders each from cause to symptom. Confined to one thread. */
final class IncidentDetector {
    private static final int INCIDENTS_MAX = 50;
    private static final int CHANGES_MAX = 100;
    /** A change that begins so long after the one before it starts another incident, also if the first goes on. */
    private static final long SPREAD_MILLIS = 900_000;

    private static final int CONTEXT_LINES_MAX = 3;
    private static final int PAUSED_NAMES_MAX = 10;
    private static final Pattern TIMEOUT = Pattern.compile("(?i)time(?:d ?)?out|aborterror|deadline exceeded");
    private static final Pattern DATA_STORE = Pattern.compile("(?i)sql|query|database|jdbc|psycopg|redis|mongo");
    private static final Pattern PORT = Pattern.compile("(?i)(?:port\\W{1,3}|[\\w\\] ]:)(\\d{4,5})\\b");

    private final ChangeBaseline baseline;
    private final List<ErrorChangeDetector> errors = new ArrayList<>();
    private final Map<ServiceSignals.Service, Pattern> addresses = new HashMap<>();

    IncidentDetector(ChangeBaseline baseline) {
        this.baseline = baseline;
    }

    /** Those that reach into the examined range, the largest first. Call it once. */
    List<LogIncident> incidents(Progress progress, Set<String> limits) {
        List<SignalChange> all = new ArrayList<>();
        for (ServiceSignals.Service service : baseline.services) {
            if (!progress.goesOn(1)) {
                limits.add("The time ended before all services were examined for incidents.");
                break;
            }
            errors.add(new ErrorChangeDetector(baseline, service));
            all.addAll(errors.getLast().changes());
            all.addAll(new RequestChangeDetector(baseline, service).changes());
            all.addAll(new SilenceChangeDetector(baseline, service).changes());
        }
        all.removeIf(this::isIgnored);
        all.sort(Comparator.comparingLong(each -> each.fromMillis));
        List<List<SignalChange>> groups = new ArrayList<>();
        for (SignalChange change :
                all.stream().filter(each -> each.startsIncident).toList()) {
            if (groups.isEmpty()
                    || change.fromMillis
                            > Math.min(
                                    end(groups.getLast()) + ErrorChangeDetector.LEAD_MILLIS,
                                    groups.getLast().stream()
                                            .mapToLong(IncidentDetector::reach)
                                            .max()
                                            .orElseThrow())) {
                groups.add(new ArrayList<>());
            }
            groups.getLast().add(change);
        }
        groups.removeIf(each -> end(each) <= baseline.options.fromMillis());
        groups.sort(Comparator.comparingDouble(
                group -> -group.stream().mapToDouble(IncidentDetector::size).sum()));
        if (groups.size() > INCIDENTS_MAX) {
            limits.add("Only the " + INCIDENTS_MAX + " largest incidents are listed.");
        }
        all.removeIf(each -> each.startsIncident);
        return IntStream.range(0, Math.min(groups.size(), INCIDENTS_MAX))
                .mapToObj(i -> incident(i + 1, groups.get(i), all))
                .toList();
    }

    /** Until when a later change belongs to the same incident. One with little evidence can be chance. */
    private static long reach(SignalChange change) {
        boolean isCertain = change.measure.score() > 1 || change.role.isCrash();
        return change.fromMillis
                + change.resolutionMillis()
                + (isCertain ? SPREAD_MILLIS : 2 * ErrorChangeDetector.LEAD_MILLIS);
    }

    private boolean isIgnored(SignalChange change) {
        List<String> ids = Stream.concat(change.series.patternIds.stream(), Stream.of(change.series.key.patternId()))
                .filter(each -> !each.isEmpty())
                .toList();
        return !ids.isEmpty()
                && ids.stream()
                        .allMatch(id -> baseline.known
                                .find(id)
                                .map(PatternSummary::ignored)
                                .orElse(false));
    }

    private static double size(SignalChange change) {
        return change.measure.score()
                * (change.kind == Kind.SILENCE || change.level.compareTo(LogEntryLevel.ERROR) >= 0 ? 3 : 1);
    }

    private static long end(List<SignalChange> changes) {
        return changes.stream().mapToLong(each -> each.toMillis).max().orElseThrow();
    }

    /** A silence, or a rise of a steady signal, can seem to begin before its cause. */
    private static long latestStart(SignalChange change) {
        return change.fromMillis
                + (change.kind == Kind.SILENCE && !change.isPeriodic
                        ? (long) change.pauseMillis
                        : change.resolutionMillis());
    }

    private LogIncident incident(int number, List<SignalChange> sustained, List<SignalChange> weak) {
        SignalChange first = Collections.min(sustained, Comparator.comparingLong(IncidentDetector::latestStart));
        long onset = latestStart(first);
        long end = end(sustained);
        List<SignalChange> changes = new ArrayList<>(sustained);
        weak.stream()
                .filter(each -> each.fromMillis < Math.min(end, onset + SPREAD_MILLIS)
                        && each.toMillis > onset
                        && each.fromMillis > onset - SPREAD_MILLIS)
                .forEach(changes::add);
        weak.removeAll(changes);
        for (ErrorChangeDetector service : errors) {
            // The rare messages of a service, such as the lines of a shutdown, are one finding.
            List<SignalChange> rare = service.around(onset, end).stream()
                    .filter(each ->
                            !isIgnored(each) && changes.stream().noneMatch(other -> other.series == each.series))
                    .sorted(Comparator.comparingDouble(each -> -weight(each, onset, sustained)))
                    .toList();
            rare.forEach(each -> rare.getFirst().patternIds.add(each.series.patternId));
            rare.stream().limit(1).forEach(changes::add);
        }
        List<SignalChange> ranked = ranked(
                changes.stream()
                        .sorted(Comparator.comparingDouble(each -> -each.role.weight))
                        .limit(CHANGES_MAX)
                        .toList(),
                onset);
        mergePauses(ranked);
        long began = ranked.getFirst().startsIncident
                ? first.fromMillis
                : Math.min(first.fromMillis, ranked.getFirst().fromMillis);
        Set<ServiceSignals.Service> introduced = new HashSet<>();
        List<AnomalyFinding> findings = new ArrayList<>();
        for (SignalChange each : ranked) {
            findings.add(each.finding(
                    number, began, introduced.add(each.service) ? precedingLines(each) : List.of(), baseline.known));
        }
        return new LogIncident(began, end, findings);
    }

    /** While most routine records are missing, the first silence stands for those that begin and end with it. */
    private void mergePauses(List<SignalChange> ranked) {
        for (SignalChange pause : ranked.stream().filter(this::isPause).toList()) {
            List<SignalChange> parts = ranked.stream()
                    .filter(each -> each.kind == Kind.SILENCE
                            && each.overlaps(pause)
                            && each.isOngoing == pause.isOngoing
                            && each.fromMillis >= pause.fromMillis - ErrorChangeDetector.LEAD_MILLIS
                            && each.toMillis <= pause.toMillis + 2 * ErrorChangeDetector.LEAD_MILLIS)
                    .toList();
            if (parts.size() > 1 && parts.contains(pause)) {
                List<SignalChange> others = parts.subList(1, parts.size());
                others.forEach(each -> parts.getFirst().patternIds.addAll(each.patternIds));
                List<String> names = others.stream()
                        .map(each -> each.service.name)
                        .distinct()
                        .sorted()
                        .toList();
                parts.getFirst().explanation += names.stream()
                        .limit(PAUSED_NAMES_MAX)
                        .collect(Collectors.joining(
                                ", ",
                                " The pause also affected ",
                                names.size() > PAUSED_NAMES_MAX ? " and others." : "."));
                ranked.removeAll(others);
            }
        }
    }

    private boolean isPause(SignalChange change) {
        return change.kind == Kind.SILENCE
                && 3
                                * baseline.routine.between(change.fromMillis, change.toMillis)
                                / (double) (change.toMillis - change.fromMillis)
                        < baseline.routine.before(change.fromMillis)
                                / (double) (change.fromMillis - baseline.startMillis);
    }

    /** A further change of the same service or role adds less, so the first few show different explanations. */
    private List<SignalChange> ranked(List<SignalChange> changes, long onset) {
        Map<SignalChange, Double> weights = new LinkedHashMap<>();
        changes.forEach(each -> weights.put(each, weight(each, onset, changes)));
        List<SignalChange> ranked = new ArrayList<>();
        while (!weights.isEmpty()) {
            SignalChange best = Collections.max(weights.entrySet(), Map.Entry.comparingByValue())
                    .getKey();
            ranked.add(best);
            weights.remove(best);
            weights.replaceAll((other, weight) -> weight - similarity(best, other));
        }
        return ranked;
    }

    private static double similarity(SignalChange one, SignalChange other) {
        LoggedException first = one.series.exception;
        LoggedException second = other.series.exception;
        boolean isSameError = one.role == other.role
                && first != null
                && second != null
                && first.type().equals(second.type())
                && first.wording().equals(second.wording());
        return (one.service == other.service ? 0.5 : 0) + (one.role == other.role ? 0.7 : 0) + (isSameError ? 1.5 : 0);
    }

    /** A few records can be there by chance, the more so the further they are from the start. The last ones of a service are not. */
    private static double doubt(SignalChange change, long onset, List<SignalChange> all) {
        long until =
                Math.max(change.toMillis + ErrorChangeDetector.LEAD_MILLIS, end(all) - ErrorChangeDetector.LEAD_MILLIS);
        boolean isLast = change.service.timeline(Signal.ROUTINE, "").between(change.toMillis + 5000, until) == 0
                && (change.role == CausalRole.STOP
                        || (change.role.isFailure()
                                && all.stream()
                                        .anyMatch(other -> other.service == change.service
                                                && other.role == CausalRole.SILENT_SERVICE
                                                && other.example.last() - change.toMillis < 1000)));
        if (isLast) {
            return 0;
        }
        if (change.records >= 3 && change.toMillis - change.fromMillis >= RateRiseScan.SUSTAINED_MILLIS) {
            return change.role == CausalRole.SLOW_OPERATION ? 1.5 : 0.5;
        }
        double distance = Math.min(1, (double) Math.abs(change.fromMillis - onset) / ErrorChangeDetector.LEAD_MILLIS);
        return 1.5 * distance + (change.role.isCrash() ? 0.5 : change.role == CausalRole.SLOW_OPERATION ? 2.2 : 1.2);
    }

    private double weight(SignalChange change, long onset, List<SignalChange> all) {
        double weight = change.role.weight;
        // A server often slows down its callers before it hangs.
        long first = isSilentServer(change)
                ? all.stream()
                        .filter(each -> each.startsIncident && each.kind != Kind.LATENCY)
                        .mapToLong(IncidentDetector::latestStart)
                        .min()
                        .orElse(onset)
                : onset;
        // The order of two changes counts only as far as their timestamps and rates resolve it.
        double late = (double) (change.fromMillis - first - change.resolutionMillis()) - 2 * change.pauseMillis;
        weight -= Math.clamp(late / ErrorChangeDetector.LEAD_MILLIS, 0, 1.5);
        weight += change.kind == Kind.LATENCY ? 0 : Math.min(0.3, Math.log(change.measure.score()) / 5);
        if (change.kind == Kind.FREQUENCY && change.measure.observed() < 10 * change.measure.expected()) {
            weight -= 1;
        }
        if (!change.startsIncident && change.series.key.signal() == Signal.MESSAGE && change.kind != Kind.SILENCE) {
            weight -= doubt(change, onset, all);
        }
        if (change.kind == Kind.SILENCE || change.kind == Kind.LATENCY || change.kind == Kind.STATUS) {
            weight += (change.isPeriodic && change.pauseMillis <= RateRiseScan.SUSTAINED_MILLIS ? 0.6 : 0)
                    + (all.stream().anyMatch(other -> blames(other, change)) ? 0.6 : 0);
        }
        if (change.kind == Kind.LATENCY) {
            // Callers add their own time, so the factor is greatest where the delay arises.
            weight +=
                    Math.min(0.6, Math.log(change.measure.observed() / Math.max(0.1, change.measure.expected())) / 15);
        }
        if ((change.kind == Kind.LATENCY || change.kind == Kind.STATUS)
                && all.stream()
                        .anyMatch(other -> other.service == change.service
                                && other.startsIncident
                                && other.role == CausalRole.FAILED_CALL)) {
            // The service waits for another one.
            weight -= 1;
        }
        return weight - (all.stream().anyMatch(other -> other.startsIncident && blames(change, other)) ? 0.6 : 0);
    }

    private static boolean isSilentServer(SignalChange change) {
        return change.role == CausalRole.SILENT_SERVICE
                && change.service.series.containsKey(SignalSeries.Key.of(Signal.REQUESTS, ""));
    }

    /** Whether a failed call names the service of the other change or its port, or times out since that server is silent. */
    private boolean blames(SignalChange call, SignalChange other) {
        return (call.role == CausalRole.FAILED_CALL || call.role == CausalRole.RELAYED_FAILURE)
                && call.service != other.service
                && other.role != CausalRole.MISSING_MESSAGE
                && (names(call, other.service)
                        || (isSilentServer(other)
                                && other.fromMillis <= call.fromMillis
                                && other.overlaps(call)
                                && isTimeoutWithoutPeer(call)));
    }

    private boolean isTimeoutWithoutPeer(SignalChange call) {
        LoggedException thrown = call.series.exception;
        String text = call.series.message + (thrown == null ? "" : " " + thrown.headline() + " " + thrown.chainStart());
        return call.role == CausalRole.FAILED_CALL
                && TIMEOUT.matcher(text).find()
                && !PORT.matcher(text).find()
                && !DATA_STORE.matcher(text).find()
                && baseline.services.stream().noneMatch(each -> each != call.service && names(call, each));
    }

    private boolean names(SignalChange call, ServiceSignals.Service service) {
        return addresses
                .computeIfAbsent(service, this::address)
                .matcher(call.evidence())
                .find();
    }

    private Pattern address(ServiceSignals.Service service) {
        Stream<String> ports = service.all(Signal.MESSAGE).stream()
                .filter(each -> baseline.role(each) == CausalRole.START)
                .flatMap(each -> PORT.matcher(each.total.text).results())
                .map(each -> each.group(1));
        return Pattern.compile(Stream.concat(Stream.of(Pattern.quote(service.name)), ports)
                .collect(Collectors.joining("|", "(?i)(?<![^/]/)\\b(?:", ")\\b")));
    }

    /** The rare records of its service just before it, such as those of a deployment. */
    private List<String> precedingLines(SignalChange change) {
        long from = change.fromMillis - ErrorChangeDetector.LEAD_MILLIS;
        return change.service.all(Signal.MESSAGE).stream()
                .filter(each -> each != change.series
                        && each.timeline().before(from)
                                <= (baseline.role(each).isFailure() || baseline.role(each) == CausalRole.ROUTINE
                                        ? 0
                                        : 3))
                .sorted(Comparator.comparing(each -> baseline.role(each) != CausalRole.RECONFIGURATION))
                .flatMap(each -> each.timeline().slice(from, change.fromMillis).cells.stream()
                        .limit(1))
                .filter(each -> !each.text.isEmpty() && !each.text.equals(change.evidence()))
                .limit(CONTEXT_LINES_MAX)
                .sorted(Comparator.comparingLong(Cell::first))
                .map(each -> LoggedException.firstLine(each.text))
                .toList();
    }
}
