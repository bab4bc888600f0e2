package io.synap.logs.admin.benchmark;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.error.SynapClientException;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.LogCommand.Trait;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The commands of the built-in benchmark. Thread-safe. */
public final class BuiltInBenchmarkCommands {
    private static final Logger LOG = LoggerFactory.getLogger(BuiltInBenchmarkCommands.class);
    private static final String PATH = "/api/v1/benchmarks";
    private static final String RUN = "id:string status:string started_ms:integer families:array clients:integer"
            + " value_bytes:integer duration_ms:integer results:array error?:string measures:string";

    private static final LogCommand START = LogCommand.of(
                    "benchmark.start", ProjectPermission.CONFIGURE, "Starts the built-in benchmark.")
            .with(Trait.ADMINISTERS)
            .at("POST", PATH)
            .takes("families?:array duration_ms?:integer clients?:integer value_bytes?:integer")
            .answers(RUN)
            .status(202);
    private static final LogCommand LIST = LogCommand.of(
                    "benchmark.list", ProjectPermission.READ, "Lists the last runs of the benchmark, the newest first.")
            .with(Trait.ADMINISTERS)
            .at("GET", PATH)
            .answers("benchmarks:array");
    private static final LogCommand GET = LogCommand.of(
                    "benchmark.get", ProjectPermission.READ, "Shows a run of the benchmark.")
            .with(Trait.ADMINISTERS)
            .at("GET", PATH + "/{id}")
            .takes("id:string")
            .answers(RUN);
    private static final LogCommand REPORT = LogCommand.of(
                    "benchmark.report", ProjectPermission.READ, "Shows a run of the benchmark as a web page.")
            .with(Trait.ADMINISTERS)
            .at("GET", PATH + "/{id}/report")
            .takes("id:string")
            .answersAs("text/html");
    private static final LogCommand CANCEL = LogCommand.of(
                    "benchmark.cancel", ProjectPermission.CONFIGURE, "Ends a run of the benchmark, if it is running.")
            .with(Trait.ADMINISTERS)
            .at("POST", PATH + "/{id}/cancel")
            .takes("id:string")
            .answers(RUN);

    public static final List<LogCommand> COMMANDS = List.of(START, LIST, GET, REPORT, CANCEL);

    private final LogProjectStore store;
    private final BenchmarkRunner runner;

    public BuiltInBenchmarkCommands(LogProjectStore store) {
        this.store = store;
        this.runner = new BenchmarkRunner(store);
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(
                START, this::begin,
                LIST,
                        _ -> ExtensionReply.of(Map.of(
                                "benchmarks",
                                runner.runs().stream()
                                        .map(BuiltInBenchmarkCommands::shown)
                                        .toList())),
                GET, request -> ExtensionReply.of(shown(find(request.text("id")))),
                REPORT, request -> BenchmarkHtmlReport.of(find(request.text("id"))),
                CANCEL, this::cancel);
    }

    /** Removes the data of a run that a crash has ended. Does not wait. */
    public void start() {
        var _ = Thread.ofVirtual().name("synap-benchmark-leftovers").start(() -> {
            try {
                runner.removeLeftovers();
            } catch (SynapException | SynapClientException failed) {
                LOG.debug("the next start of a benchmark looks for the data of earlier ones: {}", failed.toString());
            }
        });
    }

    public void stop() {
        runner.cancel(Duration.ofSeconds(1));
    }

    private ExtensionReply begin(ExtensionRequest request) {
        BenchmarkRun run = new BenchmarkRun(
                UUID.randomUUID().toString().substring(24),
                BenchmarkRun.RUNNING,
                store.clock().millis(),
                families(request),
                (int) request.integer("clients", 1, 1, 8),
                (int) request.integer("value_bytes", 64, 1, BenchmarkWorkload.VALUE_BYTES_MAX),
                request.integer("duration_ms", 2000, 10, 10_000),
                List.of(),
                null);
        runner.start(run);
        request.caller().audit("benchmark.started", Map.of("benchmark", run.id()));
        return ExtensionReply.of(shown(run));
    }

    private static List<String> families(ExtensionRequest request) {
        if (!request.has("families")) {
            return BenchmarkWorkload.FAMILIES;
        }
        JsonNode given = request.arguments().get("families");
        List<String> names = given.valueStream().map(JsonNode::asText).toList();
        if (!given.isArray() || names.isEmpty() || !BenchmarkWorkload.FAMILIES.containsAll(names)) {
            throw ExtensionRequest.invalid(
                    "'families' must be a list of some of " + String.join(", ", BenchmarkWorkload.FAMILIES));
        }
        return BenchmarkWorkload.FAMILIES.stream().filter(names::contains).toList();
    }

    private ExtensionReply cancel(ExtensionRequest request) {
        String id = find(request.text("id")).id();
        runner.cancel(id, Duration.ofSeconds(5));
        runner.removeLeftovers();
        return ExtensionReply.of(shown(find(id)));
    }

    private BenchmarkRun find(String id) {
        return runner.runs().stream()
                .filter(run -> run.id().equals(id) || id.equals("latest"))
                .findFirst()
                .orElseThrow(() -> new SynapException(ErrorCode.BENCHMARK_NOT_FOUND));
    }

    private static ObjectNode shown(BenchmarkRun run) {
        return SnakeCaseJson.MAPPER.<ObjectNode>valueToTree(run).put("measures", BenchmarkRun.MEASURES);
    }
}
