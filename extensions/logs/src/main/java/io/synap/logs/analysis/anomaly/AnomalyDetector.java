package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import io.synap.logs.mining.pattern.PatternLookup;
import io.synap.logs.mining.pattern.PatternSummary;
import io.synap.logs.query.records.FilteredLogScan.Progress;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Finds the anomalies among records. It keeps at most about 50 MB, and a few MB for a usual log. The order of the records does not
 * matter, unless the result names a limit. Confined to one thread.
 */
public final class AnomalyDetector {
    /**
     * @param windowMillis at least this wide; 0 lets the range decide
     * @param session {@code trace_id}, {@code thread} or the name of an attribute
     * @param zone in which days and weeks repeat
     * @param fromMillis earlier records are only the baseline
     * @param toMillis up to this time, a lack of records is a silence; {@link Long#MAX_VALUE} for the time of the last record
     * @param limit the most findings in the result
     */
    public record Options(
            AnomalySensitivity sensitivity,
            Set<Kind> kinds,
            long windowMillis,
            String session,
            ZoneId zone,
            long fromMillis,
            long toMillis,
            int limit) {
        public static final Options DEFAULT = of(AnomalySensitivity.MEDIUM, ZoneOffset.UTC);

        /** All kinds among all records. */
        public static Options of(AnomalySensitivity sensitivity, ZoneId zone) {
            return new Options(
                    sensitivity, EnumSet.allOf(Kind.class), 0, "trace_id", zone, Long.MIN_VALUE, Long.MAX_VALUE, 100);
        }
    }

    /**
     * @param findings errors first, and then by score
     * @param total with those beyond the limit
     * @param kinds how many there are of each
     * @param limitsReached what was left out to bound the memory and the time, as sentences
     */
    public record Result(
            List<AnomalyFinding> findings,
            int total,
            Map<String, Long> kinds,
            long records,
            long windowMs,
            List<String> limitsReached) {}

    static final Comparator<AnomalyFinding> ORDER = Comparator.comparing((AnomalyFinding each) -> !each.isOfError())
            .thenComparingDouble(each -> -each.score())
            .thenComparingLong(AnomalyFinding::fromMs)
            .thenComparing(AnomalyFinding::toString);

    private final Set<String> limits = new TreeSet<>();
    private final PatternLookup known;
    private final Options options;
    private final TimeBucketCounts counts;
    private final SessionAnomalyDetector sessions;
    private final ValueOutlierDetector values;
    private long records;

    /** @param known tells which patterns are older than the records, and which are ignored */
    public AnomalyDetector(PatternLookup known, Options options) {
        this.known = known;
        this.options = options;
        counts = new TimeBucketCounts(known, limits);
        sessions = new SessionAnomalyDetector(options.session(), options.sensitivity(), limits);
        values = new ValueOutlierDetector(options, limits);
    }

    public void add(Found record) {
        if (record.entry().continuation()) {
            return;
        }
        records++;
        LogCountSeries pattern = counts.add(record);
        if (pattern != null && options.kinds().contains(Kind.SESSION)) {
            sessions.add(record, pattern);
        }
        // The variables of rare patterns would take the room of those that can be judged.
        if (pattern != null
                && options.kinds().contains(Kind.VALUE)
                && known.find(pattern.id)
                        .map(each -> each.count() >= ValueOutlierDetector.VALUES_MIN)
                        .orElse(true)) {
            values.add(record, pattern);
        }
    }

    /** @param progress can end the comparison of counts; the result then names that as a limit */
    public Result result(Progress progress) {
        if (records == 0) {
            return new Result(List.of(), 0, Map.of(), 0, options.windowMillis(), List.of());
        }
        AnomalyTimeWindows windows = AnomalyTimeWindows.of(counts, options, limits);
        List<AnomalyFinding> all = new ArrayList<>();
        if (options.kinds().contains(Kind.NEW_PATTERN)) {
            all.addAll(NewPatternDetector.findings(counts, known, options, windows.widthMillis()));
        }
        all.addAll(AnomalyDeduplicator.besides(
                all, new RateAnomalyDetector(counts, windows, options.sensitivity(), limits).findings(all, progress)));
        // A small change shows only over a longer time.
        List<AnomalyFinding> slow =
                new RateAnomalyDetector(counts, windows.wider(), options.sensitivity(), limits).findings(all, progress);
        all.addAll(AnomalyDeduplicator.besides(
                all, slow.stream().filter(each -> each.kind() == Kind.FREQUENCY).toList()));
        all.addAll(sessions.findings(windows.startMillis(), windows.endMillis()));
        all.addAll(values.findings());
        List<AnomalyFinding> single = all.stream()
                .filter(each -> options.kinds().contains(each.kind())
                        && each.overlaps(options.fromMillis(), options.toMillis()))
                .filter(each -> each.patternId() == null
                        || !known.find(each.patternId())
                                .map(PatternSummary::ignored)
                                .orElse(false))
                .sorted(ORDER)
                .toList();
        List<AnomalyFinding> wanted = AnomalyDeduplicator.grouped(single, windows.widthMillis());
        return new Result(
                wanted.stream().limit(options.limit()).toList(),
                wanted.size(),
                wanted.stream()
                        .collect(
                                Collectors.groupingBy(each -> each.kind().text(), TreeMap::new, Collectors.counting())),
                records,
                windows.widthMillis(),
                List.copyOf(limits));
    }
}
