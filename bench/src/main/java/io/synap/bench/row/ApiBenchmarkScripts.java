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
    public static void files(ApiBenchmarkContext run) throws IOException, InterruptedException {
        BenchHttpClient api = run.api();
        int lines = run.count(FILE_LINES);
        long now = System.currentTimeMillis();
        String text =
                new LogLineGenerator(1).text(lines, now - Duration.ofHours(1).toMillis(), now);
        String size = formatCount(lines) + " lines";
        AtomicInteger projects = new AtomicInteger();
        run.time("logs.file.upload", "upload and mining of " + size, () -> {
            var _ = upload(run, run.createProject("upload-" + projects.incrementAndGet()), text);
        });
        String project = run.createProject("shop");
        String analyses = project + "/analyses";
        String request = "{\"wait\":true,\"file\":\"" + upload(run, project, text) + "\"";
        run.time("logs.file.analysis", "analysis of " + size, () -> {
            JsonNode response = api.post(analyses, request + ",\"refresh\":true}");
            // On a slow machine the response arrives before the analysis completes.
            if (response.path("records").asLong() != lines) {
                String path = analyses + "/" + response.path("id").asText();
                run.await(
                        "analysed lines",
                        lines,
                        () -> api.get(path).path("records").asLong());
            }
        });
        run.time("logs.file.repeated", "repeated analysis request", () -> {
            ApiBenchmarkContext.require(
                    api.post(analyses, request + "}").path("cached").asBoolean(), "the result was not stored");
        });
        String id = api.post(analyses, request + "}").path("id").asText();
        run.timeGet("logs.file.result", "stored analysis result", analyses + "/" + id, "/result");
        run.time("logs.file.report", "HTML report", () -> drain(api, analyses + "/" + id + "/export/html"));
        run.time(
                "logs.file.explain",
                "rule-based explanation",
                () -> api.post(project + "/explain", "{\"ai\":\"off\"}"));
        for (int round = 0; round < run.rounds(); round++) {
            api.post(analyses, "{\"refresh\":true}");
            long start = System.nanoTime();
            api.post(analyses, "{\"refresh\":true}");
            run.add("logs.file.accepted", "analysis submission under load", "ms", (System.nanoTime() - start) / 1e6);
        }
    }

    private static String upload(ApiBenchmarkContext run, String project, String text) throws IOException {
        JsonNode file = run.api().post(project + "/files?wait=true&name=app.log", text);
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
    public static void requests(ApiBenchmarkContext run) throws IOException, InterruptedException {
        String project = run.createProject("shop");
        String monitor = "/api/v1/monitor";
        String batch = batchOfRequests();
        int batches = run.count(BATCHES);
        long count = (long) batches * BATCH_RECORDS;
        for (int round = -1; round < run.rounds(); round++) {
            CpuStopwatch watch = run.stopwatch();
            run.inParallel(batches, _ -> run.api().post(project + "/requests", batch));
            // The server's count of aggregated ("folded") records is cumulative, and round + 2 rounds have run,
            // including the warm-up.
            run.await(
                    "folded records",
                    count * (round + 2),
                    () -> run.api()
                            .get(monitor + "/metrics/status?project=shop")
                            .at("/data/0/folded")
                            .asLong());
            OperationCost cost = watch.costPerOperation(count);
            if (round >= 0) {
                String title = "batches of requests, until they are in windows";
                run.add("logs.requests.throughput", title, "records/s", cost.perSecond());
                run.add("logs.requests.cpu", title, "µs CPU/record", cost.serverMicros());
            }
        }
        run.timeGet("logs.requests.windows", "a page of windows", monitor + "/metrics?project=shop", "/data/99");
        run.timeGet(
                "logs.requests.sum", "the sum of 400 series", monitor + "/metrics/aggregate?project=shop", "/total");
        run.timeGet(
                "logs.requests.endpoints",
                "400 endpoints by p95",
                monitor + "/endpoints?project=shop&order_by=p95Latency",
                "/data/99");
        run.timeGet(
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
    public static void jobs(ApiBenchmarkContext run) throws IOException, InterruptedException {
        BenchHttpClient api = run.api();
        api.post("/api/v1/jobs", "{\"type\":\"mail\",\"handler\":\"worker\"}");
        String queue = "/api/v1/queues/" + BenchHttpClient.urlEncode("{logs}:jobs:mail");
        ApiBenchmarkContext.Numbered publish =
                number -> api.post("/api/v1/jobs/mail/run", "{\"payload\":" + number + "}");
        ApiBenchmarkContext.Numbered work = _ -> {
            JsonNode receipt =
                    api.post(queue + "/receive", "{\"wait_ms\":5000}").findPath("receipt");
            ApiBenchmarkContext.require(receipt.isTextual(), "a job was not delivered");
            api.post(queue + "/messages/" + receipt.asText() + "/ack", "");
        };
        int jobs = run.count(JOBS);
        for (int round = -1; round < run.rounds(); round++) {
            CpuStopwatch watch = run.stopwatch();
            run.inParallel(jobs, publish);
            double rate = watch.costPerOperation(jobs).perSecond();
            run.inParallel(jobs, work);
            if (round >= 0) {
                run.add("logs.jobs.throughput", "jobs published by four clients", "jobs/s", rate);
            }
        }
        run.time("logs.jobs.one", "one job: run, receive, ack", () -> {
            publish.run(0);
            work.run(0);
        });
        run.timeGet("logs.jobs.history", "a page of the job history", "/api/v1/jobs/runs", "/data/0");
    }

    /** Measures endpoints whose cost grows with the number of patterns, projects or queues. */
    public static void lists(ApiBenchmarkContext run) throws IOException, InterruptedException {
        BenchHttpClient api = run.api();
        int queues = run.count(QUEUES);
        run.inParallel(queues, number -> api.put("/api/v1/queues/queue-" + number, "{}"));
        run.time("lists.metrics", "/metrics with " + formatCount(queues) + " queues", () -> drain(api, "/metrics"));

        int patterns = run.count(PATTERNS);
        String project = run.createProject("patterns");
        CpuStopwatch watch = run.stopwatch();
        var _ = upload(run, project, dissimilarLines(patterns));
        double cpu = watch.costPerOperation(patterns).serverMicros();
        long minedPatterns =
                api.get(project + "/streaming/stats").path("patterns").asLong();
        ApiBenchmarkContext.require(
                minedPatterns > patterns / 2, patterns + " different lines have only " + minedPatterns + " patterns");
        run.add("lists.pattern.cpu", "a line with a pattern of its own, just after the start", "µs CPU/line", cpu);
        run.add(
                "lists.pattern.heap",
                "heap per pattern",
                "bytes",
                run.server().metric("synap_logs_worker_memory_bytes") / minedPatterns);
        run.timeGet(
                "lists.patterns", "a page of " + formatCount(patterns) + " patterns", project + "/patterns", "/data/0");

        int projects = run.count(PROJECTS);
        run.inParallel(projects, number -> api.post(run.createProject("p" + number) + "/logs", "order 17 is paid"));
        run.timeGet(
                "lists.projects", "a page of " + formatCount(projects) + " projects", "/api/v1/projects", "/data/0");
    }

    /** Generates lines of six random seven-letter words, so that nearly every line has a pattern of its own. */
    private static String dissimilarLines(int lines) {
        SplittableRandom random = new SplittableRandom(1);
        StringBuilder text = new StringBuilder();
        for (int i = 1; i <= lines * 6; i++) {
            random.ints(7, 'g', 'z' + 1).forEach(text::appendCodePoint);
            text.append(i % 6 == 0 ? '\n' : ' ');
        }
        return text.toString();
    }

    private static String formatCount(int count) {
        return String.format(Locale.ROOT, "%,d", count);
    }
}
