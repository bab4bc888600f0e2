package io.synap.logs.descriptor;

import static io.synap.extension.command.ExtensionCommands.PROJECT_PATH;
import static io.synap.extension.command.ExtensionCommands.filters;
import static io.synap.extension.command.ExtensionFields.PROJECT;
import static io.synap.logs.descriptor.LogFields.DELETED;
import static io.synap.logs.descriptor.LogFields.ENTRIES;
import static io.synap.logs.descriptor.LogFields.FORMATS;
import static io.synap.logs.descriptor.LogFields.ID;
import static io.synap.logs.descriptor.LogFields.LIST_OPTIONS;
import static io.synap.logs.descriptor.LogFields.PROBLEMS;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;

import io.synap.extension.command.ExtensionCommands;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Route;

/** The commands and fields of uploaded files. Immutable. */
public final class FileUploadDescriptors {
    static final Field STATUS =
            string("status", "How far the file is.").oneOf("receiving", "processing", "completed", "failed");
    static final Field ENDED_MS = integer("ended_ms", "When the upload ended.");
    public static final Field WAIT = flag("wait", "Answer when the file is mined, or with 202 after 60 seconds.");

    private static final FieldSchema LOG_FILE_TYPE = type(
            "LogFile",
            ID,
            PROJECT,
            LogFields.NAME,
            STATUS,
            optional(LogFields.ERROR_TEXT),
            LogFields.BYTES,
            LogFields.LINES,
            integer("lines_processed", "How many of them are mined."),
            ENTRIES,
            FORMATS,
            PROBLEMS,
            LogFields.CREATED_MS,
            optional(ENDED_MS, LogFields.DELETED_MS));

    public static final CommandGroup ALL = ExtensionCommands.newProjectGroup();

    public static final CommandSpec UPLOAD_FILE = ALL.write(
                    "logs.upload_file", "Uploads a log file, as the body or in a form.")
            .unnamed()
            .takes(optional(LogFields.NAME, WAIT))
            .answers(LOG_FILE_TYPE, optional(array("others", LOG_FILE_TYPE, "The further files of a form.")))
            .at(Route.post(PROJECT_PATH + "/files").body(Route.Body.STREAM).status(201))
            .at(Route.put(PROJECT_PATH + "/files").body(Route.Body.STREAM).status(201));
    public static final CommandSpec LIST_FILES = ALL.read("logs.list_files", "Lists the files of a project.")
            .takes(optional(DELETED), filters(LOG_FILE_TYPE.except(PROJECT, ENTRIES, FORMATS, PROBLEMS)), LIST_OPTIONS)
            .answers(LogFields.pageOf(LOG_FILE_TYPE, "The files."))
            .at(Route.get(PROJECT_PATH + "/files"));
    public static final CommandSpec GET_FILE = ALL.read(
                    "logs.get_file", "Shows a file with the progress of its upload.")
            .takes(ID)
            .answers(LOG_FILE_TYPE)
            .at(Route.get(PROJECT_PATH + "/files/{id}"));
    public static final CommandSpec DELETE_FILE = ALL.configure(
                    "logs.delete_file", "Hides a file and its records, or removes them.")
            .takes(ID, optional(LogFields.HARD))
            .answers(ID, LogFields.WAS_DELETED, LogFields.REMOVED)
            .at(Route.delete(PROJECT_PATH + "/files/{id}"));

    private FileUploadDescriptors() {}
}
