package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.mining.pattern.PatternActivity;
import io.synap.logs.mining.pattern.PatternLookup;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The new patterns, changes of frequency and silences of the last minutes. It reads the counts that are stored with the patterns,
 * and no record. The baseline is the last two hours, minute by minute; what also happened a day
 * earlier is no finding. Confined to one thread, which may wait.
 */
public final class RecentAnomalyDetector {
    private static final long MINUTE_MILLIS = 60_000;
    private static final long HOUR_MILLIS = 60 * MINUTE_MILLIS;
    private static final long HISTORY_MILLIS = 2 * HOUR_MILLIS;
    /** Until the records cover this time, every pattern is new. */
    private static final long LEARNING_MILLIS = 10 * MINUTE_MILLIS;

    /** A shipper can be so far behind. */
    private static final long LATE_MILLIS = 3 * MINUTE_MILLIS;

    private static final int FINDINGS_MAX = 100;
    private static final int PATTERNS_MAX = 1000;

    private final long nowMillis;
    private final long fromMillis;
    private final AnomalySensitivity sensitivity;
    /** The most frequent patterns, and the latest form of each. */
    private final Map<String, PatternActivity> active = new HashMap<>();

    private final Map<String, PatternSummary> appeared = new HashMap<>();
    private long startMillis = Long.MAX_VALUE;
    private long recordsBefore;

    RecentAnomalyDetector(long nowMillis, Duration window, AnomalySensitivity sensitivity) {
        this.nowMillis = nowMillis;
        this.fromMillis = nowMillis - Math.min(window.toMillis(), HOUR_MILLIS);
        this.sensitivity = sensitivity;
    }

    /**
     * At most 100 findings that reach into the window before the present, errors first.
     *
     * @param window at most an hour counts
     * @throws io.synap.protocol.error.SynapException PROJECT_NOT_FOUND
     */
    public static List<AnomalyFinding> recent(
            LogProjectStore store, String project, Duration window, AnomalySensitivity sensitivity) {
        LogProjectRooms rooms = store.rooms(project);
        RecentAnomalyDetector recent = new RecentAnomalyDetector(store.nowMillis(), window, sensitivity);
        new StoredPatternReader(rooms)
                .activeSince(recent.nowMillis - HISTORY_MILLIS - AnomalyTimeWindows.DAY_MILLIS)
                .forEach(recent::add);
        return recent.findings();
    }

    void add(PatternActivity activity) {
        PatternSummary pattern = activity.pattern();
        long first = Objects.requireNonNullElse(pattern.firstSeenMs(), Long.MAX_VALUE);
        startMillis = Math.min(startMillis, first);
        recordsBefore += first < fromMillis ? pattern.count() : 0;
        if (pattern.ignored()) {
            return;
        }
        if (first >= nowMillis - HISTORY_MILLIS && first <= nowMillis) {
            appeared.put(pattern.id(), pattern);
        }
        if (Objects.requireNonNullElse(pattern.lastSeenMs(), 0L) >= nowMillis - HISTORY_MILLIS) {
            active.put(pattern.id(), activity);
        }
        if (active.size() > 2 * PATTERNS_MAX) {
            active.values().stream()
                    .map(PatternActivity::pattern)
                    .sorted(Comparator.comparingLong(PatternSummary::count))
                    .limit(PATTERNS_MAX)
                    .toList()
                    .forEach(each -> active.remove(each.id()));
        }
    }

    List<AnomalyFinding> findings() {
        if (startMillis > nowMillis - LEARNING_MILLIS) {
            return List.of();
        }
        long start = Math.max(startMillis, nowMillis - HISTORY_MILLIS) / MINUTE_MILLIS * MINUTE_MILLIS;
        AnomalyTimeWindows windows = new AnomalyTimeWindows(
                start, MINUTE_MILLIS, (int) ((nowMillis - start) / MINUTE_MILLIS) + 1, nowMillis, ZoneOffset.UTC);
        TimeBucketCounts counts = new TimeBucketCounts(new PatternLookup(Map.of(), Map.of()), new HashSet<>());
        counts.stepMillis = MINUTE_MILLIS;
        for (PatternActivity each : active.values()) {
            LogCountSeries series = series(each.pattern());
            series.cells = new TreeMap<>();
            for (PatternActivity.Span span : each.spans()) {
                if (span.widthMillis() == MINUTE_MILLIS && span.startMillis() >= start) {
                    for (LogCountBucket cell : List.of(
                            series.all,
                            counts.cell(series.cells, span.startMillis()),
                            counts.cell(counts.total, span.startMillis()))) {
                        cell.add(span.count(), span.startMillis(), span.startMillis() + MINUTE_MILLIS - 1);
                    }
                }
            }
            counts.patterns.put(series.id, series);
        }
        List<AnomalyFinding> fresh = fresh();
        Stream<AnomalyFinding> changes = new RateAnomalyDetector(counts, windows, sensitivity, new HashSet<>())
                .findings(fresh, share -> true).stream()
                        .filter(each -> each.toMs() > fromMillis && !wasSoYesterday(each))
                        .filter(each ->
                                fresh.stream().noneMatch(other -> Objects.equals(other.patternId(), each.patternId())));
        return Stream.of(fresh.stream(), changes, silencesOfAll(counts, windows))
                .flatMap(each -> each)
                .sorted(AnomalyDetector.ORDER)
                .limit(FINDINGS_MAX)
                .toList();
    }

    /** While the whole project is silent, none of its patterns is missed. The stored counts do not tell the sources. */
    private Stream<AnomalyFinding> silencesOfAll(TimeBucketCounts ofPatterns, AnomalyTimeWindows windows) {
        LogCountSeries project = new LogCountSeries("", null);
        project.cells = ofPatterns.total;
        for (LogCountSeries each : ofPatterns.patterns.values()) {
            project.all.addAll(each.all);
            project.level = each.level.compareTo(project.level) > 0 ? each.level : project.level;
        }
        TimeBucketCounts counts = new TimeBucketCounts(new PatternLookup(Map.of(), Map.of()), new HashSet<>());
        counts.sources.put(project.id, project);
        return new RateAnomalyDetector(counts, windows, sensitivity, new HashSet<>())
                .findings(List.of(), share -> true).stream()
                        .filter(each -> each.kind() == Kind.SILENCE && each.toMs() > fromMillis)
                        .filter(each -> each.toMs() - each.fromMs() >= LATE_MILLIS && !wasSoYesterday(each));
    }

    private static LogCountSeries series(PatternSummary pattern) {
        LogCountSeries series = new LogCountSeries(pattern.id(), pattern.template());
        series.level = LogEntryLevel.of(pattern.severity());
        return series;
    }

    private List<AnomalyFinding> fresh() {
        // Those of the first minutes were new because everything was.
        List<PatternSummary> late = appeared.values().stream()
                .filter(each -> first(each) >= startMillis + LEARNING_MILLIS)
                .toList();
        double interval = (double) recordsBefore
                / (double) (1
                        + late.stream().filter(each -> first(each) < fromMillis).count());
        return late.stream()
                .filter(each -> first(each) >= fromMillis)
                .<AnomalyFinding>mapMulti((each, out) -> {
                    LogCountSeries series = series(each);
                    series.all.add(each.count(), first(each), Objects.requireNonNullElse(each.lastSeenMs(), nowMillis));
                    if (interval >= NewPatternDetector.threshold(series.level, sensitivity)) {
                        out.accept(
                                NewPatternDetector.finding(series, series.all, recordsBefore, interval, sensitivity));
                    }
                })
                .sorted(AnomalyDetector.ORDER)
                .limit(FINDINGS_MAX)
                .toList();
    }

    private static long first(PatternSummary pattern) {
        return Objects.requireNonNullElse(pattern.firstSeenMs(), 0L);
    }

    /** Whether the pattern, or else the project, had about the same rate in the hour after this time a day earlier. */
    private boolean wasSoYesterday(AnomalyFinding finding) {
        List<PatternActivity> patterns = finding.patternId() == null
                ? List.copyOf(active.values())
                : Optional.ofNullable(active.get(finding.patternId())).stream().toList();
        long hour = Math.ceilDiv(finding.fromMs() - AnomalyTimeWindows.DAY_MILLIS - 5 * MINUTE_MILLIS, HOUR_MILLIS)
                * HOUR_MILLIS;
        if (patterns.stream().allMatch(each -> first(each.pattern()) > hour) || finding.kind() == Kind.MIX) {
            return false;
        }
        double perMinute = patterns.stream()
                        .flatMap(each -> each.spans().stream())
                        .filter(each -> each.widthMillis() <= HOUR_MILLIS
                                && Math.floorDiv(each.startMillis(), HOUR_MILLIS) * HOUR_MILLIS == hour)
                        .mapToDouble(each -> (double) each.count())
                        .sum()
                / 60;
        return finding.observed() > finding.expected()
                ? perMinute * 2 >= finding.observed()
                : perMinute <= finding.observed() * 2;
    }
}
