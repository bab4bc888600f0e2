package io.synap.bench.row;

import static io.synap.bench.row.ApiBenchmarkContext.require;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.bench.load.BenchHttpClient;
import io.synap.bench.load.LogLineGenerator;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.ProcFsReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** The row {@code upload}: a log of four times the server's memory is uploaded and analysed. Confined to the measuring thread. */
public final class LargeUploadBenchmark {
    private static final int FILE_BYTES = 1_000_000_000;
    private static final Duration LOG_SPAN = Duration.ofDays(3);
    private static final Duration ANALYSIS_TIMEOUT = Duration.ofMinutes(15);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private LargeUploadBenchmark() {}

    /** The settings of the server. A quick run has a tenth of the log, and a quarter of the memory. */
    public static String[] settings(boolean isQuick) {
        return new String[] {"memory.max=" + (isQuick ? "64mb" : "256mb")};
    }

    public static void measure(ApiBenchmarkContext run) throws IOException, InterruptedException {
        run.env().assumeInstalled("gzip");
        Path log = run.env().newFolder(run.env().synap()).resolve("shop.log");
        long now = System.currentTimeMillis();
        long entries =
                new LogLineGenerator(1).writeFile(log, run.scaledCount(FILE_BYTES), now - LOG_SPAN.toMillis(), now);
        double fileBytes = (double) Files.size(log);
        long gzipBytes = gzipBytes(run, log);
        BenchHttpClient api = run.api();
        String project = run.createProject("shop");

        CpuStopwatch watch = run.stopwatch();
        long start = System.nanoTime();
        String file =
                api.upload(project + "/files?name=shop.log", log).path("id").asText();
        run.awaitCounter(
                "committed entries",
                entries,
                () -> api.get(project + "/streaming/stats").path("entries").asLong());
        run.recordSample(
                "logs.upload.mined",
                "upload and mining of %,.0f MB".formatted(fileBytes / 1e6),
                "s",
                secondsSince(start));
        run.awaitCounter(
                "indexed records", entries, () -> (long) run.server().metric("synap_logs_indexed_records_total"));
        run.recordSample("logs.upload.indexed", "until it is indexed", "s", secondsSince(start));
        run.recordSample(
                "logs.upload.cpu",
                "upload, mining and indexing",
                "µs CPU/record",
                watch.costPerOperation(entries).serverMicros());

        start = System.nanoTime();
        long analysed = analyse(run, project, file);
        run.recordSample("logs.upload.analysis", "analysis of the file", "s", secondsSince(start));
        run.recordSample("logs.upload.whole", "records in the analysis", "%", 100.0 * analysed / entries);
        require(analysed == entries, "the analysis has " + analysed + " of " + entries + " records");

        double records =
                api.get(project + "/streaming/stats").at("/records/bytes").asDouble();
        double index = run.server().metric("synap_logs_index_bytes");
        run.recordSample("logs.upload.records", "records / gzip -1", "×", records / gzipBytes);
        run.recordSample("logs.upload.disk", "records and index / file", "×", (records + index) / fileBytes);
        run.recordSample(
                "logs.upload.resident",
                "peak resident memory",
                "MiB",
                ProcFsReader.residentKibMax(run.server().pid()) / 1024.0);
    }

    /** Returns the number of records in the result. */
    private static long analyse(ApiBenchmarkContext run, String project, String file) throws IOException {
        String id = run.api()
                .post(project + "/analyses", "{\"file\":\"" + file + "\"}")
                .path("id")
                .asText();
        String path = project + "/analyses/" + id;
        // Polls the status, because the progress count can stall for minutes during the comparison phase.
        long start = System.nanoTime();
        JsonNode analysis = run.api().get(path);
        while (List.of("queued", "running").contains(analysis.path("status").asText())) {
            require(System.nanoTime() - start < ANALYSIS_TIMEOUT.toNanos(), "the analysis has not ended: " + analysis);
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            analysis = run.api().get(path);
        }
        require(analysis.path("status").asText().equals("completed"), "the analysis has failed: " + analysis);
        return analysis.path("records").asLong();
    }

    private static long gzipBytes(ApiBenchmarkContext run, Path log) throws IOException, InterruptedException {
        var _ = run.env()
                .children()
                .start(new ProcessBuilder("gzip", "-1", "-k", log.toString()))
                .awaitSuccess("gzip", Duration.ofMinutes(10));
        Path compressed = log.resolveSibling(log.getFileName() + ".gz");
        long bytes = Files.size(compressed);
        Files.delete(compressed);
        return bytes;
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
