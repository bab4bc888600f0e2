package io.synap.bench.row;

import io.synap.bench.load.BenchHttpClient;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.LogLineGenerator;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.LiveHeapHistogram;
import io.synap.bench.system.OperationCost;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The row {@code lines}: sends a day of logs to one project, and then searches, queries and exports it. Confined to the
 * measuring thread.
 */
public final class LogVolumeBenchmark {
    private static final int REQUEST_LINES = 4_000;
    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
    private static final long HOUR_MILLIS = Duration.ofHours(1).toMillis();

    /** A request, and the JSON pointer of a value that its response must contain. */
    private record TimedQuery(String id, String title, String request, String pointer) {}

    private static final List<TimedQuery> SEARCHES = List.of(
            new TimedQuery("word", "search for a word", "?level=warn&q=connection", "/data/0"),
            new TimedQuery("phrase", "search for a phrase", "?q=%22connection+refused%22", "/data/0"),
            new TimedQuery("prefix", "search for a prefix", "?q=10.0.7.*", "/data/0"),
            new TimedQuery("count", "count of a frequent phrase", "?q=%22of+user%22&count=true", "/data/0"),
            new TimedQuery("absent", "search for *word* that does not occur", "?q=*nosuchword*", "/data"),
            new TimedQuery("histogram", "histogram by level", "/histogram?by=level", "/buckets/0"),
            new TimedQuery("values", "top values of pattern_id", "/values?field=pattern_id", "/values/0"));

    private static final String ALL_STREAMS_SELECTOR = "{service_name=~\".+\"}";
    private static final String FIRST_RESULT_POINTER = "/data/result/0";

    private static final List<TimedQuery> LOGQL_QUERIES = List.of(
            new TimedQuery(
                    "filter",
                    "LogQL, line filter",
                    ALL_STREAMS_SELECTOR + " |= `connection refused`",
                    FIRST_RESULT_POINTER),
            new TimedQuery(
                    "count",
                    "LogQL, count by level",
                    "sum by (detected_level) (count_over_time(" + ALL_STREAMS_SELECTOR + "[5m]))",
                    FIRST_RESULT_POINTER),
            new TimedQuery(
                    "quantile",
                    "LogQL, quantile of a parsed value",
                    "quantile_over_time(0.99, " + ALL_STREAMS_SELECTOR
                            + " |= `slow query` | pattern `<_> took <took> ms<_>`"
                            + " | unwrap took [5m]) by (service_name)",
                    FIRST_RESULT_POINTER));

    private final ApiBenchmarkContext context;
    private final String projectPath;
    private final long endMillis = System.currentTimeMillis();
    private long lines;
    private long textBytes;

    private LogVolumeBenchmark(ApiBenchmarkContext context) throws IOException {
        this.context = context;
        projectPath = context.createProject("shop");
    }

    public static void measure(ApiBenchmarkContext context) throws IOException, InterruptedException {
        LogVolumeBenchmark row = new LogVolumeBenchmark(context);
        row.ingest();
        context.awaitCounter("searchable records", row.lines, row::searchableRecords);
        row.measureStorage();
        row.measureSearches();
        row.measureLogQlQueries();
        row.measureExport("csv", "CSV", "csv?from=0");
        row.measureExport("json", "JSON lines", "jsonl?from=0");
        row.measureExport("redacted", "CSV, redacted", "csv?redact=true&from=" + (row.endMillis - HOUR_MILLIS));
        row.exportHeap();
    }

    /** Ingests the lines in equal parts: one for JIT warm-up, and one per round. */
    private void ingest() throws IOException, InterruptedException {
        int parts = context.rounds() + 1;
        int requests = (int) Math.max(1, context.env().settings().keys() / parts / REQUEST_LINES);
        long logMillisPerRequest = DAY_MILLIS / parts / requests;
        long linesPerPart = (long) requests * REQUEST_LINES;
        for (int part = 0; part < parts; part++) {
            List<String> bodies = IntStream.range(part * requests, (part + 1) * requests)
                    .mapToObj(number -> {
                        long from = endMillis - DAY_MILLIS + number * logMillisPerRequest;
                        return new LogLineGenerator(number).text(REQUEST_LINES, from, from + logMillisPerRequest);
                    })
                    .toList();
            lines += linesPerPart;
            textBytes += bodies.stream().mapToLong(String::length).sum();
            CpuStopwatch watch = context.stopwatch();
            context.inParallel(requests, number -> context.api().post(projectPath + "/logs", bodies.get(number)));
            context.awaitCounter("committed lines", lines, () -> readProjectStat("/lines"));
            double rate = watch.costPerOperation(linesPerPart).perSecond();
            // The rate covers the time until the commit. The CPU time also covers the indexing that follows.
            context.awaitCounter(
                    "indexed records", lines, () -> (long) context.server().metric("synap_logs_indexed_records_total"));
            double cpu = watch.costPerOperation(linesPerPart).serverMicros();
            if (part == 0) {
                context.recordSample(
                        "logs.ingest.first", "ingest until committed, just after the start", "lines/s", rate);
            } else {
                context.recordSample("logs.ingest.throughput", "ingest until committed", "lines/s", rate);
                context.recordSample("logs.ingest.cpu", "ingest, mining and indexing", "µs CPU/line", cpu);
            }
        }
    }

    private long searchableRecords() throws IOException {
        return context.api()
                .get(projectPath + "/search?count=true")
                .at("/metadata/total")
                .asLong();
    }

    private long readProjectStat(String pointer) throws IOException {
        return context.api().get(projectPath + "/streaming/stats").at(pointer).asLong();
    }

    /**
     * Records the storage per line. Disk usage counts the snapshot, the sealed records and the index. The write-ahead
     * log is excluded, because its segments have a fixed size.
     */
    private void measureStorage() throws IOException {
        BenchRespClient.run(context.server().port(), "SAVE");
        double index = context.server().metric("synap_logs_index_bytes");
        double disk = index + newestSnapshotBytes() + readProjectStat("/records/sealed_bytes");
        context.recordSample("logs.size.text", "raw line size", "bytes", (double) textBytes / lines);
        context.recordSample(
                "logs.size.records",
                "record size per line",
                "bytes",
                (double) readProjectStat("/records/bytes") / lines);
        context.recordSample("logs.size.index", "index size per line", "bytes", index / lines);
        context.recordSample("logs.size.disk", "on disk: snapshot, history and index", "bytes", disk / lines);
    }

    private long newestSnapshotBytes() throws IOException {
        try (Stream<Path> files = Files.list(context.env().dataFolder(context.server()))) {
            return files.filter(file -> file.toString().endsWith(".snapshot"))
                    .max(Path::compareTo)
                    .map(Path::toFile)
                    .map(File::length)
                    .orElseThrow(() -> new IOException("SAVE has written no snapshot"));
        }
    }

    private void measureSearches() throws IOException, InterruptedException {
        for (TimedQuery search : SEARCHES) {
            String id = "logs.search." + search.id();
            String path = projectPath + "/search" + search.request();
            context.timeGet(id + ".all", search.title() + lineCountSuffix(), path, search.pointer());
            context.timeGet(
                    id + ".hour",
                    search.title() + ", last hour",
                    path + "&from=" + (endMillis - HOUR_MILLIS),
                    search.pointer());
        }
    }

    private String lineCountSuffix() {
        return String.format(Locale.ROOT, ", %,d lines", lines);
    }

    private void measureLogQlQueries() throws IOException, InterruptedException {
        for (TimedQuery query : LOGQL_QUERIES) {
            String path = "%s/loki/api/v1/query_range?step=300&start=%d000000&end=%d000000&query=%s"
                    .formatted(
                            projectPath,
                            endMillis - HOUR_MILLIS,
                            endMillis,
                            BenchHttpClient.urlEncode(query.request()));
            context.timeGet("logs.logql." + query.id(), query.title() + ", last hour", path, query.pointer());
        }
    }

    /**
     * Measures the live heap while an export is paused halfway. It uses a separate export, because the forced GCs would
     * distort the timings.
     */
    private void exportHeap() throws IOException, InterruptedException {
        double before = liveBytes();
        try (InputStream body = context.api().open(projectPath + "/export/csv?from=0")) {
            body.skipNBytes(textBytes / 2);
            context.recordSample(
                    "logs.export.heap", "live heap during an export / before it", "×", liveBytes() / before);
        }
    }

    private long liveBytes() throws IOException, InterruptedException {
        return LiveHeapHistogram.of(context.env().children(), context.server().pid())
                .bytes();
    }

    private void measureExport(String id, String title, String request) throws IOException {
        for (int round = 0; round < context.rounds(); round++) {
            CpuStopwatch watch = context.stopwatch();
            long rows = 0;
            long bytes = 0;
            try (InputStream body = context.api().open(projectPath + "/export/" + request)) {
                byte[] buffer = new byte[1 << 16];
                for (int read = body.read(buffer); read >= 0; read = body.read(buffer)) {
                    bytes += read;
                    for (int i = 0; i < read; i++) {
                        rows += buffer[i] == '\n' ? 1 : 0;
                    }
                }
            }
            OperationCost cost = watch.costPerOperation(rows);
            double megabytesPerSecond = cost.perSecond() * bytes / rows / 1e6;
            // A full export must have all lines. An export of the last hour has about 1/24 of them, so 1/25 is
            // required.
            ApiBenchmarkContext.require(
                    rows >= (request.endsWith("from=0") ? lines : lines / 25), request + " has " + rows + " rows");
            context.recordSample("logs.export." + id + ".throughput", "export as " + title, "MB/s", megabytesPerSecond);
            context.recordSample("logs.export." + id + ".cpu", "export as " + title, "µs CPU/row", cost.serverMicros());
        }
    }
}
