package io.synap.analysis.loki;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.index.Criteria;
import io.synap.analysis.index.Lag;
import io.synap.analysis.index.LogIndex;
import io.synap.analysis.index.Search;
import io.synap.analysis.logql.Line;
import io.synap.analysis.logql.Lines;
import io.synap.analysis.parse.Level;
import io.synap.analysis.records.RecordQuery.Found;
import io.synap.analysis.store.Json;
import io.synap.analysis.store.LogStore;
import io.synap.analysis.store.StreamLabels;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The records of a project as the lines of one LogQL query, such as {@code LogQl.parse(text).metrics(lines, Steps.at(now))}. Its
 * methods throw PROJECT_NOT_FOUND. Confined to one thread, which may wait.
 */
public final class IndexedLines implements Lines {
    /** Grafana groups its histogram by these. */
    private static final Set<String> LEVEL_LABELS = Set.of("level", StreamLabels.LEVEL);

    /** With one of these attributes, the metadata of a record has other levels than the index knows. */
    private static final List<String> LEVEL_ATTRIBUTES =
            List.of("level", StreamLabels.SENT_LEVEL, StreamLabels.LEVEL, "detected.level");

    private final LogStore store;
    private final LogIndex index;
    private final String project;
    private final long startNanos = System.nanoTime();
    private final Duration time;
    private final LongConsumer heap;
    private @Nullable Lag lag;
    private boolean isPartial;
    private long processedLines;
    private long processedBytes;

    /** @param time for all its calls together, from here on */
    public IndexedLines(LogStore store, LogIndex index, String project, Duration time) {
        this(store, index, project, time, _ -> {});
    }

    /** @param heap see {@link #reserve} */
    IndexedLines(LogStore store, LogIndex index, String project, Duration time, LongConsumer heap) {
        this.heap = heap;
        this.store = store;
        this.index = index;
        this.project = project;
        this.time = time;
    }

    static Line line(Found record) {
        SortedMap<String, String> labels = record.labels();
        return new Line(
                record.timeNanos(),
                record.entry().body(),
                labels,
                record.stored().sent().metadataOf(record.entry(), labels));
    }

    @Override
    public boolean read(Scan scan, Order order, Predicate<Line> reader) {
        return records(scan, order != Order.OLDEST_FIRST, record -> reader.test(line(record)));
    }

    @Override
    public void reserve(long bytes) {
        heap.accept(bytes);
    }

    /** Returns false if records are missing. */
    boolean records(Scan scan, boolean newestFirst, Predicate<Found> reader) {
        return noted(index.read(selected(scan), newestFirst, left(), record -> {
            processedLines++;
            processedBytes += record.entry().body().getBytes(UTF_8).length;
            return reader.test(record);
        }));
    }

    /** The streams that have lines in a range, in no order. */
    List<LogIndex.LogStream> streams(Predicate<Map<String, String>> selector, long fromNanos, long toNanos) {
        LogIndex.Result<List<LogIndex.LogStream>> all = index.streams(project, fromNanos, toNanos, left());
        noted(all);
        return all.value().stream().filter(each -> selector.test(each.labels())).toList();
    }

    /** Gives the time and the size of each line to the counter of its stream. Returns false if some are missing. */
    boolean sizes(Scan scan, Function<SortedMap<String, String>, Search.Counter> counters) {
        return noted(index.count(selected(scan), left(), counters));
    }

    @Override
    public Counted count(Scan scan, long stepNanos, Set<String> labels, boolean needsBytes, Counter counter) {
        // Any label that a stream lacks can be in the metadata of its lines.
        Set<String> lacking = new HashSet<>();
        if (!labels.isEmpty()) {
            for (LogIndex.LogStream stream : streams(scan.streams(), scan.fromNanos(), scan.toNanos())) {
                labels.stream()
                        .filter(name -> !stream.labels().containsKey(name))
                        .forEach(lacking::add);
            }
        }
        if (!LEVEL_LABELS.containsAll(lacking) || (!lacking.isEmpty() && hasOwnLevels(scan))) {
            return Counted.DECLINED;
        }
        Sums sums = new Sums(scan, stepNanos, counter);
        if (lacking.contains(StreamLabels.LEVEL)) {
            countByLevel(scan, sums);
        } else {
            sizes(scan, stream -> sums.of(stream, Map.of()));
        }
        sums.flush();
        return isPartial ? Counted.SOME : Counted.ALL;
    }

    private boolean hasOwnLevels(Scan scan) {
        return LEVEL_ATTRIBUTES.stream().anyMatch(name -> {
            LogIndex.Result<Long> found =
                    index.count(project, filters(scan).put("attributes." + name + "__isnotnull", true), left());
            return !noted(found) || found.value() > 0;
        });
    }

    private void countByLevel(Scan scan, Sums sums) {
        for (Level level : Level.values()) {
            Map<String, String> metadata = Map.of(StreamLabels.LEVEL, level.text());
            try (Search search =
                    index.search(Criteria.of(store, project, filters(scan).put("level", level.text())), left())) {
                search.countByStream(stream -> scan.streams().test(stream)
                        ? sums.of(stream, stream.containsKey(StreamLabels.LEVEL) ? Map.of() : metadata)
                        : (_, _) -> {});
                noted(new LogIndex.Result<>(0, search.isPartial(), search.lag()));
            }
        }
    }

    /** The milliseconds that contain the range. */
    private static ObjectNode filters(Scan scan) {
        return Json.MAPPER
                .createObjectNode()
                .put("from", Math.floorDiv(scan.fromNanos(), Parameters.MILLISECOND))
                .put("to", Math.ceilDiv(scan.toNanos(), Parameters.MILLISECOND));
    }

    /** Sums the lines that follow each other in one stream and one step, so that a query's stages run once for them. */
    private final class Sums {
        private final Scan scan;
        private final long stepNanos;
        private final Counter counter;
        private Map<String, String> stream = Map.of();
        private Map<String, String> metadata = Map.of();
        private long step;
        private long lines;
        private long bytes;

        Sums(Scan scan, long stepNanos, Counter counter) {
            this.scan = scan;
            this.stepNanos = stepNanos;
            this.counter = counter;
        }

        Search.Counter of(Map<String, String> labels, Map<String, String> levels) {
            return (nanos, size) -> {
                if (nanos < scan.fromNanos() || nanos >= scan.toNanos()) {
                    return;
                }
                long own = (nanos - scan.fromNanos()) / stepNanos;
                if (own != step || !labels.equals(stream) || !levels.equals(metadata)) {
                    flush();
                }
                step = own;
                stream = labels;
                metadata = levels;
                lines++;
                bytes += size;
            };
        }

        void flush() {
            if (lines > 0) {
                counter.add(scan.fromNanos() + step * stepNanos, stream, metadata, lines, bytes);
            }
            processedLines += lines;
            processedBytes += bytes;
            lines = 0;
            bytes = 0;
        }
    }

    private LogIndex.Lines selected(Scan scan) {
        return new LogIndex.Lines(project, scan.fromNanos(), scan.toNanos(), scan.streams()::test, scan.substrings());
    }

    private Duration left() {
        return time.minusNanos(System.nanoTime() - startNanos);
    }

    /** Returns whether the result is whole. */
    private boolean noted(LogIndex.Result<?> result) {
        lag = result.lag();
        isPartial |= result.partial();
        return !result.partial();
    }

    /** Tells that a limit of the caller has left something out. */
    void markPartial() {
        isPartial = true;
    }

    /** Sentences about what the results so far lack; none if they are whole. */
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        if (isPartial) {
            warnings.add(
                    left().isNegative()
                            ? "The result is partial: the query has reached its time limit. Choose a shorter range or"
                                    + " fewer streams."
                            : "The result is partial: it has reached a limit of size, or the index is not complete.");
        }
        if (lag != null && lag.batches() > 0) {
            String reason = lag.status().reason();
            warnings.add("The index lacks the lines that were stored in the last " + Math.ceilDiv(lag.millis(), 1000)
                    + " s" + (reason.isEmpty() ? "." : ": " + reason + "."));
        }
        return warnings;
    }

    /** The summary of Loki's statistics. Times are seconds. */
    Map<String, Number> summary(long returned) {
        double seconds = Math.max(1, System.nanoTime() - startNanos) / 1e9;
        return Map.of(
                "bytesProcessedPerSecond", (long) (processedBytes / seconds),
                "linesProcessedPerSecond", (long) (processedLines / seconds),
                "totalBytesProcessed", processedBytes,
                "totalLinesProcessed", processedLines,
                "totalEntriesReturned", returned,
                "execTime", seconds);
    }
}
