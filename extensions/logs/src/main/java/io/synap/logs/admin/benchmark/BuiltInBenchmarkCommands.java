package io.synap.logs.admin.benchmark;

import static io.synap.logs.descriptor.BenchmarkDescriptors.CLIENTS;
import static io.synap.logs.descriptor.BenchmarkDescriptors.DURATION_MS;
import static io.synap.logs.descriptor.BenchmarkDescriptors.FAMILIES;
import static io.synap.logs.descriptor.BenchmarkDescriptors.ID;
import static io.synap.logs.descriptor.BenchmarkDescriptors.VALUE_BYTES;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.error.SynapClientException;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.descriptor.BenchmarkDescriptors;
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
    /** A run id is the last 12 hex digits of a random UUID. */
    private static final int UUID_LAST_GROUP_START = 24;

    private static final Logger LOG = LoggerFactory.getLogger(BuiltInBenchmarkCommands.class);

    private final LogProjectStore store;
    private final BuiltInBenchmarkRunner runner;

    public BuiltInBenchmarkCommands(LogProjectStore store) {
        this.store = store;
        this.runner = new BuiltInBenchmarkRunner(store);
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(BenchmarkDescriptors.START, this::startRun);
        handlers.add(
                BenchmarkDescriptors.LIST,
                _ -> ExtensionReply.of(Map.of(
                        "benchmarks",
                        runner.runs().stream()
                                .map(BuiltInBenchmarkCommands::toJson)
                                .toList())));
        handlers.add(BenchmarkDescriptors.GET, request -> ExtensionReply.of(toJson(find(request.text(ID)))));
        handlers.add(BenchmarkDescriptors.REPORT, request -> BenchmarkHtmlReport.of(find(request.text(ID))));
        handlers.add(BenchmarkDescriptors.CANCEL, this::cancel);
    }

    /** Removes, in the background, the data of runs that a crash interrupted. */
    public void start() {
        var _ = Thread.ofVirtual().name("synap-benchmark-leftovers").start(() -> {
            try {
                runner.removeLeftovers();
            } catch (SynapException | SynapClientException e) {
                LOG.debug("could not remove leftover benchmark data; the next benchmark will retry: {}", e.toString());
            }
        });
    }

    public void stop() {
        runner.cancel(Duration.ofSeconds(1));
    }

    private ExtensionReply startRun(ExtensionRequest request) {
        BuiltInBenchmarkRun run = new BuiltInBenchmarkRun(
                UUID.randomUUID().toString().substring(UUID_LAST_GROUP_START),
                BuiltInBenchmarkRun.RUNNING,
                store.nowMillis(),
                families(request),
                (int) request.integer(CLIENTS, 1),
                (int) request.integer(VALUE_BYTES, 64),
                request.integer(DURATION_MS, 2000),
                List.of(),
                null);
        runner.start(run);
        request.caller().audit("benchmark.started", Map.of("benchmark", run.id()));
        return ExtensionReply.of(toJson(run));
    }

    private static List<String> families(ExtensionRequest request) {
        if (!request.has(FAMILIES)) {
            return BuiltInBenchmarkLoad.FAMILIES;
        }
        JsonNode requested = request.arguments().get(FAMILIES.name());
        List<String> names = requested.valueStream().map(JsonNode::asText).toList();
        if (!requested.isArray() || names.isEmpty() || !BuiltInBenchmarkLoad.FAMILIES.containsAll(names)) {
            throw ExtensionRequest.invalid(
                    "'families' must be a list of some of " + String.join(", ", BuiltInBenchmarkLoad.FAMILIES));
        }
        return BuiltInBenchmarkLoad.FAMILIES.stream().filter(names::contains).toList();
    }

    private ExtensionReply cancel(ExtensionRequest request) {
        String id = find(request.text(ID)).id();
        runner.cancel(id, Duration.ofSeconds(5));
        runner.removeLeftovers();
        return ExtensionReply.of(toJson(find(id)));
    }

    private BuiltInBenchmarkRun find(String id) {
        return runner.runs().stream()
                .filter(run -> run.id().equals(id) || id.equals("latest"))
                .findFirst()
                .orElseThrow(() -> new SynapException(ErrorCode.BENCHMARK_NOT_FOUND));
    }

    private static ObjectNode toJson(BuiltInBenchmarkRun run) {
        return SnakeCaseJson.object(run).put("measures", BuiltInBenchmarkRun.MEASURES);
    }
}
