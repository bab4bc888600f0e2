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

    static void labels(LokiRequest request) throws IOException {
        request.beginData().writeObject(valuesByName(request).keySet());
    }

    static void values(LokiRequest request) throws IOException {
        request.beginData()
                .writeObject(
                        valuesByName(request).getOrDefault(request.parameters().text("name"), new TreeSet<>()));
    }

    static void detectedLabels(LokiRequest request) throws IOException {
        List<DetectedLabel> labels = valuesByName(request).entrySet().stream()
                .map(entry -> new DetectedLabel(entry.getKey(), entry.getValue().size()))
                .toList();
        request.out().writeObjectField("detectedLabels", labels);
    }

    private static SortedMap<String, SortedSet<String>> valuesByName(LokiRequest request) {
        SortedMap<String, SortedSet<String>> valuesByLabel = new TreeMap<>();
        for (LogStream stream : request.streams()) {
            stream.labels.forEach((name, value) ->
                    valuesByLabel.computeIfAbsent(name, _ -> new TreeSet<>()).add(value));
        }
        return valuesByLabel;
    }

    static void series(LokiRequest request) throws IOException {
        LokiParameters parameters = request.parameters();
        List<LogStreamSelector> selectors =
                parameters.selectors().stream().map(LogStreamSelector::parse).toList();
        List<LogStream> streams = request.source()
                .streams(
                        labels -> selectors.isEmpty() || selectors.stream().anyMatch(selector -> selector.test(labels)),
                        parameters.start(),
                        parameters.end());
        request.beginData()
                .writeObject(streams.stream()
                        .map(stream -> stream.labels)
                        .sorted(LabelSets.ORDER)
                        .toList());
    }

    static void stats(LokiRequest request) throws IOException {
        List<LogStream> streams = request.streams();
        request.out().writeNumberField("streams", streams.size());
        request.out().writeNumberField("chunks", streams.size());
        request.out()
                .writeNumberField(
                        "entries",
                        streams.stream().mapToLong(stream -> stream.lines).sum());
        request.out()
                .writeNumberField(
                        "bytes",
                        streams.stream().mapToLong(stream -> stream.bytes).sum());
    }
}
