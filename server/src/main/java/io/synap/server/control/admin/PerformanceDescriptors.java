package io.synap.server.control.admin;

import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.NUMBER;
import static io.synap.protocol.command.JsonType.STRING;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.RedisCommandFlag;

/**
 * Declares the commands and fields of the performance monitor. Immutable.
 *
 * <p>The monitor computes its statistics over a time window. A baseline is the expected mean duration of an operation.
 * A finding is a resource whose usage exceeds its threshold, or a regression: an operation that is slower than its
 * baseline.
 */
public final class PerformanceDescriptors {
    // Arguments.
    static final Field OPERATION = string(
            "operation",
            "The name of the operation, such as kv.get, queue.publish, log.fsync, GET /api/v1/kv/{key} or"
                    + " custom.checkout_seconds.");
    static final Field MEAN_MS = number("mean_ms", "The mean duration.");
    public static final Field FORMAT =
            string("format", "The form of the report; json by default.").oneOf("json", "html");
    static final Field METRIC_NAME = string(
            "name",
            "The name of the metric: lower-case letters, digits and underscores. That of a counter ends with _total.");
    static final Field TYPE = string("type", "One of counter, gauge and histogram.");
    static final Field HELP = string("help", "The help text of the metric.");
    static final Field LABELS = map("labels", STRING, "The labels of the series, at most 8.");
    static final Field VALUE =
            number("value", "The counter increment (1 by default), gauge value or histogram observation.");
    static final Field VALUES = array("values", NUMBER, "Up to 1000 values for a histogram, instead of value.");
    static final Field BUCKETS = array("buckets", NUMBER, "Up to 30 ascending upper bounds of a histogram.");

    // Response fields.
    private static final Field LEVEL = string("level", "One of ok, warning, error and critical.");
    private static final Field TIME_MS = integer("time_ms", "When the statistics were read.");
    private static final Field REQUESTS_PER_SECOND = number("requests_per_second", "The rate per second.");
    private static final Field CPU_PERCENT =
            number("cpu_percent", "The processor time of the process; 100 is all processors.");
    private static final Field EVENT_LOOP_PERCENT =
            number("event_loop_percent", "The processor time of the busiest event loop.");
    private static final Field ERROR_RATE_PERCENT =
            number("error_rate_percent", "Server errors as a percentage of all requests.");
    private static final Field SAMPLE_COUNT = integer("count", "How many values or operations were counted.");
    private static final Field SERIES_VALUE =
            VALUE.about("The value of a counter or a gauge, or the sum of a histogram.");

    // Objects, and groups of fields.
    private static final FieldSchema PERFORMANCE_RESOURCE = type(
            "PerformanceResource",
            METRIC_NAME.about("One of cpu, event_loop, memory, data, disk and error_rate."),
            number("percent", "The value in percent."),
            optional(integer("threshold_percent", "The threshold above which a value is reported as a finding.")),
            LEVEL,
            optional(
                    integer("used_bytes", "The number of bytes in use."),
                    integer("max_bytes", "The capacity in bytes.")));
    static final Field RESOURCES =
            array("resources", PERFORMANCE_RESOURCE, "The use of processors, memory and disk, and the error rate.");
    private static final FieldSchema PERFORMANCE_FINDING = type(
            "PerformanceFinding",
            string("metric", "The name of a resource, or regression."),
            optional(OPERATION.about("The operation of a regression.")),
            LEVEL,
            VALUE.about("The value in percent."),
            integer("threshold", "The threshold above which a value is reported as a finding."),
            string("summary", "The finding as a sentence."));
    static final Field FINDINGS =
            array("findings", PERFORMANCE_FINDING, "The threshold violations, the most severe first.");
    private static final FieldSchema MEMORY_AND_DISK_USAGE = FieldSchema.of(
            number(
                    "memory_percent",
                    "The resident memory of the process as a percentage of the machine's or container's."),
            number("data_percent", "The stored data as a percentage of its limit."),
            number("disk_percent", "The used part of the file system that holds the data."));
    private static final FieldSchema REQUEST_STATISTICS = FieldSchema.of(
            string("status", "One of ok, warning, error and critical."),
            TIME_MS,
            integer("window_ms", "The length of the window that the statistics cover."),
            integer("requests", "HTTP requests, WebSocket messages and Redis commands in the window."),
            REQUESTS_PER_SECOND,
            integer("faults", "Requests that have failed because of the server."));
    private static final FieldSchema PERFORMANCE_OPERATION = type(
            "PerformanceOperation",
            OPERATION,
            SAMPLE_COUNT,
            number("per_second", "The rate per second."),
            MEAN_MS,
            number("p50_ms", "A percentile of the duration, estimated from buckets."),
            number("p95_ms", "A percentile of the duration, estimated from buckets."),
            number("p99_ms", "A percentile of the duration, estimated from buckets."),
            optional(
                    number("baseline_ms", "The baseline mean duration."),
                    number("change_percent", "By how much the mean exceeds the baseline.")),
            LEVEL);
    private static final FieldSchema PERFORMANCE_POINT = type(
            "PerformancePoint",
            TIME_MS,
            REQUESTS_PER_SECOND,
            CPU_PERCENT,
            EVENT_LOOP_PERCENT,
            MEMORY_AND_DISK_USAGE,
            ERROR_RATE_PERCENT);
    static final FieldSchema SUMMARY = REQUEST_STATISTICS.and(
            CPU_PERCENT, EVENT_LOOP_PERCENT, optional(MEMORY_AND_DISK_USAGE), ERROR_RATE_PERCENT);
    private static final FieldSchema OVERVIEW = FieldSchema.of(
            REQUEST_STATISTICS,
            RESOURCES,
            FINDINGS,
            array("operations", PERFORMANCE_OPERATION, "The operations that have run in the window."),
            array("history", PERFORMANCE_POINT, "Six points for each of the last 60 windows, the oldest first."));
    private static final FieldSchema PERFORMANCE_BASELINE =
            type("PerformanceBaseline", OPERATION, MEAN_MS, string("source", "One of configured, set and captured."));
    private static final Field BASELINES = array("baselines", PERFORMANCE_BASELINE, "The baselines.");
    private static final FieldSchema CUSTOM_SERIES = type("CustomSeries", LABELS, SERIES_VALUE, optional(SAMPLE_COUNT));
    private static final FieldSchema CUSTOM_METRIC = type(
            "CustomMetric",
            METRIC_NAME,
            TYPE,
            HELP,
            array("series", CUSTOM_SERIES, "The time series, one per combination of labels."));
    private static final Field METRICS = array("metrics", CUSTOM_METRIC, "The custom metrics.");

    // These routes have handlers of their own.
    public static final CommandRoute REPORT_ROUTE = CommandRoute.get("/api/v1/performance/report")
            .produces("application/json", "text/html")
            .query(optional(FORMAT))
            .returns(OVERVIEW, BASELINES, METRICS);

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.SERVER);

    static final CommandSpec GET = readCommand(
                    "get", "Returns the use of resources, the durations of operations, and what is over its threshold.")
            .returns(OVERVIEW)
            .route(CommandRoute.get("/performance").withPrefixAlias());
    static final CommandSpec REPORT = readCommand(
                    "report", "Returns a report on the performance of the server, as JSON or HTML.")
            .notCallableByName()
            .route(REPORT_ROUTE);
    static final CommandSpec LIST_BASELINES = readCommand("list_baselines", "Lists the baselines of operations.")
            .returns(BASELINES)
            .route(CommandRoute.get("/api/v1/performance/baselines").paginating("baselines"));
    static final CommandSpec SET_BASELINE = baselineWriteCommand(
                    "set_baseline", "Sets the baseline mean duration of an operation.")
            .takes(OPERATION, MEAN_MS)
            .returns(PERFORMANCE_BASELINE)
            .route(CommandRoute.put("/api/v1/performance/baselines"));
    static final CommandSpec CAPTURE_BASELINES = baselineWriteCommand(
                    "capture_baselines", "Makes the current mean durations the baselines.")
            .takes(optional(OPERATION))
            .returns(BASELINES)
            .route(CommandRoute.post("/api/v1/performance/baselines/capture"));
    static final CommandSpec RESET_BASELINES = baselineWriteCommand(
                    "reset_baselines", "Removes baselines that were set or captured.")
            .takes(optional(OPERATION))
            .returns(integer("removed", "How many baselines were removed."))
            .route(CommandRoute.delete("/api/v1/performance/baselines"));
    static final CommandSpec LIST_METRICS = readCommand("list_metrics", "Lists the custom metrics with their series.")
            .returns(METRICS)
            .with(CommandTrait.ON_LEADER)
            .route(CommandRoute.get("/api/v1/performance/metrics").paginating("metrics"));
    static final CommandSpec RECORD_METRIC = command(
                    Permission.WRITE,
                    "record_metric",
                    "Adds to a custom counter, sets a gauge, or counts values in a histogram.")
            .takes(METRIC_NAME, TYPE, optional(VALUE, VALUES, LABELS, HELP, BUCKETS))
            .returns(METRIC_NAME, SERIES_VALUE, optional(SAMPLE_COUNT))
            .with(CommandTrait.ON_LEADER)
            .route(CommandRoute.post("/api/v1/performance/metrics/{name}"));
    static final CommandSpec DELETE_METRIC = command(
                    Permission.ADMIN, "delete_metric", "Deletes a custom metric with all its series.")
            .takes(METRIC_NAME)
            .returns(flag("deleted", "Whether the metric existed."))
            .with(CommandTrait.ON_LEADER)
            .route(CommandRoute.delete("/api/v1/performance/metrics/{name}"));

    private PerformanceDescriptors() {}

    /** Declares a read command, which needs the same permission as reading the metrics. */
    private static CommandSpec readCommand(String verb, String summary) {
        return command(Permission.READ, verb, summary).with(CommandTrait.ON_ALL_NAMES);
    }

    private static CommandSpec command(Permission permission, String verb, String summary) {
        return ALL.declare(permission, "performance." + verb, summary).rateLimitedAs(RateLimitClass.GENERAL);
    }

    /** Declares a command that changes the stored baselines. */
    private static CommandSpec baselineWriteCommand(String verb, String summary) {
        return command(Permission.ADMIN, verb, summary).flagged(RedisCommandFlag.WRITE);
    }
}
