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

/** The commands on the windows of requests. Stateless. */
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
        api.command("windows", "List the windows of each endpoint, the newest first.", SIZE)
                .with(FILTERS)
                .with(RANGE)
                .lists("monitor.list_metrics", figures(endpoint(new TableColumns().column("start", "windowStart"))));
        api.command("sum", "Aggregate a range, by default the last hour, as a series and in total.", SIZE)
                .with(FILTERS)
                .with(RANGE)
                .calls("monitor.get_aggregate", ApiTrafficCliCommands::printSums);
        api.command("endpoints", "List the endpoints of a range, by default the last hour, the busiest first.")
                .with(FILTERS)
                .with(RANGE)
                .with(CliParameter.text("--order-by FIELD", "order_by", "Such as p95Latency or errorRate."))
                .with(CliParameter.choice("--order WORD", "order", "asc or desc.", "asc", "desc"))
                .lists("monitor.list_endpoints", figures(endpoint(new TableColumns())));
        api.command("countries", "List the countries of a range, by default the last hour, the busiest first.")
                .with(FILTERS)
                .with(RANGE)
                .lists(
                        "monitor.list_countries",
                        new TableColumns("country")
                                .column("requests", "trafficCount")
                                .column("share"));
        api.command(
                        "status",
                        "List how many records of each project are in its windows, and how many are not.",
                        PROJECT)
                .lists(
                        "monitor.list_status",
                        new TableColumns("project", "folded", "late", "future", "lost_batches", "lag_ms"));
        api.command("watch", "Print the windows of a minute as they change.")
                .with(FILTERS)
                .follows("monitor.subscribe", "watching; Ctrl-C ends it", ApiTrafficCliCommands::describe);
        return api;
    }

    private static TableColumns endpoint(TableColumns before) {
        return before.column("project").column("service").column("method").column("endpoint");
    }

    private static TableColumns figures(TableColumns before) {
        return before.column("requests", "trafficCount")
                .column("errors", "errorCount")
                .column("p50", "p50Latency")
                .column("p95", "p95Latency")
                .column("p99", "p99Latency")
                .column("quality", "qualityScore");
    }

    private static int printSums(CliInvocation run, Value sums) {
        if (run.output().isJson()) {
            return CliResultPrinter.result().print(run, sums);
        }
        List<Value> rows = new ArrayList<>(sums.get("data").elements());
        rows.removeIf(row -> row.get("trafficCount").integer() == 0);
        rows.add(sums.get("total"));
        figures(new TableColumns().column("start", "windowStart").column("end", "windowEnd"))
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
