package io.synap.logs.descriptor;

import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.choice;

import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.RedisCommandFlag;

/** The commands and fields of the built-in benchmark. Immutable. */
public final class BenchmarkDescriptors {
    public static final Field FAMILIES = array(
            "families",
            choice("kv", "queue", "stream", "pubsub"),
            "The command families to benchmark; all by default.");
    public static final Field CLIENTS =
            integer("clients", "The number of client threads; 1 by default.").range(1, 8);
    public static final Field VALUE_BYTES = integer(
                    "value_bytes", "The size of a value, a message or an event; 64 by default.")
            .range(1, 4096);
    public static final Field DURATION_MS = integer(
                    "duration_ms", "The time for each operation, of which a third is warm-up; 2,000 by default.")
            .range(10, 10_000);
    public static final Field ID = string("id", "The id of a run, or latest.");

    private static final FieldSchema BENCHMARK_RESULT_TYPE = type(
            "BenchmarkResult",
            string("operation", "The name of the operation, such as kv.set."),
            integer("count", "The calls that were timed."),
            integer("per_second", "The calls per second of all clients."),
            number("p50_ms", "A percentile of the time of a call, or the longest time."),
            number("p99_ms", "A percentile of the time of a call, or the longest time."),
            number("max_ms", "A percentile of the time of a call, or the longest time."),
            optional(
                    string("compared_with", "The last completed run with the same settings."),
                    number(
                            "slower_percent",
                            "How much longer the same number of calls takes than in that run; negative if it is"
                                    + " faster."),
                    string("verdict", "The severity of the slowdown; the thresholds are 20, 25 and 50 percent.")
                            .oneOf("ok", "warning", "regression", "critical")));
    private static final FieldSchema BENCHMARK_TYPE = type(
            "Benchmark",
            string("id", "The id of the run."),
            string("status", "The state of the run.").oneOf("running", "completed", "cancelled", "failed"),
            integer("started_ms", "The start time of the run."),
            FAMILIES,
            CLIENTS,
            VALUE_BYTES,
            DURATION_MS,
            array("results", BENCHMARK_RESULT_TYPE, "The operations that have been measured so far."),
            optional(string("error", "Why the run has failed.")),
            string("measures", "What the statistics include, as sentences."));

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newGroup();
    private static final CommandGroup READING = ExtensionDescriptorFactory.onServer(ALL, RedisCommandFlag.READONLY);
    private static final CommandGroup WRITING = ExtensionDescriptorFactory.onServer(ALL, RedisCommandFlag.WRITE);

    public static final CommandSpec START = WRITING.admin("benchmark.start", "Starts the built-in benchmark.")
            .takes(optional(FAMILIES, DURATION_MS, CLIENTS, VALUE_BYTES))
            .returns(BENCHMARK_TYPE)
            .route(CommandRoute.post("/api/v1/benchmarks").withStatus(202));
    public static final CommandSpec LIST = READING.admin(
                    "benchmark.list", "Lists the last runs of the benchmark, the newest first.")
            .returns(array("benchmarks", BENCHMARK_TYPE, "The last 20 runs."))
            .route(CommandRoute.get("/api/v1/benchmarks").paginating("benchmarks"));
    public static final CommandSpec GET = READING.admin("benchmark.get", "Shows a run of the benchmark.")
            .takes(ID)
            .returns(BENCHMARK_TYPE)
            .route(CommandRoute.get("/api/v1/benchmarks/{id}"));
    public static final CommandSpec REPORT = READING.admin(
                    "benchmark.report", "Shows a run of the benchmark as a web page.")
            .notCallableByName()
            .takes(ID)
            .route(CommandRoute.get("/api/v1/benchmarks/{id}/report").produces("text/html"));
    public static final CommandSpec CANCEL = WRITING.admin(
                    "benchmark.cancel", "Ends a run of the benchmark, if it is running.")
            .takes(ID)
            .returns(BENCHMARK_TYPE)
            .route(CommandRoute.post("/api/v1/benchmarks/{id}/cancel"));

    private BenchmarkDescriptors() {}
}
