package io.synap.server.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Prints how fast analyses are, on a server that writes to disk. {@code -Dsynap.analyses=N} stores fewer than 100,000. */
@EnabledIfSystemProperty(named = "synap.logs", matches = "measure")
class AnalysisSpeedTest {
    private static final int STORED = Integer.getInteger("synap.analyses", 100_000);
    private static final int CLIENTS = 16;

    @TempDir
    Path data;

    private LogServer start() {
        return LogServer.start("persistence.enabled=true", "persistence.dir=" + data);
    }

    /** Prints the times of some calls, and returns their median in milliseconds. */
    private static double measure(String what, int calls, Supplier<?> call) {
        double[] millis = new double[calls];
        for (int i = 0; i < calls; i++) {
            long start = System.nanoTime();
            var _ = call.get();
            millis[i] = (System.nanoTime() - start) / 1e6;
        }
        double first = millis[0];
        Arrays.sort(millis);
        System.out.printf(
                Locale.ROOT,
                "%s: first %.1f ms, median %.1f ms, p95 %.1f ms%n",
                what,
                first,
                millis[calls / 2],
                millis[calls * 95 / 100]);
        return millis[calls / 2];
    }

    private static String line(int i) {
        String service = List.of("cart", "stock", "search", "mail", "login", "ship", "bill")
                .get(i % 7);
        return i % 50 == 0
                ? "ERROR " + service + " cannot reach 10.0.0." + i % 9 + ": connection refused"
                : "INFO " + service + " has answered request " + i + " of user u" + i % 997 + " in " + i % 389 + " ms";
    }

    @Test
    void fiftyThousandLines() {
        try (LogServer server = start()) {
            Analyses analyses = Analyses.of(server);
            String log = Analyses.log(50_000, AnalysisSpeedTest::line);
            measure("upload, mining and analysis of 50,000 lines", 3, () -> {
                Analyses own = Analyses.of(server);
                return own.post("{'wait':true,'file':'" + own.upload(log) + "'}")
                        .ok();
            });
            String request = "{'file':'" + analyses.of(log).path("file").asText() + "','wait':true";
            double whole = measure("analysis of 50,000 lines", 5, () -> {
                JsonNode ended = analyses.post(request + ",'refresh':true}").ok();
                return assertThat(ended.path("records").asLong()).isEqualTo(50_000);
            });
            String id = analyses.start(request + "}");
            double stored = measure("a stored result", 500, () -> analyses.get(id));
            double repeated = measure(
                    "a repeated request",
                    500,
                    () -> assertThat(analyses.post(request + "}")
                                    .ok()
                                    .path("cached")
                                    .asBoolean())
                            .isTrue());
            double accepted = measure("accepted while others run", 20, () -> analyses.start("{'refresh':true}"));

            assertThat(whole).isLessThan(2000);
            assertThat(List.of(stored, repeated)).allMatch(millis -> millis < 10);
            assertThat(accepted).isLessThan(500);
        }
    }

    @Test
    void manyAnalysesInOneProject() {
        String project;
        String oldest;
        try (LogServer server = start()) {
            Analyses analyses = Analyses.of(server);
            project = analyses.project();
            oldest = analyses.of(Analyses.log(10, AnalysisSpeedTest::line))
                    .path("id")
                    .asText();
            measure("running " + STORED + " analyses", 1, () -> fill(analyses));
        }
        long stopped = System.nanoTime();
        try (LogServer server = start()) {
            Analyses analyses = new Analyses(server, project);
            assertThat(analyses.get(oldest).has("result")).isTrue();
            System.out.println("restart and first result: " + (System.nanoTime() - stopped) / 1_000_000 + " ms");
            measure("the oldest result", 200, () -> analyses.get(oldest));
            measure("the first page", 20, () -> analyses.list(""));
            measure(
                    "a filter over all",
                    3,
                    () -> assertThat(analyses.list("name=n7").path("data")).hasSize(1));
            measure("one more is accepted", 20, () -> analyses.start("{'search':'cart','refresh':true}"));
            JsonNode page = analyses.list("status=completed&name__startswith=n&count=true");
            assertThat(page.at("/metadata/total").asLong()).isEqualTo(STORED);
            System.gc();
            long heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
            System.out.println("kept " + page.at("/metadata/kept") + ", heap " + (heap >> 20) + " MB");
        }
    }

    private static JsonNode fill(Analyses analyses) {
        AtomicInteger next = new AtomicInteger();
        Runnable client = () -> {
            for (int i = next.getAndIncrement(); i < STORED; i = next.getAndIncrement()) {
                String request = "{'refresh':true,'wait':true,'name':'n" + i + "'}";
                Eventually.until(() -> analyses.post(request).status() != 429);
            }
        };
        try (ExecutorService threads = Executors.newFixedThreadPool(CLIENTS)) {
            Stream.generate(() -> CompletableFuture.runAsync(client, threads))
                    .limit(CLIENTS)
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        return analyses.completed("{'refresh':true}");
    }
}
