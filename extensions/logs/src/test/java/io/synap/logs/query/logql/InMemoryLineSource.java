package io.synap.logs.query.logql;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Lines in a list. It takes every liberty that {@link LogQlLineSource} allows: it follows hints, and shuffles where it can. */
final class InMemoryLineSource implements LogQlLineSource {
    private final List<LabeledLogLine> lines;

    /** The time limit ends a reading after this many lines. */
    int linesInTime = Integer.MAX_VALUE;

    boolean canCount = true;
    int linesRead;
    long reservedBytes;

    InMemoryLineSource(List<LabeledLogLine> lines) {
        this.lines = lines;
    }

    /** The result of an instant query as text, such as <code>{a="b"} 2; {a="c"} 1</code>. */
    String instant(String query, long nanos) {
        return LogQlQuery.parse(query).metrics(this, QueryTimeSteps.at(nanos)).series().stream()
                .map(series -> LabelSets.text(series.labels()) + " " + LogQlMetricResult.text(series.value(0)))
                .collect(Collectors.joining("; "));
    }

    @Override
    public boolean read(Scan scan, Order order, Predicate<LabeledLogLine> reader) {
        List<LabeledLogLine> chosen = select(scan);
        if (order != Order.ANY) {
            chosen.sort(Comparator.comparingLong(line -> order == Order.OLDEST_FIRST ? line.nanos() : -line.nanos()));
        }
        for (LabeledLogLine line : chosen) {
            if (linesRead++ >= linesInTime) {
                return false;
            }
            if (!reader.test(line)) {
                break;
            }
        }
        return true;
    }

    @Override
    public CountResult count(Scan scan, long stepNanos, Set<String> labels, boolean needsBytes, Counter counter) {
        if (!canCount) {
            return CountResult.DECLINED;
        }
        for (LabeledLogLine line : select(scan)) {
            Map<String, String> metadata = new HashMap<>(line.metadata());
            metadata.keySet().retainAll(labels);
            long stepStart = line.nanos() - (line.nanos() - scan.fromNanos()) % stepNanos;
            counter.add(
                    stepStart,
                    line.stream(),
                    metadata,
                    1,
                    needsBytes ? line.text().getBytes(StandardCharsets.UTF_8).length : 0);
        }
        return CountResult.COMPLETE;
    }

    @Override
    public void reserve(long bytes) {
        reservedBytes += bytes;
    }

    private List<LabeledLogLine> select(Scan scan) {
        List<LabeledLogLine> chosen = new ArrayList<>(lines);
        chosen.removeIf(line -> line.nanos() < scan.fromNanos()
                || line.nanos() >= scan.toNanos()
                || !scan.streams().test(line.stream())
                || !scan.substrings().stream().allMatch(line.text()::contains));
        Collections.shuffle(chosen, new Random(1));
        return chosen;
    }
}
