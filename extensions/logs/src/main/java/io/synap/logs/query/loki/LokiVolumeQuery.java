package io.synap.logs.query.loki;

import com.fasterxml.jackson.core.JsonGenerator;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.query.logql.LabelSets;
import io.synap.logs.query.logql.LogQlLineSource;
import io.synap.logs.query.loki.IndexedLogQlSource.LogStream;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Log volume in bytes by stream group, from the index alone. Confined to one thread, which may wait. */
final class LokiVolumeQuery {
    private static final long POINTS_MAX = 500_000;

    private final LokiRequest call;
    private final List<String> targets;
    private final List<String> matched;
    private final boolean byNames;

    LokiVolumeQuery(LokiRequest call) {
        this.call = call;
        targets = Stream.of(call.parameters().text("targetLabels").split(",", -1))
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .distinct()
                .toList();
        matched = call.selector().names();
        byNames = switch (call.parameters().text("aggregateBy")) {
            case "labels" -> true;
            case "series", "" -> false;
            default -> throw ExtensionRequest.invalid("aggregateBy must be series or labels");
        };
    }

    /** A stream counts for each of its names, or for its values of the targets, or else of the labels in the selector. */
    private List<Map<String, String>> groups(SortedMap<String, String> stream) {
        if (!stream.keySet().containsAll(targets)) {
            return List.of();
        }
        Map<String, String> kept = new TreeMap<>(stream);
        List<String> names = targets.isEmpty() && !byNames ? matched : targets;
        if (!names.isEmpty()) {
            kept.keySet().retainAll(names);
        }
        return byNames ? kept.keySet().stream().map(name -> Map.of(name, "")).toList() : List.of(kept);
    }

    private List<Map.Entry<Map<String, String>, Long>> largest() {
        int limit = call.parameters().limit();
        Map<Map<String, String>, Long> sums = new HashMap<>();
        for (LogStream stream : call.streams()) {
            groups(stream.labels).forEach(group -> sums.merge(group, stream.bytes, Long::sum));
        }
        return sums.entrySet().stream()
                .sorted(Map.Entry.<Map<String, String>, Long>comparingByValue(Comparator.reverseOrder())
                        .thenComparing(each -> LabelSets.text(each.getKey())))
                .limit(limit)
                .toList();
    }

    void total() throws IOException {
        List<Map.Entry<Map<String, String>, Long>> largest = largest();
        JsonGenerator out = LokiResultWriter.begin(call, "vector");
        for (Map.Entry<Map<String, String>, Long> each : largest) {
            LokiResultWriter.beginSeries(out, each.getKey(), false);
            LokiResultWriter.point(out, call.parameters().end(), each.getValue().doubleValue());
            LokiResultWriter.endSeries(out, false);
        }
        LokiResultWriter.end(call, largest.size());
    }

    /** A point has the bytes of the step that ends at its time. */
    void range() throws IOException {
        LogQlLineSource.Scan scan = call.scan();
        long step = call.parameters().step();
        int steps = (int) Math.ceilDiv(scan.toNanos() - scan.fromNanos(), step);
        List<Map.Entry<Map<String, String>, Long>> largest = largest();
        if ((long) largest.size() * steps > POINTS_MAX) {
            throw ExtensionRequest.invalid(
                    "all series have at most " + POINTS_MAX + " points; increase step or lower limit");
        }
        Map<Map<String, String>, long[]> series = new LinkedHashMap<>();
        largest.forEach(each -> series.put(each.getKey(), new long[steps]));
        call.lines().sizes(scan, stream -> {
            List<long[]> sums = groups(stream).stream()
                    .map(series::get)
                    .filter(Objects::nonNull)
                    .toList();
            return (nanos, bytes) -> sums.forEach(sum -> sum[(int) ((nanos - scan.fromNanos()) / step)] += bytes);
        });
        JsonGenerator out = LokiResultWriter.begin(call, "matrix");
        for (Map.Entry<Map<String, String>, long[]> each : series.entrySet()) {
            LokiResultWriter.beginSeries(out, each.getKey(), true);
            for (int i = 0; i < steps; i++) {
                if (each.getValue()[i] > 0) {
                    LokiResultWriter.point(out, Math.min(scan.toNanos(), scan.fromNanos() + (i + 1) * step), (double)
                            each.getValue()[i]);
                }
            }
            LokiResultWriter.endSeries(out, true);
        }
        LokiResultWriter.end(call, series.size());
    }
}
