package io.synap.alerting.rule;

import io.synap.alerting.notification.AlertMatch;
import io.synap.logs.query.index.LogSearchIndex;
import io.synap.logs.query.logql.LabeledLogLine;
import io.synap.logs.query.logql.LogQlLineSource;
import io.synap.logs.query.logql.LogQlMetricResult;
import io.synap.logs.query.logql.LogQlQuery;
import io.synap.logs.query.logql.LogQlSeries;
import io.synap.logs.query.logql.QueryTimeSteps;
import io.synap.logs.query.loki.IndexedLogQlSource;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Compares a LogQL metric query with a threshold. Each series is an alert group. Confined to one thread at a time,
 * which may block.
 */
final class LogQlAlertCondition implements AlertCondition {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int STEPS_MAX = 200;

    /** The timeout of a search's wait for the index to catch up. */
    private static final long INDEX_WAIT_MILLIS = 1000;

    /** An arbitrary evaluation time, used to discover the query's ranges without reading data. */
    private static final long PROBE_NANOS = 4_000_000_000_000_000_000L;

    private static final Pattern QUOTED = Pattern.compile("\"(?:\\\\.|[^\"\\\\])*+\"|`[^`]*`");

    private final LogProjectStore store;
    private final LogSearchIndex index;
    private final String project;
    private final AlertConditionSpec spec;

    /** Whether missing lines can satisfy the condition. */
    private final boolean canFireOnMissingLines;

    private long shortestRangeMillis = Long.MAX_VALUE;
    private long lookbackMillis;
    private boolean hasTimedOut;

    /**
     * Creates the condition, and runs its query once without data to learn its time ranges.
     *
     * @throws SynapException INVALID_ARGUMENT if the query is invalid
     */
    LogQlAlertCondition(LogProjectStore store, LogSearchIndex index, String project, AlertConditionSpec spec) {
        this.store = store;
        this.index = index;
        this.project = project;
        this.spec = spec;
        boolean holdsWithoutLines =
                parseQuery().metrics(this::recordScanRange, QueryTimeSteps.at(PROBE_NANOS)).series().stream()
                        .anyMatch(series -> spec.meetsThreshold(series.value(0)));
        // Besides the rule's operator, a "<" comparison in the query, outside string literals, can also match low
        // values.
        canFireOnMissingLines = holdsWithoutLines
                || List.of("lt", "lte", "eq").contains(spec.operator())
                || QUOTED.matcher(spec.query()).replaceAll("").contains("<");
    }

    /**
     * Parses the query on each use. Compiled regular expressions can take megabytes, too much to cache for thousands of
     * rules.
     */
    private LogQlQuery parseQuery() {
        return LogQlQuery.parse(spec.query());
    }

    /** A line source that returns no lines, and only records the time ranges that the query scans. */
    private boolean recordScanRange(
            LogQlLineSource.Scan scan, LogQlLineSource.Order order, Predicate<LabeledLogLine> reader) {
        shortestRangeMillis =
                Math.min(shortestRangeMillis, Math.ceilDiv(scan.toNanos() - scan.fromNanos(), NANOS_PER_MILLI));
        lookbackMillis = Math.max(lookbackMillis, Math.ceilDiv(PROBE_NANOS - scan.fromNanos(), NANOS_PER_MILLI));
        return true;
    }

    @Override
    public Optional<Outcome> evaluate(EvaluationContext context) {
        if (index.awaitedLag(project).millis() > spec.delayMs() + INDEX_WAIT_MILLIS) {
            return Optional.empty();
        }
        // The watermark is the time up to which received lines have been processed.
        long endMillis = context.watermarkMillis() - spec.delayMs();
        IndexedLogQlSource source = new IndexedLogQlSource(store, index, project, QUERY_TIMEOUT);
        long startNanos = System.nanoTime();
        // Evaluate only the latest instant (span 0) if missing lines can fire the alert, or if the previous query timed
        // out.
        LogQlMetricResult result = parseQuery()
                .metrics(
                        source,
                        steps(
                                endMillis,
                                canFireOnMissingLines || hasTimedOut
                                        ? 0
                                        : context.watermarkMillis() - context.previousWatermarkMillis()));
        hasTimedOut = System.nanoTime() - startNanos > QUERY_TIMEOUT.toNanos();
        if (result.isPartial()) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, String.join(" ", source.warnings()));
        }
        List<AlertMatch> matches = new ArrayList<>();
        for (LogQlSeries series : result.series()) {
            SortedMap<String, String> labels = AlertMatch.truncateLabels(series.labels());
            // Skips a series whose low value may be due to an ingestion outage. Otherwise reports the latest step that
            // meets the threshold.
            if (!canFireOnMissingLines || context.isAbsenceReliable(labels, endMillis - lookbackMillis)) {
                IntStream.range(0, result.steps().count())
                        .filter(step -> series.has(step) && spec.meetsThreshold(series.value(step)))
                        .max()
                        .ifPresent(step -> matches.add(toMatch(labels, series.value(step))));
            }
        }
        return Optional.of(Outcome.limited(matches, context));
    }

    @Override
    public long outageEffectMillis() {
        return canFireOnMissingLines ? 0 : lookbackMillis + spec.delayMs();
    }

    /** Returns query steps that cover the time since the last evaluation, so that a burst in between is detected. */
    private QueryTimeSteps steps(long endMillis, long spanMillis) {
        long step = Math.max(1, Math.min(spanMillis, shortestRangeMillis));
        long count = Math.clamp(Math.ceilDiv(spanMillis, step), 1, STEPS_MAX);
        return QueryTimeSteps.of(
                (endMillis - (count - 1) * step) * NANOS_PER_MILLI,
                endMillis * NANOS_PER_MILLI,
                step * NANOS_PER_MILLI);
    }

    private AlertMatch toMatch(SortedMap<String, String> labels, double value) {
        String summary = "the query gives " + AlertCondition.formatNumber(value) + " (" + spec.operator() + " "
                + AlertCondition.formatNumber(spec.threshold()) + ")";
        // JSON has no infinity.
        return new AlertMatch(labels, Math.clamp(value, -Double.MAX_VALUE, Double.MAX_VALUE), summary, "");
    }
}
