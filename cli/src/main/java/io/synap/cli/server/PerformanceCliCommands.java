package io.synap.cli.server;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliHttpClient;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.CliResultBuilder;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The commands of the performance monitor. Stateless. */
public final class PerformanceCliCommands {
    /** These routes are node-local: a cluster member does not forward them to the leader. */
    private static final String PATH = "/api/v1/performance";

    private static final CliParameter<Boolean> HTML =
            CliParameter.flag("--html", "", "Print a page of HTML instead of JSON.");
    private static final CliParameter<String> OPERATION =
            CliParameter.text("[OPERATION]", "operation", "Only this operation; default: all.");
    private static final CliParameter<String> NAME = CliParameter.text("NAME", "name", "");
    private static final CliResultPrinter BASELINE_PRINTER =
            CliResultPrinter.rows("baselines", new TableColumns("operation", "mean_ms", "source"));

    private PerformanceCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup performance =
                new CliCommandGroup("performance", "Compare the server with its thresholds and baselines.");
        performance
                .command(
                        "show",
                        "Show resources, operations and findings. Exit code 1 if something is over its threshold.")
                .runs(PerformanceCliCommands::show);
        performance
                .command("report", "Print a report with the history, as JSON or HTML.", HTML)
                .runs(invocation -> {
                    String path = PATH + "/report?format=" + (invocation.has(HTML) ? "html" : "json");
                    return CliResultPrinter.raw(
                            invocation,
                            CliHttpClient.text(invocation, "GET", path, "", invocation.deadline())
                                    .getBytes(StandardCharsets.UTF_8));
                });
        return performance.add(baselines()).add(metrics());
    }

    private static int show(CliInvocation invocation) {
        Value status = CliHttpClient.json(invocation, "GET", PATH, invocation.deadline());
        if (invocation.output().isJson()) {
            invocation.output().result(status);
        } else {
            printTableIfNotEmpty(invocation, status.get("resources"), "name", "percent", "threshold_percent", "level");
            printTableIfNotEmpty(
                    invocation,
                    status.get("operations"),
                    "operation",
                    "count",
                    "mean_ms",
                    "p99_ms",
                    "baseline_ms",
                    "change_percent",
                    "level");
            printTableIfNotEmpty(invocation, status.get("findings"), "level", "summary");
        }
        return status.get("findings").elements().isEmpty() ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    private static void printTableIfNotEmpty(CliInvocation invocation, Value rows, String... columns) {
        if (!rows.elements().isEmpty()) {
            invocation.output().rows(List.of(columns), rows.elements());
            invocation.output().raw(new byte[] {'\n'});
        }
    }

    private static CliCommandGroup baselines() {
        CliCommandGroup baselines = new CliCommandGroup("baselines", "Manage latency baselines.");
        baselines.command("list", "List the active baselines.").calls("performance.list_baselines", BASELINE_PRINTER);
        baselines
                .command(
                        "set",
                        "Set the baseline of an operation's mean latency.",
                        CliParameter.text(
                                "OPERATION", "operation", "Operation name, such as kv.get or custom.checkout_seconds."),
                        CliParameter.json("MILLISECONDS", "mean_ms", ""))
                .calls("performance.set_baseline", CliResultPrinter.done("OK"));
        baselines
                .command(
                        "capture",
                        "Capture the current mean latencies as baselines. Exit code 1 if none has enough samples.",
                        OPERATION)
                .calls(
                        "performance.capture_baselines",
                        BASELINE_PRINTER.okIf(
                                done -> !done.get("baselines").elements().isEmpty()));
        baselines
                .command("reset", "Remove baselines that were set or captured, and print their number.", OPERATION)
                .calls("performance.reset_baselines", CliResultPrinter.number("removed"));
        return baselines;
    }

    private static CliCommandGroup metrics() {
        CliCommandGroup metrics = new CliCommandGroup("metrics", "Record custom counters, gauges and histograms.");
        metrics.command("list", "List the series of the custom metrics.").runs(invocation -> {
            List<Value> rows = invocation.call("performance.list_metrics").get("metrics").elements().stream()
                    .flatMap(metric -> metric.get("series").elements().stream()
                            .map(series -> new CliResultBuilder()
                                    .value("name", metric.get("name"))
                                    .value("type", metric.get("type"))
                                    .value("labels", series.get("labels"))
                                    .value("value", series.get("value"))
                                    .value("count", series.get("count"))
                                    .build()))
                    .toList();
            invocation.output().rows(List.of("name", "type", "labels", "value", "count"), rows);
            return ExitCodes.OK;
        });
        metrics.command(
                        "record",
                        "Add to a counter, set a gauge, or record a histogram observation.",
                        CliParameter.choice(
                                "TYPE", "type", "counter, gauge or histogram.", "counter", "gauge", "histogram"),
                        NAME,
                        CliParameter.json("[VALUE]", "value", "For a counter, the default is 1."),
                        CliParameter.pairs("--label NAME=VALUE", "labels", "Label of the series; can be repeated."),
                        CliParameter.text("--about TEXT", "help", "Help text of the metric."),
                        CliParameter.json(
                                "--buckets JSON",
                                "buckets",
                                "Upper bounds of the histogram buckets, such as [0.1,1,10]."))
                .calls("performance.record_metric", CliResultPrinter.done("OK"));
        metrics.command("delete", "Delete a metric with all its series. Exit code 1 if it does not exist.", NAME)
                .calls(
                        "performance.delete_metric",
                        CliResultPrinter.field("deleted")
                                .okIf(done -> done.get("deleted").flag()));
        return metrics;
    }
}
