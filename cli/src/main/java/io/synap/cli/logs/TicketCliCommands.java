package io.synap.cli.logs;

import static io.synap.cli.logs.LogProjectCliCommands.PROJECT;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.output.TableColumns;

/**
 * The CLI commands for issue tickets about log findings, and for analysis summaries that fit the context of a language
 * model. Stateless.
 */
final class TicketCliCommands {
    private static final CliParameter<String> ID = CliParameter.text("ID", "id", "");
    private static final CliParameter<String> SEVERITY = CliParameter.choice(
            "--severity LEVEL",
            "severity",
            "The ticket's severity.",
            LogClassificationCliCommands.SEVERITIES.toArray(String[]::new));
    private static final CliParameter<String> STATUS = CliParameter.choice(
            "--status STATUS", "status", "The ticket's status.", "open", "in_progress", "resolved", "closed");

    private TicketCliCommands() {}

    static void addTo(CliCommandGroup logs) {
        logs.command("context", "Show an analysis for a language model, within a token budget.", PROJECT)
                .with(
                        CliParameter.text(
                                "--analysis ID", "analysis", "Analysis ID; default: the last completed analysis."),
                        CliParameter.choice(
                                "--tier TIER",
                                "tier",
                                "Level of detail: minimal, standard or full; default: standard.",
                                "minimal",
                                "standard",
                                "full"),
                        CliParameter.text("--cursor CURSOR", "cursor", "Cursor from the previous response."))
                .calls("logs.context", CliResultPrinter.result());
        CliCommandGroup tickets =
                new CliCommandGroup("tickets", "Manage tickets, which keep a copy of their evidence.");
        tickets.command("create", "Create a ticket.", PROJECT, CliParameter.text("TITLE", "title", ""), SEVERITY)
                .with(
                        CliParameter.text(
                                "--description TEXT",
                                "description",
                                "Description of the problem and the proposed action."),
                        CliParameter.text("--analysis ID", "analysis", "Attach the findings of this analysis."),
                        CliParameter.texts("--pattern ID", "patterns", "Attach this pattern; can be repeated."),
                        CliParameter.text("--id ID", "id", "Ticket ID; default: random."))
                .calls(
                        "logs.create_ticket",
                        CliResultPrinter.done(ticket -> (ticket.get("created").flag() ? "created" : "exists") + ", id "
                                + ticket.get("id").text()));
        tickets.command(
                        "list",
                        "List the tickets, the newest first.",
                        PROJECT,
                        LogProjectCliCommands.SEARCH,
                        STATUS,
                        SEVERITY)
                .lists(
                        "logs.list_tickets",
                        new TableColumns("id", "status", "severity", "author")
                                .instant("created", "created_ms")
                                .column("title"));
        tickets.command("show", "Show a ticket with its evidence.", PROJECT, ID)
                .calls("logs.get_ticket", CliResultPrinter.result());
        tickets.command("change", "Change the status or the severity of a ticket.", PROJECT, ID, STATUS, SEVERITY)
                .calls("logs.update_ticket", CliResultPrinter.done("OK"));
        tickets.command("delete", "Delete a ticket.", PROJECT, ID)
                .calls("logs.delete_ticket", CliResultPrinter.done("OK"));
        logs.add(tickets);
    }
}
