package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionCommandFields.LIST_OPTIONS;
import static io.synap.extension.command.ExtensionCommandFields.PROJECT;
import static io.synap.extension.command.ExtensionDescriptorFactory.PROJECT_PATH;
import static io.synap.extension.command.ExtensionDescriptorFactory.filters;
import static io.synap.logs.descriptor.LogCommandFields.DELETED;
import static io.synap.logs.descriptor.LogCommandFields.ENTRIES;
import static io.synap.logs.descriptor.LogCommandFields.FORMATS;
import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.logs.descriptor.LogCommandFields.PROBLEMS;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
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

/** The commands and fields of uploaded files. Immutable. */
public final class FileUploadDescriptors {
    static final Field STATUS = string("status", "The processing status of the file.")
            .oneOf("receiving", "processing", "completed", "failed");
    static final Field ENDED_MS = integer("ended_ms", "When the upload ended.");
    public static final Field WAIT = flag("wait", "Reply when the file is mined, or with 202 after 60 seconds.");

    private static final Field WARNINGS =
            array("warnings", JsonType.STRING, "Warnings about lines that were not parsed or are not stored.");
    private static final FieldSchema LOG_FILE_TYPE = type(
            "LogFile",
            ID,
            PROJECT,
            LogCommandFields.NAME,
            STATUS,
            optional(LogCommandFields.ERROR_TEXT),
            LogCommandFields.BYTES,
            LogCommandFields.LINES,
            integer("lines_processed", "The number of lines mined so far."),
            ENTRIES,
            FORMATS,
            PROBLEMS,
            LogCommandFields.CREATED_MS,
            optional(WARNINGS, ENDED_MS, LogCommandFields.DELETED_MS));

    public static final CommandGroup ALL = ExtensionDescriptorFactory.newProjectGroup();

    public static final CommandSpec UPLOAD_FILE = ALL.write(
                    "logs.upload_file", "Uploads a log file, as the body or in a form.")
            .notCallableByName()
            .takes(optional(LogCommandFields.NAME, LogCommandFields.ENCODING, WAIT))
            .returns(LOG_FILE_TYPE, optional(array("others", LOG_FILE_TYPE, "The further files of a form.")))
            .route(CommandRoute.post(PROJECT_PATH + "/files")
                    .withBody(CommandRoute.Body.STREAM)
                    .withStatus(201))
            .route(CommandRoute.put(PROJECT_PATH + "/files")
                    .superseded()
                    .withBody(CommandRoute.Body.STREAM)
                    .withStatus(201));
    public static final CommandSpec LIST_FILES = ALL.read("logs.list_files", "Lists the files of a project.")
            .takes(
                    optional(DELETED),
                    filters(LOG_FILE_TYPE.except(PROJECT, ENTRIES, FORMATS, PROBLEMS, WARNINGS)),
                    LIST_OPTIONS)
            .returns(LogCommandFields.pageOf(LOG_FILE_TYPE, "The files."))
            .route(CommandRoute.get(PROJECT_PATH + "/files"));
    public static final CommandSpec GET_FILE = ALL.read(
                    "logs.get_file", "Shows a file with the progress of its upload.")
            .takes(ID)
            .returns(LOG_FILE_TYPE)
            .route(CommandRoute.get(PROJECT_PATH + "/files/{id}"));
    public static final CommandSpec DELETE_FILE = ALL.configure(
                    "logs.delete_file",
                    "Hides a file and its records, or removes them with the data that was derived from them.")
            .takes(ID, optional(LogCommandFields.HARD))
            .returns(ID, ExtensionCommandFields.WAS_DELETED, LogCommandFields.REMOVED)
            .route(CommandRoute.delete(PROJECT_PATH + "/files/{id}"))
            .auditedAsDestructive("id", "hard");

    private FileUploadDescriptors() {}
}
