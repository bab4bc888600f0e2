package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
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

/** The commands and fields of a project's own log formats. Immutable. */
public final class LogFormatDescriptors {
    public static final Field NAME = string("name", "The name of the format, which its records have as their format.");
    public static final Field PATTERN =
            string("pattern", "For text: the layout of a line, such as %{time} [%{level}] %{message}.");
    public static final Field FIELDS = map(
            "fields",
            JsonType.STRING,
            "For JSON, logfmt and CSV: the field that has the time, the level, the message and so on.");
    public static final Field TIME_LAYOUT = string(
            "time_layout",
            "The timestamp layout in strftime syntax, such as %d.%m.%Y %H:%M:%S. Without it the layout is detected.");
    public static final Field ENTRY_START =
            string("entry_start", "A pattern for the start of an entry. All other lines continue an entry.");
    public static final Field LEVELS =
            map("levels", JsonType.STRING, "The level for each of the log's own level names.");
    public static final Field SAMPLE =
            string("sample", "The start of a log or of an export, with at most 262,144 characters.");
    public static final FieldSchema DEFINITION = FieldSchema.of(PATTERN, FIELDS, TIME_LAYOUT, ENTRY_START, LEVELS);

    private static final FieldSchema FORMAT_TYPE = type("LogFormat", NAME, DEFINITION);
    private static final FieldSchema ENTRY_TYPE = type(
            "PreviewedLogEntry",
            integer("time_ms", "The time in the entry; null if none was found.").orNull(),
            LogCommandFields.LEVEL,
            LogCommandFields.MESSAGE,
            LogCommandFields.BODY,
            LogCommandFields.LINES,
            LogCommandFields.FORMAT,
            LogCommandFields.LOGGER,
            LogCommandFields.THREAD,
            LogCommandFields.TRACE_ID,
            LogCommandFields.SPAN_ID,
            map("attributes", JsonType.STRING, "Its other fields."));

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newProjectGroup();

    public static final CommandSpec SET_FORMAT = ALL.configure(
                    "logs.set_format", "Adds or replaces a log format of a project. It applies to later lines.")
            .takes(NAME, optional(DEFINITION))
            .returns(FORMAT_TYPE)
            .route(CommandRoute.put(PROJECT_PATH + "/formats/{name}"));

    public static final CommandSpec LIST_FORMATS = ALL.read("logs.list_formats", "Lists the log formats of a project.")
            .returns(array("data", FORMAT_TYPE, "The formats, in the order in which they are tried."))
            .route(CommandRoute.get(PROJECT_PATH + "/formats").paginating("data"));

    public static final CommandSpec GET_FORMAT = ALL.read("logs.get_format", "Shows a log format of a project.")
            .takes(NAME)
            .returns(FORMAT_TYPE)
            .route(CommandRoute.get(PROJECT_PATH + "/formats/{name}"));

    public static final CommandSpec DELETE_FORMAT = ALL.configure(
                    "logs.delete_format", "Deletes a log format of a project. Its records stay.")
            .takes(NAME)
            .returns(NAME, ExtensionCommandFields.WAS_DELETED)
            .route(CommandRoute.delete(PROJECT_PATH + "/formats/{name}"))
            .auditedAsDestructive("name");

    public static final CommandSpec PREVIEW_FORMAT = ALL.read(
                    "logs.preview_format",
                    "Parses a sample with the formats of a project and an optional draft. It stores nothing.")
            .takes(SAMPLE, optional(NAME, DEFINITION))
            .returns(
                    array("entries", ENTRY_TYPE, "The entries of the first 500 lines."),
                    LogCommandFields.FORMATS,
                    integer("without_time", "The number of entries in which no time was found."),
                    flag("truncated", "Whether the sample has further lines."))
            .route(CommandRoute.post(PROJECT_PATH + "/format-preview"));

    private LogFormatDescriptors() {}
}
