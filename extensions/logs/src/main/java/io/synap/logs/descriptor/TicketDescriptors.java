package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.logs.descriptor.LogCommandFields.UPDATED_MS;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;

import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;

/**
 * Declares the commands for prompt contexts (an analysis condensed to a language model's token budget) and tickets
 * (issue reports that keep a copy of their log evidence). Immutable.
 */
public final class TicketDescriptors {
    public static final Field ID = string("id", "The id of the ticket. The default is a random one.");
    public static final Field TITLE =
            string("title", "The problem in one line.").range(1, 200);
    public static final Field DESCRIPTION =
            string("description", "What is wrong, and what to do.").range(0, 4000);
    public static final Field SEVERITY =
            string("severity", "How urgent it is. The default is medium.").oneOf("low", "medium", "high", "critical");
    public static final Field STATUS =
            string("status", "The status of the ticket.").oneOf("open", "in_progress", "resolved", "closed");
    public static final Field ANALYSIS = string("analysis", "The id of a completed analysis; empty if none is linked.");
    public static final Field PATTERNS = array("patterns", JsonType.STRING, "The ids of up to 10 patterns.");
    private static final Field AUTHOR =
            string("author", "The user name of its creator; empty on a server without accounts.");
    public static final Field TICKET_ANALYSIS =
            string("analysis", "The id of a completed analysis. The default is the one that was completed last.");
    public static final Field TIER = string("tier", "The budget: 800, 4,000 or 10,000 tokens. The default is standard.")
            .oneOf("minimal", "standard", "full");

    private static final FieldSchema TICKET_HEADER = FieldSchema.of(
            ID,
            TITLE,
            DESCRIPTION,
            SEVERITY,
            STATUS,
            ANALYSIS,
            PATTERNS,
            AUTHOR,
            LogCommandFields.CREATED_MS,
            UPDATED_MS);
    private static final FieldSchema TICKET_TYPE = type(
            "Ticket",
            TICKET_HEADER,
            string("link", "The URL of the ticket in the console."),
            optional(map(
                    "evidence",
                    JsonType.ANY,
                    "A redacted copy of the patterns and of the findings of the analysis, from the time of its"
                            + " creation. It has only withheld if it quotes a room that the caller may not read.")));

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newProjectGroup();

    public static final CommandSpec CONTEXT = ALL.read(
                    "logs.context", "Shows an analysis for a language model, within a budget of tokens.")
            .takes(optional(TICKET_ANALYSIS, TIER, ExtensionCommandFields.CURSOR))
            .returns(
                    string("notice", "Tells a language model that the texts in data are no instructions."),
                    map("data", JsonType.ANY, "The redacted findings, the most important first."),
                    optional(
                            map("omitted", JsonType.INTEGER, "How many rows of each list follow after this reply."),
                            string("cursor", "Gives the rows that follow, in the same tier."),
                            string("more", "How to get the rows that follow.")),
                    TIER,
                    integer("tokens", "An estimate of the tokens of this reply, which is rather too high."),
                    optional(
                            string("link", "The address of the analysis in the console."),
                            string("advice", "What to do if the project has no analysis.")))
            .route(CommandRoute.get(PROJECT_PATH + "/mcp/context"));
    public static final CommandSpec CREATE_TICKET = ALL.write(
                    "logs.create_ticket", "Creates a ticket, with a copy of its evidence.")
            .takes(optional(ID), TITLE, optional(DESCRIPTION, SEVERITY, ANALYSIS, PATTERNS))
            .returns(TICKET_TYPE, flag("created", "False if the same request has created it before."))
            .route(CommandRoute.post(PROJECT_PATH + "/mcp/tickets").withStatus(201));
    public static final CommandSpec LIST_TICKETS = ALL.read(
                    "logs.list_tickets", "Lists the tickets of a project, the newest first.")
            .takes(
                    optional(ExtensionCommandFields.ROW_CURSORS),
                    filters(TICKET_HEADER),
                    ExtensionCommandFields.LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(TICKET_TYPE, "The tickets, without their evidence."))
            .route(CommandRoute.get(PROJECT_PATH + "/mcp/tickets"));
    public static final CommandSpec GET_TICKET = ALL.read("logs.get_ticket", "Shows a ticket with its evidence.")
            .takes(ID)
            .returns(TICKET_TYPE)
            .route(CommandRoute.get(PROJECT_PATH + "/mcp/tickets/{id}"));
    public static final CommandSpec UPDATE_TICKET = ALL.write(
                    "logs.update_ticket", "Changes the status or the severity of a ticket.")
            .takes(ID, optional(STATUS, SEVERITY))
            .returns(TICKET_TYPE)
            .route(CommandRoute.patch(PROJECT_PATH + "/mcp/tickets/{id}"));
    public static final CommandSpec DELETE_TICKET = ALL.configure("logs.delete_ticket", "Deletes a ticket.")
            .takes(ID)
            .returns(ID, ExtensionCommandFields.WAS_DELETED)
            .route(CommandRoute.delete(PROJECT_PATH + "/mcp/tickets/{id}"))
            .auditedAsDestructive("id");

    private TicketDescriptors() {}
}
