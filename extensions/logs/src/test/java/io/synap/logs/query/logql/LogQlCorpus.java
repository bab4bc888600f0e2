package io.synap.logs.query.logql;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** The queries and the expected results in the test resources. */
final class LogQlCorpus {
    static final Map<String, String> STREAM = Map.of("source", "logcli");

    /**
     * @param error the start of the message with the position; empty for a valid query
     * @param differs Loki's parser decides otherwise
     */
    record Query(String text, String error, String reason, boolean differs) {}

    /** @param differs Loki gives other results */
    record Run(List<String> lines, String query, List<String> results, boolean differs) {
        /** A result as the corpus has it. */
        String show(Map<String, String> labels, String text) {
            Map<String, String> shown = new TreeMap<>(labels);
            shown.remove("source", "logcli");
            shown.remove(LabelSets.ERROR_DETAILS);
            return LabelSets.text(shown) + (!shown.isEmpty() && lines.contains(text) ? "" : " " + text);
        }
    }

    private LogQlCorpus() {}

    static List<Query> queries() {
        return read("grammar.txt").stream()
                .filter(line -> !line.isEmpty())
                .map(line -> {
                    String[] parts = content(line).replace('⏎', '\n').split("  => ", -1);
                    boolean differs = line.charAt(1) == '!';
                    if (line.startsWith("+")) {
                        return new Query(parts[0], "", "", differs);
                    }
                    String[] before =
                            parts[0].substring(0, parts[0].indexOf('‸')).split("\n", -1);
                    long column = before[before.length - 1].codePoints().count() + 1;
                    return new Query(
                            parts[0].replace("‸", ""),
                            "parse error at line " + before.length + ", col " + column + ": ",
                            parts[1],
                            differs);
                })
                .toList();
    }

    static List<Run> runs() {
        List<Run> runs = new ArrayList<>();
        List<String> lines = new ArrayList<>();
        for (String line : read("pipelines.txt")) {
            if (line.isEmpty()) {
                lines = new ArrayList<>();
            } else if (line.startsWith("<")) {
                lines.add(content(line).replace('␛', '\033'));
            } else if (line.startsWith("?")) {
                runs.add(new Run(
                        lines, LabelSets.text(STREAM) + " " + content(line), new ArrayList<>(), line.startsWith("?!")));
            } else {
                runs.getLast().results().add(content(line));
            }
        }
        return runs;
    }

    /** Queries without logs, each with its value; an empty text for no value. */
    static Map<String, String> calculations() {
        Map<String, String> values = new LinkedHashMap<>();
        for (String line : read("calculations.txt")) {
            int arrow = line.indexOf("  =>");
            values.put(line.substring(0, arrow), line.substring(arrow + 4).strip());
        }
        return values;
    }

    private static String content(String line) {
        return line.substring(line.indexOf(' ') + 1);
    }

    private static List<String> read(String name) {
        try (InputStream in = Objects.requireNonNull(LogQlCorpus.class.getResourceAsStream(name))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
