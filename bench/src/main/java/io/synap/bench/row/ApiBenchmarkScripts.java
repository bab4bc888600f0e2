package io.synap.bench.row;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.bench.load.BenchHttpClient;
import io.synap.bench.load.LogLineGenerator;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.OperationCost;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Small benchmark scenarios that drive the HTTP API through an {@link ApiBenchmarkContext}. Round -1 is an unrecorded
 * warm-up. "Mining" is the extraction of message patterns from log lines. Thread-safe, no state.
 */
public final class ApiBenchmarkScripts {
    private static final int WORDS_PER_LINE = 6;
    private static final int FILE_LINES = 50_000;
    private static final int BATCH_RECORDS = 1_000;
    private static final int BATCHES = 300;
    private static final int ENDPOINTS = 400;
    private static final int JOBS = 500;
    private static final int PROJECTS = 1_000;
    private static final int PATTERNS = 20_000;
    private static final int QUEUES = 1_000;

    private ApiBenchmarkScripts() {}

    /** Measures the upload and analysis of a log file, and queries on the result. */
    public static void files(ApiBenchmarkContext context) throws IOException, InterruptedException {
        BenchHttpClient api = context.api();
        int lines = context.scaledCount(FILE_LINES);
        long now = System.currentTimeMillis();
        String text =
                new LogLineGenerator(1).text(lines, now - Duration.ofHours(1).toMillis(), now);
        String size = formatCount(lines) + " lines";
        AtomicInteger projects = new AtomicInteger();
        context.measureLatency("logs.file.upload", "upload and mining of " + size, () -> {
            var _ = upload(context, context.createProject("upload-" + projects.incrementAndGet()), text);
        });
        String projectPath = context.createProject("shop");
        String analyses = projectPath + "/analyses";
        String unclosedRequestJson = "{\"wait\":true,\"file\":\"" + upload(context, projectPath, text) + "\"";
        context.measureLatency("logs.file.analysis", "analysis of " + size, () -> {
            JsonNode response = api.post(analyses, unclosedRequestJson + ",\"refresh\":true}");
            // On a slow machine the response arrives before the analysis completes.
            if (response.path("records").asLong() != lines) {
                String path = analyses + "/" + response.path("id").asText();
                context.awaitCounter(
                        "analysed lines",
                        lines,
                        () -> api.get(path).path("records").asLong());
            }
        });
        context.measureLatency("logs.file.repeated", "repeated analysis request", () -> {
            ApiBenchmarkContext.require(
                    api.post(analyses, unclosedRequestJson + "}").path("cached").asBoolean(),
                    "the result was not stored");
        });
        String id = api.post(analyses, unclosedRequestJson + "}").path("id").asText();
        context.timeGet("logs.file.result", "stored analysis result", analyses + "/" + id, "/result");
        context.measureLatency(
                "logs.file.report", "HTML report", () -> drain(api, analyses + "/" + id + "/export/html"));
        context.measureLatency(
                "logs.file.explain",
                "rule-based explanation",
                () -> api.post(projectPath + "/explain", "{\"ai\":\"off\"}"));
        for (int round = 0; round < context.rounds(); round++) {
            // The first analysis keeps the server busy while the submission of the second is timed.
            api.post(analyses, "{\"refresh\":true}");
            long start = System.nanoTime();
            api.post(analyses, "{\"refresh\":true}");
            context.recordSample(
                    "logs.file.accepted", "analysis submission under load", "ms", (System.nanoTime() - start) / 1e6);
        }
    }

    /** Uploads the text as a log file, waits until it is mined, and returns the file id. */
    private static String upload(ApiBenchmarkContext context, String projectPath, String text) throws IOException {
        JsonNode file = context.api().post(projectPath + "/files?wait=true&name=app.log", text);
        ApiBenchmarkContext.require(
                file.path("status").asText().equals("completed"), "the file was not mined: " + file);
        return file.path("id").asText();
    }

    private static void drain(BenchHttpClient api, String path) throws IOException {
        try (InputStream body = api.open(path)) {
            ApiBenchmarkContext.require(body.transferTo(OutputStream.nullOutputStream()) > 0, path + " is empty");
        }
    }

    /**
     * Measures the ingestion of request records until they are aggregated into time windows, and queries on those
     * windows.
     */
    public static void requests(ApiBenchmarkContext context) throws IOException, InterruptedException {
        String projectPath = context.createProject("shop");
        String monitor = "/api/v1/monitor";
        String batch = batchOfRequests();
        int batches = context.scaledCount(BATCHES);
        long count = (long) batches * BATCH_RECORDS;
        for (int round = -1; round < context.rounds(); round++) {
            CpuStopwatch watch = context.stopwatch();
            context.inParallel(batches, _ -> context.api().post(projectPath + "/requests", batch));
            // The server's count of aggregated ("folded") records is cumulative, and round + 2 rounds have run,
            // including the warm-up.
            context.awaitCounter(
                    "folded records",
                    count * (round + 2),
                    () -> context.api()
                            .get(monitor + "/metrics/status?project=shop")
                            .at("/data/0/folded")
                            .asLong());
            OperationCost cost = watch.costPerOperation(count);
            if (round >= 0) {
                String title = "batches of requests, until they are in windows";
                context.recordSample("logs.requests.throughput", title, "records/s", cost.perSecond());
                context.recordSample("logs.requests.cpu", title, "µs CPU/record", cost.serverMicros());
            }
        }
        // The last argument is a JSON pointer that must exist in the response: /data/99 requires a page of 100 items.
        context.timeGet("logs.requests.windows", "a page of windows", monitor + "/metrics?project=shop", "/data/99");
        context.timeGet(
                "logs.requests.sum", "the sum of 400 series", monitor + "/metrics/aggregate?project=shop", "/total");
        context.timeGet(
                "logs.requests.endpoints",
                "400 endpoints by p95",
                monitor + "/endpoints?project=shop&order_by=p95Latency",
                "/data/99");
        context.timeGet(
                "logs.requests.list",
                "a page of failed requests",
                monitor + "/requests?project=shop&status=500",
                "/data/99");
    }

    private static String batchOfRequests() {
        SplittableRandom random = new SplittableRandom(1);
        StringJoiner batch = new StringJoiner(",", "[", "]");
        for (int i = 0; i < BATCH_RECORDS; i++) {
            String route = "/part-" + i % ENDPOINTS + "/";
            batch.add(String.format(
                    Locale.ROOT,
                    "{\"method\":\"GET\",\"path\":\"%s%d\",\"endpoint\":\"%s:id\",\"status\":%d,\"duration_ms\":%.2f}",
                    route,
                    random.nextInt(100_000),
                    route,
                    i % 50 == 0 ? 500 : 200,
                    20 * random.nextExponential()));
        }
        return batch.toString();
    }

    /** Measures job submission and processing. Each job is persisted before the server responds. */
    public static void jobs(ApiBenchmarkContext context) throws IOException, InterruptedException {
        BenchHttpClient api = context.api();
        api.post("/api/v1/jobs", "{\"type\":\"mail\",\"handler\":\"worker\"}");
        String queue = "/api/v1/queues/" + BenchHttpClient.urlEncode("{logs}:jobs:mail");
        ApiBenchmarkContext.IndexedRequest publish =
                number -> api.post("/api/v1/jobs/mail/run", "{\"payload\":" + number + "}");
        ApiBenchmarkContext.IndexedRequest receiveAndAck = _ -> {
            JsonNode receipt =
                    api.post(queue + "/receive", "{\"wait_ms\":5000}").findPath("receipt");
            ApiBenchmarkContext.require(receipt.isTextual(), "a job was not delivered");
            api.post(queue + "/messages/" + receipt.asText() + "/ack", "");
        };
        int jobs = context.scaledCount(JOBS);
        for (int round = -1; round < context.rounds(); round++) {
            CpuStopwatch watch = context.stopwatch();
            context.inParallel(jobs, publish);
            double rate = watch.costPerOperation(jobs).perSecond();
            context.inParallel(jobs, receiveAndAck);
            if (round >= 0) {
                context.recordSample("logs.jobs.throughput", "jobs published by four clients", "jobs/s", rate);
            }
        }
        context.measureLatency("logs.jobs.one", "one job: run, receive, ack", () -> {
            publish.run(0);
            receiveAndAck.run(0);
        });
        context.timeGet("logs.jobs.history", "a page of the job history", "/api/v1/jobs/runs", "/data/0");
    }

    /** Measures endpoints whose cost grows with the number of patterns, projects or queues. */
    public static void lists(ApiBenchmarkContext context) throws IOException, InterruptedException {
        BenchHttpClient api = context.api();
        int queues = context.scaledCount(QUEUES);
        context.inParallel(queues, number -> api.put("/api/v1/queues/queue-" + number, "{}"));
        context.measureLatency(
                "lists.metrics", "/metrics with " + formatCount(queues) + " queues", () -> drain(api, "/metrics"));

        int patterns = context.scaledCount(PATTERNS);
        String projectPath = context.createProject("patterns");
        CpuStopwatch watch = context.stopwatch();
        var _ = upload(context, projectPath, dissimilarLines(patterns));
        double cpu = watch.costPerOperation(patterns).serverMicros();
        long minedPatterns =
                api.get(projectPath + "/streaming/stats").path("patterns").asLong();
        ApiBenchmarkContext.require(
                minedPatterns > patterns / 2, patterns + " different lines have only " + minedPatterns + " patterns");
        context.recordSample(
                "lists.pattern.cpu", "a line with a pattern of its own, just after the start", "µs CPU/line", cpu);
        context.recordSample(
                "lists.pattern.heap",
                "heap per pattern",
                "bytes",
                context.server().metric("synap_logs_worker_memory_bytes") / minedPatterns);
        context.timeGet(
                "lists.patterns",
                "a page of " + formatCount(patterns) + " patterns",
                projectPath + "/patterns",
                "/data/0");

        int projects = context.scaledCount(PROJECTS);
        context.inParallel(
                projects, number -> api.post(context.createProject("p" + number) + "/logs", "order 17 is paid"));
        context.timeGet(
                "lists.projects", "a page of " + formatCount(projects) + " projects", "/api/v1/projects", "/data/0");
    }

    /** Generates lines of six random seven-letter words, so that nearly every line has a pattern of its own. */
    private static String dissimilarLines(int lines) {
        SplittableRandom random = new SplittableRandom(1);
        StringBuilder text = new StringBuilder();
        for (int i = 1; i <= lines * WORDS_PER_LINE; i++) {
            random.ints(7, 'g', 'z' + 1).forEach(text::appendCodePoint);
            text.append(i % WORDS_PER_LINE == 0 ? '\n' : ' ');
        }
        return text.toString();
    }

    private static String formatCount(int count) {
        return String.format(Locale.ROOT, "%,d", count);
    }
}
