package io.synap.cli.logs;

import static io.synap.cli.logs.LogProjectCliCommands.PROJECT;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.output.TableColumns;

/** The CLI commands for a project's log sources. Stateless. */
final class LogSourceCliCommands {
    private static final CliParameter<String> ID = CliParameter.text("ID", "id", "");
    private static final CliResultPrinter STATE = CliResultPrinter.done(source -> source.get("state")
                    .text()
            + source.get("port").integerIfAny().stream()
                    .mapToObj(port -> ", port " + port)
                    .findAny()
                    .orElse("")
            + source.get("reason").textIfAny().map(reason -> ": " + reason).orElse(""));

    private LogSourceCliCommands() {}

    static CliCommandGroup group() {
        CliCommandGroup sources = new CliCommandGroup("sources", "Manage log sources.");
        sources.command(
                        "list",
                        "List the sources of a project.",
                        PROJECT,
                        LogProjectCliCommands.SEARCH,
                        LogProjectCliCommands.DELETED)
                .lists("logs.list_sources", new TableColumns("id", "type", "state", "lines", "problems", "reason"));
        sources.command("create", "Create a source, and start it.", PROJECT, ID)
                .with(
                        CliParameter.choice(
                                        "--type TYPE",
                                        "type",
                                        "syslog, gelf, file, command, http or push.",
                                        "syslog",
                                        "gelf",
                                        "file",
                                        "command",
                                        "http",
                                        "push")
                                .required(),
                        CliParameter.text("--name TEXT", "name", "Display name."),
                        CliParameter.number("--port PORT", "port", "Port of a syslog or GELF listener."),
                        CliParameter.choice(
                                "--protocol PROTOCOL", "protocol", "tcp, udp or both.", "tcp", "udp", "both"),
                        CliParameter.text("--path PATH", "path", "File on the server to tail."),
                        CliParameter.choice(
                                "--from PLACE",
                                "from",
                                "Initial read position in the file: beginning or end.",
                                "beginning",
                                "end"),
                        CliParameter.text(
                                "--command NAME", "command", "Name of a command in the server setting logs.commands."),
                        CliParameter.text("--encoding NAME", "encoding", "Encoding of the log, such as windows-1252."),
                        CliParameter.text("--url URL", "url", "Address to poll."),
                        CliParameter.pairs("--header NAME=VALUE", "headers", "Header of each poll; can be repeated."),
                        CliParameter.time(
                                "--interval TIME", "interval_ms", "Time between polls, or between runs of a command."))
                .calls("logs.create_source", STATE);
        sources.command("show", "Show a source with its state and its counts.", PROJECT, ID)
                .calls("logs.get_source", CliResultPrinter.result());
        sources.command("stop", "Stop a source.", PROJECT, ID).calls("logs.stop_source", STATE);
        sources.command("start", "Start a source that is stopped, failing or soft-deleted.", PROJECT, ID)
                .calls("logs.start_source", STATE);
        sources.command("delete", "Stop and delete a source. Its records are retained.", PROJECT, ID)
                .with(CliParameter.flag(
                        "--hard",
                        "hard",
                        "Also delete its read position and counters. Only retention or 'projects delete --hard'"
                                + " removes its records."))
                .calls("logs.delete_source", CliResultPrinter.done("OK"));
        return sources;
    }
}
