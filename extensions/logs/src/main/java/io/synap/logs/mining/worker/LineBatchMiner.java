package io.synap.logs.mining.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.logs.mining.pattern.LogPatternRegistry;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogRecord;
import io.synap.logs.store.LokiStreamLabels;
import io.synap.logs.store.RawLineBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.slf4j.LoggerFactory;

/**
 * Turns the lines of one batch into records. A line that fails parsing or mining is stored intact, without a pattern.
 * Confined to one thread.
 */
final class LineBatchMiner {
    private static final long BEHIND_MILLIS_MAX = Duration.ofDays(30).toMillis();

    final List<LogRecord> records = new ArrayList<>();
    final IngestCounts counts = new IngestCounts();

    /** The comma-separated indexes of the records that are the first occurrence of their pattern. */
    final StringJoiner newPatternIndexes = new StringJoiner(",");

    private final RawLineBatch batch;
    private final long receivedMillis;
    private final LogSourceParseState source;
    private final LogPatternRegistry patterns;
    private final boolean isRemining;
    private final LogAnalysisCounters counters;

    LineBatchMiner(
            RawLineBatch batch,
            long receivedMillis,
            LogSourceParseState source,
            LogPatternRegistry patterns,
            boolean isRemining,
            LogAnalysisCounters counters) {
        this.batch = batch;
        this.receivedMillis = receivedMillis;
        this.source = source;
        this.patterns = patterns;
        this.isRemining = isRemining;
        this.counters = counters;
    }

    void mine() {
        List<RawLogLine> lines = batch.lines();
        batch.problems().forEach(counts::count);
        for (int from = 0, next = 1; next <= lines.size(); next++) {
            counts.bytes += lines.get(next - 1).text().getBytes(UTF_8).length;
            if (next == lines.size() || !lines.get(next).stream().equals(lines.get(from).stream())) {
                mine(lines.subList(from, next));
                from = next;
            }
        }
        counts.lines = lines.stream().filter(line -> !line.isRest()).count();
    }

    private void mine(List<RawLogLine> lines) {
        List<ParsedLogEntry> entries;
        try {
            entries = source.parse(lines, batch.formats(), batch.zone(), receivedMillis, this::count);
        } catch (RuntimeException | StackOverflowError e) {
            if (lines.size() == 1) {
                ParsedLogEntry unparsed =
                        ParsedLogEntry.unparsed(lines.getFirst().text());
                addWithoutPattern(source.withTime(unparsed), LokiStreamLabels.of(lines.getFirst(), unparsed), e);
            } else {
                mine(lines.subList(0, lines.size() / 2));
                mine(lines.subList(lines.size() / 2, lines.size()));
            }
            return;
        }
        int first = 0;
        for (ParsedLogEntry entry : entries) {
            LokiStreamLabels labels = LokiStreamLabels.of(lines.get(first), entry);
            first += entry.lines() + (lines.get(first).isRest() ? 1 : 0);
            if (entry.continuation()) {
                records.add(new LogRecord(source.withTime(entry), "", "", labels));
            } else {
                mine(entry, labels);
            }
        }
    }

    private void mine(ParsedLogEntry parsed, LokiStreamLabels labels) {
        ParsedLogEntry entry = source.withTime(parsed);
        try {
            LogPatternRegistry.Mined pattern = patterns.add(batch.source(), "", entry, receivedMillis);
            // Re-mining resets the counts of known patterns.
            if (patterns.lastEntryWasFirstOfPattern() && (!isRemining || patterns.addToFormerPatterns(entry))) {
                newPatternIndexes.add(Integer.toString(records.size()));
            }
            records.add(new LogRecord(entry, pattern.id(), pattern.template(), labels));
        } catch (RuntimeException | StackOverflowError e) {
            addWithoutPattern(entry, labels, e);
            return;
        }
        counts.entries++;
        counts.untimedEntries += parsed.timeNanos() == 0 ? 1 : 0;
        counts.formats.merge(entry.format(), 1L, Long::sum);
        if (entry.format().equals(ParsedLogEntry.UNPARSED)) {
            count(IngestProblem.UNPARSED, entry.lines());
        }
        long aheadMillis = entry.timeNanos() / 1_000_000 - receivedMillis;
        if (parsed.timeNanos() != 0
                && (aheadMillis > LogRecord.AHEAD_MILLIS_MAX
                        || (-aheadMillis > BEHIND_MILLIS_MAX && !batch.fromFile()))) {
            count(IngestProblem.WRONG_TIME, entry.lines());
        }
    }

    private void addWithoutPattern(ParsedLogEntry entry, LokiStreamLabels labels, Throwable failure) {
        if (!counts.problems.containsKey(IngestProblem.FAILED.text())) {
            // The logger is not a constant, because setting it up would delay the start of logs analyze.
            LoggerFactory.getLogger(LineBatchMiner.class)
                    .warn("a line of the source {} is kept without a pattern", batch.source(), failure);
        }
        records.add(new LogRecord(entry, "", "", labels));
        count(IngestProblem.FAILED, entry.lines());
    }

    private void count(IngestProblem problem, long lines) {
        counts.count(problem, lines);
        counters.problem(problem, lines);
    }
}
