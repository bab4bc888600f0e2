package io.synap.server.extension.logs;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.logs.assistant.ai.AiGateway;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Measures the throughput and latency of AI response cache hits for an analysis of 50,000 lines. The clients run in the
 * server's process and share its cores.
 */
final class AiCacheMain {
    /** Repeats the 120 sample lines to about 50,000 lines. */
    private static final int LOG_REPEATS = 417;

    private static final int CLIENTS = 4;
    private static final int SECONDS = 4;
    private static final String LOG = AnalysisFixture.log(120, i -> switch (i % 12) {
        case 3 -> "ERROR cannot write order " + i + ": No space left on device";
        case 7 -> "WARN database at 10.1.2.3:5432 says connection refused, password=hunter" + i;
        case 9 -> "INFO report " + i + " rendered in " + (900 + i) + " ms";
        default -> "INFO sold item " + i;
    });

    private AiCacheMain() {}

    public static void main(String[] arguments) throws IOException {
        try (LogServerFixture server = LogServerFixture.start()) {
            measureOverHttp(server);
            measureInProcess(server);
        }
    }

    private static void measureOverHttp(LogServerFixture server) {
        AssistantFixture assistant = AssistantFixture.about(server, LOG.repeat(LOG_REPEATS));
        FakeAiProvider.Model model = assistant.newModel("openai");
        String pattern = assistant.pattern("space");
        Map<String, Supplier<JsonNode>> requestsByKind = new LinkedHashMap<>();
        requestsByKind.put("analysis", () -> assistant.explain("analysis", assistant.analysis()));
        requestsByKind.put("pattern", () -> assistant.explain("pattern_id", pattern));
        requestsByKind.put("chat", () -> assistant.chat("message", "Is the disk full?"));
        // Fills the cache and warms up the JIT compiler.
        requestsByKind.values().forEach(request -> measureLatencies(request, CLIENTS));

        requestsByKind.forEach((kind, request) -> {
            long perSecond = measureLatencies(request, CLIENTS).length / SECONDS;
            long[] singleClientNanos = measureLatencies(request, 1);
            double p99 = (double) singleClientNanos[singleClientNanos.length * 99 / 100] / 1e6;
            System.out.printf(
                    Locale.ROOT,
                    "%s: %d cached answers/s with %d clients; one client p50 %.2f ms, p99 %.2f ms%n",
                    kind,
                    perSecond,
                    CLIENTS,
                    (double) singleClientNanos[singleClientNanos.length / 2] / 1e6,
                    p99);
        });
        System.out.printf("calls to the provider: %d%n", model.calls().size());
    }

    private static void measureInProcess(LogServerFixture server) throws IOException {
        String project = server.newProject();
        var _ = FakeAiProvider.choose(server, project, "openai");
        List<AiGateway.Message> prompt = List.of(AiGateway.Message.user("0123456789abcdef".repeat(1000)));
        AiGateway.Options options = new AiGateway.Options(100, /* fresh= */ false, () -> false);
        server.ai().generate(project, "", prompt, options, null);
        int requestCount = 10_000;
        long start = System.nanoTime();
        for (int i = 0; i < requestCount; i++) {
            server.ai().generate(project, "", prompt, options, null);
        }
        double rate = requestCount / ((System.nanoTime() - start) / 1e9);
        System.out.printf("cache: %.0f answers/s for a prompt of 16 KB, one thread, without HTTP%n", rate);
    }

    /** Repeats the request from concurrent clients, and returns the sorted latencies in nanoseconds. */
    private static long[] measureLatencies(Supplier<JsonNode> request, int clients) {
        long end = System.nanoTime() + SECONDS * 1_000_000_000L;
        Supplier<LongStream> client = () -> {
            LongStream.Builder durations = LongStream.builder();
            for (long start = System.nanoTime(); start - end < 0; start = System.nanoTime()) {
                var _ = request.get();
                durations.add(System.nanoTime() - start);
            }
            return durations.build();
        };
        try (ExecutorService threads = Executors.newFixedThreadPool(clients)) {
            return Stream.generate(() -> CompletableFuture.supplyAsync(client, threads))
                    .limit(clients)
                    .toList()
                    .stream()
                    .flatMapToLong(CompletableFuture::join)
                    .sorted()
                    .toArray();
        }
    }
}
