package io.synap.cli.metric;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.AnsiStyle;
import io.synap.cli.output.CliEventLineBuilder;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.util.ArrayList;
import java.util.List;

/** The CLI commands for HTTP traffic metrics, which are aggregated in time windows. Stateless. */
public final class ApiTrafficCliCommands {
    private static final CliParameter<String> PROJECT =
            CliParameter.text("--project ID", "project", "Only this project; by default all that you may read.");

    private static final List<CliParameter<?>> FILTERS = List.of(
            PROJECT,
            CliParameter.text("--service NAME", "service", "Only this service."),
            CliParameter.text("--method METHOD", "method", "Only this method."),
            CliParameter.text("--endpoint ROUTE", "endpoint", "Only this endpoint, such as /users/:id."));

    private static final List<CliParameter<?>> RANGE = List.of(
            CliParameter.instant("--from TIME", "startDate", "Start of the range."),
            CliParameter.instant("--to TIME", "endDate", "End of the range."));

    private static final CliParameter<String> SIZE =
            CliParameter.text("--window SIZE", "windowSize", "Length of a window, such as 1m, 1h or 1d.");

    private ApiTrafficCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup api =
                new CliCommandGroup("traffic", "Show the traffic, errors and latency of monitored services.");
        api.command("windows", "List each endpoint's metrics per time window, the newest first.", SIZE)
                .with(FILTERS)
                .with(RANGE)
                .lists(
                        "monitor.list_metrics",
                        withMetricColumns(withEndpointColumns(new TableColumns().column("start", "windowStart"))));
        api.command("sum", "Aggregate a time range, by default the last hour, as a series and in total.", SIZE)
                .with(FILTERS)
                .with(RANGE)
                .calls("monitor.get_aggregate", ApiTrafficCliCommands::printAggregate);
        api.command(
                        "endpoints",
                        "List traffic by endpoint for a time range, by default the last hour, the busiest first.")
                .with(FILTERS)
                .with(RANGE)
                .with(CliParameter.text("--order-by FIELD", "order_by", "Sort field, such as p95Latency or errorRate."))
                .with(CliParameter.choice("--order WORD", "order", "asc or desc.", "asc", "desc"))
                .lists("monitor.list_endpoints", withMetricColumns(withEndpointColumns(new TableColumns())));
        api.command(
                        "countries",
                        "List traffic by country for a time range, by default the last hour, the busiest first.")
                .with(FILTERS)
                .with(RANGE)
                .lists(
                        "monitor.list_countries",
                        new TableColumns("country")
                                .column("requests", "trafficCount")
                                .column("share"));
        api.command(
                        "status",
                        "Show each project's aggregation status: aggregated and skipped records, and lag.",
                        PROJECT)
                .lists(
                        "monitor.list_status",
                        new TableColumns("project", "folded", "late", "future", "lost_batches", "lag_ms"));
        api.command("watch", "Print the one-minute metric windows as they change.")
                .with(FILTERS)
                .follows("monitor.subscribe", "watching; press Ctrl-C to stop", ApiTrafficCliCommands::describe);
        return api;
    }

    private static TableColumns withEndpointColumns(TableColumns columns) {
        return columns.column("project").column("service").column("method").column("endpoint");
    }

    private static TableColumns withMetricColumns(TableColumns columns) {
        return columns.column("requests", "trafficCount")
                .column("errors", "errorCount")
                .column("p50", "p50Latency")
                .column("p95", "p95Latency")
                .column("p99", "p99Latency")
                .column("quality", "qualityScore");
    }

    private static int printAggregate(CliInvocation run, Value aggregate) {
        if (run.output().isJson()) {
            return CliResultPrinter.result().print(run, aggregate);
        }
        List<Value> rows = new ArrayList<>(aggregate.get("data").elements());
        rows.removeIf(row -> row.get("trafficCount").integer() == 0);
        rows.add(aggregate.get("total"));
        withMetricColumns(new TableColumns().column("start", "windowStart").column("end", "windowEnd"))
                .print(run.output(), rows);
        return ExitCodes.OK;
    }

    private static String describe(AnsiStyle style, WireEvent event) {
        Value window = event.get("window");
        return new CliEventLineBuilder(style)
                .name(window.get("windowStart"))
                .detail("project", window.get("project"))
                .detail("service", window.get("service"))
                .detail("method", window.get("method"))
                .name(window.get("endpoint"))
                .detail("requests", window.get("trafficCount"))
                .detail("errors", window.get("errorCount"))
                .detail("p95", window.get("p95Latency"))
                .toString();
    }
}
