package io.synap.bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The results of several suites, and the files that show them. Confined to one thread. */
public final class BenchmarkReport {
    private final Map<BenchmarkSuite, BenchSuiteResults> suites = new EnumMap<>(BenchmarkSuite.class);

    /** Adds a suite's results, replacing earlier rows of the same name. */
    public void add(BenchmarkSuite suite, BenchSuiteResults results) throws IOException {
        BenchSuiteResults earlier = suites.get(suite);
        suites.put(suite, earlier == null ? results : earlier.updatedBy(results));
    }

    /** Loads results from a file written by {@link #writeJson}, or from a folder written by {@link #writeFolder}. */
    public void read(Path path) throws IOException {
        for (Path file : Files.isDirectory(path) ? resultFiles(path) : List.of(path)) {
            for (var suite : BenchmarkResultsFile.readSuites(file).entrySet()) {
                add(suite.getKey(), suite.getValue());
            }
        }
    }

    private static List<Path> resultFiles(Path folder) throws IOException {
        List<Path> files = Stream.of(BenchmarkSuite.values())
                .map(suite -> folder.resolve(suite.id() + ".json"))
                .filter(Files::exists)
                .toList();
        if (files.isEmpty()) {
            throw new IOException(folder + " has no results, such as kv.json");
        }
        return files;
    }

    public String text() {
        return suites.values().stream().map(TextResultsWriter::render).collect(Collectors.joining("\n"));
    }

    public void writeJson(Path file) throws IOException {
        BenchmarkResultsFile.write(suites, file);
    }

    public void writeHtml(Path file) throws IOException {
        Files.writeString(file, HtmlResultsWriter.render(suites));
    }

    /** Writes one document, and its charts next to it. */
    public void writeMarkdown(Path file) throws IOException {
        String stem = file.getFileName().toString().replaceFirst("\\.md$", "");
        List<String> parts = new ArrayList<>();
        for (var suite : suites.entrySet()) {
            String chartFile =
                    stem + (suites.size() == 1 ? "" : "-" + suite.getKey().id()) + ".svg";
            parts.add(MarkdownResultsWriter.render(suite.getKey(), suite.getValue(), chartFile));
            writeCharts(suite.getValue(), file, chartFile);
            if (SvgBarChart.hasBars(suite.getValue())) {
                // The overview of all rows, for other documents to embed.
                Files.writeString(file.resolveSibling(chartFile), SvgBarChart.render(suite.getValue()));
            }
        }
        Files.writeString(file, String.join("\n", parts));
    }

    /** Writes each suite in all formats, and {@code index.html} with them and with the other suites in the folder. */
    public void writeFolder(Path folder) throws IOException {
        for (BenchmarkSuite suite : suites.keySet()) {
            BenchmarkReport suiteReport = only(suite);
            suiteReport.writeJson(folder.resolve(suite.id() + ".json"));
            suiteReport.writeMarkdown(folder.resolve(suite.id() + ".md"));
            suiteReport.writeHtml(folder.resolve(suite.id() + ".html"));
        }
        BenchmarkReport combined = new BenchmarkReport();
        combined.read(folder);
        combined.writeHtml(folder.resolve("index.html"));
    }

    /** Updates the page of each suite in the manual. Rows that were not measured stay. */
    public void writeManual(Path folder) throws IOException {
        for (var suite : suites.entrySet()) {
            String stem = suite.getKey() == BenchmarkSuite.KV
                    ? "benchmarks"
                    : "benchmarks-" + suite.getKey().id();
            Path page = folder.resolve(stem + ".md");
            String before = Files.exists(page) ? Files.readString(page) : "";
            Files.writeString(
                    page, MarkdownResultsWriter.update(before, suite.getKey(), suite.getValue(), stem + ".svg"));
            writeCharts(suite.getValue(), page, stem + ".svg");
        }
    }

    private static void writeCharts(BenchSuiteResults results, Path page, String chartFile) throws IOException {
        for (var chart : MarkdownResultsWriter.charts(results, chartFile).entrySet()) {
            Files.writeString(page.resolveSibling(chart.getKey()), chart.getValue());
        }
    }

    private BenchmarkReport only(BenchmarkSuite suite) {
        BenchmarkReport suiteReport = new BenchmarkReport();
        suiteReport.suites.putAll(suites);
        suiteReport.suites.keySet().retainAll(Set.of(suite));
        return suiteReport;
    }
}
