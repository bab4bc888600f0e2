package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.PROJECT;
import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.logs.descriptor.LogCommandFields.NAME;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.STRING;

import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionDescriptorFactory;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import java.net.URL;

/** The commands and fields of log sources. Immutable. */
public final class LogSourceDescriptors {
    public static final Field TYPE = string(
            "type",
            "The kind of the source: push, syslog, gelf, file, command or http. All but push need a setting that"
                    + " allows them.");
    public static final Field HARD = flag(
            "hard",
            "Remove the source's definition, position and counters permanently, instead of soft-deleting it. Its"
                    + " records stay until retention or the hard delete of the project removes them.");
    public static final Field PORT = integer("port", "For syslog and gelf: the port.");
    public static final Field PROTOCOL = string("protocol", "For syslog and gelf: tcp, udp or both.");
    public static final Field PATH = string("path", "For file: the file to follow.");
    public static final Field FROM = string("from", "For file: beginning or end.");
    public static final Field COMMAND = string("command", "For command: its name in logs.commands.");
    public static final Field URL = string("url", "For http: the address to poll.");
    public static final Field HEADERS = map("headers", STRING, "For http: the headers of each request.");
    public static final Field INTERVAL_MS = integer("interval_ms", "For command and http: the interval between runs.");
    private static final Field STATE =
            string("state", "The state of the source.").oneOf("running", "stopped", "failing");

    public static final FieldSchema TYPE_SETTINGS =
            optional(PORT, PROTOCOL, PATH, FROM, COMMAND, URL, HEADERS, INTERVAL_MS, LogCommandFields.ENCODING);
    private static final FieldSchema LOG_SOURCE_TYPE = type(
            "LogSource",
            PROJECT,
            ID,
            NAME,
            TYPE,
            TYPE_SETTINGS,
            STATE,
            optional(
                    string("reason", "Why it fails, what it waits for, or a warning about invalid text."),
                    integer("retries", "The number of consecutive failed attempts."),
                    integer("retry_ms", "The time of the next attempt.")),
            LogCommandFields.CREATED_MS,
            optional(LogCommandFields.DELETED_MS),
            LogProjectDescriptors.LINE_COUNTS,
            LogCommandFields.PROBLEMS,
            LogCommandFields.FORMATS,
            optional(LogProjectDescriptors.FIRST_MS, LogProjectDescriptors.LAST_MS));

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newProjectGroup();

    public static final CommandSpec CREATE_SOURCE = ALL.configure(
                    "logs.create_source", "Creates a source of a project, and starts it.")
            .takes(TYPE, optional(ID, NAME), TYPE_SETTINGS)
            .returns(LOG_SOURCE_TYPE)
            .route(CommandRoute.post(PROJECT_PATH + "/streaming/sources").withStatus(201));
    public static final CommandSpec LIST_SOURCES = ALL.read("logs.list_sources", "Lists the sources of a project.")
            .takes(
                    optional(LogCommandFields.DELETED),
                    filters(
                            ID,
                            NAME,
                            TYPE,
                            STATE,
                            PATH,
                            PORT,
                            LogCommandFields.LINES,
                            LogCommandFields.BYTES,
                            LogProjectDescriptors.LAST_MS,
                            LogCommandFields.CREATED_MS,
                            LogCommandFields.DELETED_MS),
                    ExtensionCommandFields.LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(LOG_SOURCE_TYPE, "The sources."))
            .route(CommandRoute.get(PROJECT_PATH + "/streaming/sources"));
    public static final CommandSpec GET_SOURCE = ALL.read(
                    "logs.get_source", "Shows a source with its state and its counts.")
            .takes(ID)
            .returns(LOG_SOURCE_TYPE)
            .route(CommandRoute.get(PROJECT_PATH + "/streaming/sources/{id}"));
    public static final CommandSpec STOP_SOURCE = ALL.configure("logs.stop_source", "Stops a source.")
            .takes(ID)
            .returns(LOG_SOURCE_TYPE)
            .route(CommandRoute.post(PROJECT_PATH + "/streaming/sources/{id}/stop"));
    public static final CommandSpec START_SOURCE = ALL.configure(
                    "logs.start_source", "Starts a source that is stopped, failing or soft-deleted.")
            .takes(ID)
            .returns(LOG_SOURCE_TYPE)
            .route(CommandRoute.post(PROJECT_PATH + "/streaming/sources/{id}/start"));
    public static final CommandSpec DELETE_SOURCE = ALL.configure(
                    "logs.delete_source", "Stops and deletes a source; its records stay.")
            .takes(ID, optional(HARD))
            .returns(LOG_SOURCE_TYPE)
            .route(CommandRoute.delete(PROJECT_PATH + "/streaming/sources/{id}"))
            .auditedAsDestructive("id", "hard");

    private LogSourceDescriptors() {}
}
