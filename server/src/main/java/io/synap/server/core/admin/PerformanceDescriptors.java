package io.synap.server.core.admin;

import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.Route.delete;
import static io.synap.protocol.command.Route.get;
import static io.synap.protocol.command.Route.post;
import static io.synap.protocol.command.Route.put;
import static io.synap.server.core.admin.PerformanceFields.BASELINES;
import static io.synap.server.core.admin.PerformanceFields.BUCKETS;
import static io.synap.server.core.admin.PerformanceFields.FORMAT;
import static io.synap.server.core.admin.PerformanceFields.HELP;
import static io.synap.server.core.admin.PerformanceFields.LABELS;
import static io.synap.server.core.admin.PerformanceFields.MEAN_MS;
import static io.synap.server.core.admin.PerformanceFields.METRICS;
import static io.synap.server.core.admin.PerformanceFields.METRIC_NAME;
import static io.synap.server.core.admin.PerformanceFields.OPERATION;
import static io.synap.server.core.admin.PerformanceFields.OVERVIEW;
import static io.synap.server.core.admin.PerformanceFields.PERFORMANCE_BASELINE;
import static io.synap.server.core.admin.PerformanceFields.SAMPLE_COUNT;
import static io.synap.server.core.admin.PerformanceFields.SERIES_VALUE;
import static io.synap.server.core.admin.PerformanceFields.TYPE;
import static io.synap.server.core.admin.PerformanceFields.VALUE;
import static io.synap.server.core.admin.PerformanceFields.VALUES;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.Route;
import java.util.List;

/** The commands on the performance monitor. Immutable. */
public final class PerformanceDescriptors {
    // These routes have handlers of their own.
    public static final Route REPORT_ROUTE = get("/api/v1/performance/report")
            .answersAs("application/json", "text/html")
            .query(optional(FORMAT))
            .answers(OVERVIEW, BASELINES, METRICS);

    public static final List<CommandSpec> ALL = List.of(
            read("get", "Returns the use of resources, the durations of operations, and what is over its threshold.")
                    .answers(OVERVIEW)
                    .at(get("/performance").withPrefixAlias()),
            read("report", "Returns a report on the performance of the server, as JSON or HTML.")
                    .unnamed()
                    .at(REPORT_ROUTE),
            read("list_baselines", "Lists the baselines of operations.")
                    .answers(BASELINES)
                    .at(get("/api/v1/performance/baselines")),
            change("set_baseline", "Sets the usual mean duration of an operation.")
                    .takes(OPERATION, MEAN_MS)
                    .answers(PERFORMANCE_BASELINE)
                    .at(put("/api/v1/performance/baselines")),
            change("capture_baselines", "Makes the present mean durations the baselines.")
                    .takes(optional(OPERATION))
                    .answers(BASELINES)
                    .at(post("/api/v1/performance/baselines/capture")),
            change("reset_baselines", "Removes baselines that were set or captured.")
                    .takes(optional(OPERATION))
                    .answers(integer("removed", "How many baselines were removed."))
                    .at(delete("/api/v1/performance/baselines")),
            read("list_metrics", "Lists the custom metrics with their series.")
                    .answers(METRICS)
                    .with(CommandTrait.ON_LEADER)
                    .at(get("/api/v1/performance/metrics")),
            command(
                            Permission.WRITE,
                            "record_metric",
                            "Adds to a custom counter, sets a gauge, or counts values in a histogram.")
                    .takes(METRIC_NAME, TYPE, optional(VALUE, VALUES, LABELS, HELP, BUCKETS))
                    .answers(METRIC_NAME, SERIES_VALUE, optional(SAMPLE_COUNT))
                    .with(CommandTrait.ON_LEADER)
                    .at(post("/api/v1/performance/metrics/{name}")),
            command(Permission.ADMIN, "delete_metric", "Deletes a custom metric with all its series.")
                    .takes(METRIC_NAME)
                    .answers(flag("deleted", "Whether the metric has existed."))
                    .with(CommandTrait.ON_LEADER)
                    .at(delete("/api/v1/performance/metrics/{name}")));

    private PerformanceDescriptors() {}

    /** It needs the same permission as the metrics. */
    private static CommandSpec read(String verb, String summary) {
        return command(Permission.READ, verb, summary).with(CommandTrait.ON_ALL_NAMES);
    }

    private static CommandSpec command(Permission permission, String verb, String summary) {
        return CommandSpec.other(CommandFamily.SERVER, permission, "performance." + verb, summary)
                .counts(RateLimitClass.GENERAL);
    }

    /** It changes the stored baselines. */
    private static CommandSpec change(String verb, String summary) {
        return command(Permission.ADMIN, verb, summary).flagged(CommandFlag.WRITE);
    }
}
