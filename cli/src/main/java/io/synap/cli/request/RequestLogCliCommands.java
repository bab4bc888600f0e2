package io.synap.cli.request;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliParameter;
import io.synap.cli.output.TableColumns;

/** The CLI commands for HTTP request logs. Stateless. */
public final class RequestLogCliCommands {
    private RequestLogCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup requests = new CliCommandGroup("requests", "Read HTTP request records.");
        requests.command(
                        "list",
                        "List the records, the newest first.",
                        CliParameter.text("[PROJECT]", "project", "Default: all projects."),
                        CliParameter.text("--service NAME", "service", "Only requests to this service."),
                        CliParameter.text("--endpoint TEMPLATE", "endpoint", "Only requests to this route."),
                        CliParameter.number("--status CODE", "status__gte", "Only requests with at least this status."),
                        CliParameter.time("--slower TIME", "duration_ms__gt", "Only requests that took longer."),
                        CliParameter.text("--search WORDS", "search", "Only requests with all these words."))
                .lists(
                        "monitor.list_requests",
                        new TableColumns()
                                .instant("time", "time_ms")
                                .column("service")
                                .column("method")
                                .column("path")
                                .column("status")
                                .column("ms", "duration_ms"));
        return requests;
    }
}
