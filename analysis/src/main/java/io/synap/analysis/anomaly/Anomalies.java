package io.synap.analysis.anomaly;

import io.synap.analysis.anomaly.Finding.Kind;
import io.synap.analysis.pattern.KnownPatterns;
import io.synap.analysis.pattern.PatternSummary;
import io.synap.analysis.records.RecordQuery.Found;
import io.synap.analysis.records.Selection.Progress;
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
public final class Anomalies {
    /**
     * @param windowMillis at least this wide; 0 lets the range decide
     * @param session {@code trace_id}, {@code thread} or the name of an attribute
     * @param zone in which days and weeks repeat
     * @param fromMillis earlier records are only the baseline
     * @param toMillis up to this time, a lack of records is a silence; {@link Long#MAX_VALUE} for the time of the last record
     * @param limit the most findings in the result
     */
    public record Options(
            Sensitivity sensitivity,
            Set<Kind> kinds,
            long windowMillis,
            String session,
            ZoneId zone,
            long fromMillis,
            long toMillis,
            int limit) {
        public static final Options DEFAULT = of(Sensitivity.MEDIUM, ZoneOffset.UTC);

        /** All kinds among all records. */
        public static Options of(Sensitivity sensitivity, ZoneId zone) {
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
            List<Finding> findings,
            int total,
            Map<String, Long> kinds,
            long records,
            long windowMs,
            List<String> limitsReached) {}

    static final Comparator<Finding> ORDER = Comparator.comparing((Finding each) -> !each.isOfError())
            .thenComparingDouble(each -> -each.score())
            .thenComparingLong(Finding::fromMs)
            .thenComparing(Finding::toString);

    private final Set<String> limits = new TreeSet<>();
    private final KnownPatterns known;
    private final Options options;
    private final Counts counts;
    private final Sessions sessions;
    private final Values values;
    private long records;

    /** @param known tells which patterns are older than the records, and which are ignored */
    public Anomalies(KnownPatterns known, Options options) {
        this.known = known;
        this.options = options;
        counts = new Counts(known, limits);
        sessions = new Sessions(options.session(), options.sensitivity(), limits);
        values = new Values(options, limits);
    }

    public void add(Found record) {
        if (record.entry().continuation()) {
            return;
        }
        records++;
        Series pattern = counts.add(record);
        if (pattern != null && options.kinds().contains(Kind.SESSION)) {
            sessions.add(record, pattern);
        }
        // The variables of rare patterns would take the room of those that can be judged.
        if (pattern != null
                && options.kinds().contains(Kind.VALUE)
                && known.find(pattern.id)
                        .map(each -> each.count() >= Values.VALUES_MIN)
                        .orElse(true)) {
            values.add(record, pattern);
        }
    }

    /** @param progress can end the comparison of counts; the result then names that as a limit */
    public Result result(Progress progress) {
        if (records == 0) {
            return new Result(List.of(), 0, Map.of(), 0, options.windowMillis(), List.of());
        }
        Windows windows = Windows.of(counts, options, limits);
        List<Finding> all = new ArrayList<>();
        if (options.kinds().contains(Kind.NEW_PATTERN)) {
            all.addAll(NewPatterns.findings(counts, known, options, windows.widthMillis()));
        }
        all.addAll(Incidents.besides(
                all, new Rates(counts, windows, options.sensitivity(), limits).findings(all, progress)));
        // A small change shows only over a longer time.
        List<Finding> slow = new Rates(counts, windows.wider(), options.sensitivity(), limits).findings(all, progress);
        all.addAll(Incidents.besides(
                all, slow.stream().filter(each -> each.kind() == Kind.FREQUENCY).toList()));
        all.addAll(sessions.findings(windows.startMillis(), windows.endMillis()));
        all.addAll(values.findings());
        List<Finding> single = all.stream()
                .filter(each -> options.kinds().contains(each.kind())
                        && each.overlaps(options.fromMillis(), options.toMillis()))
                .filter(each -> each.patternId() == null
                        || !known.find(each.patternId())
                                .map(PatternSummary::ignored)
                                .orElse(false))
                .sorted(ORDER)
                .toList();
        List<Finding> wanted = Incidents.grouped(single, windows.widthMillis());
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
