package io.synap.logs.query.loki;

import io.synap.logs.query.logql.LabelSets;
import io.synap.logs.query.logql.LogStreamSelector;
import io.synap.logs.query.loki.IndexedLogQlSource.LogStream;
import java.io.IOException;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Serves stream and label queries from the index alone. Stateless. */
final class LokiLabelQueries {
    private record DetectedLabel(String label, int cardinality) {}

    private LokiLabelQueries() {}

    static void labels(LokiRequest call) throws IOException {
        call.data().writeObject(valuesByName(call).keySet());
    }

    static void values(LokiRequest call) throws IOException {
        call.data()
                .writeObject(valuesByName(call).getOrDefault(call.parameters().text("name"), new TreeSet<>()));
    }

    static void detectedLabels(LokiRequest call) throws IOException {
        List<DetectedLabel> labels = valuesByName(call).entrySet().stream()
                .map(each -> new DetectedLabel(each.getKey(), each.getValue().size()))
                .toList();
        call.out().writeObjectField("detectedLabels", labels);
    }

    private static SortedMap<String, SortedSet<String>> valuesByName(LokiRequest call) {
        SortedMap<String, SortedSet<String>> all = new TreeMap<>();
        for (LogStream stream : call.streams()) {
            stream.labels.forEach((name, value) ->
                    all.computeIfAbsent(name, _ -> new TreeSet<>()).add(value));
        }
        return all;
    }

    static void series(LokiRequest call) throws IOException {
        LokiParameters parameters = call.parameters();
        List<LogStreamSelector> selectors =
                parameters.selectors().stream().map(LogStreamSelector::parse).toList();
        List<LogStream> streams = call.lines()
                .streams(
                        labels -> selectors.isEmpty() || selectors.stream().anyMatch(each -> each.test(labels)),
                        parameters.start(),
                        parameters.end());
        call.data()
                .writeObject(streams.stream()
                        .map(stream -> stream.labels)
                        .sorted(LabelSets.ORDER)
                        .toList());
    }

    static void stats(LokiRequest call) throws IOException {
        List<LogStream> streams = call.streams();
        call.out().writeNumberField("streams", streams.size());
        call.out().writeNumberField("chunks", streams.size());
        call.out()
                .writeNumberField(
                        "entries",
                        streams.stream().mapToLong(stream -> stream.lines).sum());
        call.out()
                .writeNumberField(
                        "bytes",
                        streams.stream().mapToLong(stream -> stream.bytes).sum());
    }
}
