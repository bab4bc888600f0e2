package io.synap.cli.logs;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliHttpClient;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliValueReader;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.OutputFile;
import io.synap.cli.output.CliResultBuilder;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The command that writes records or an analysis to a file. Stateless. */
final class LogExportCliCommand {
    private static final List<String> FORMATS = List.of("csv", "json", "jsonl", "html");
    private static final CliParameter<String> PROJECT = CliParameter.text("PROJECT", "", "");
    private static final CliParameter<Path> FILE =
            CliParameter.file("[FILE]", "", "File to write; - or omitted for standard output.");
    private static final CliParameter<String> FORMAT = CliParameter.choice(
            "--format FORMAT",
            "",
            "csv, json, jsonl, or html for an analysis; default: the file extension, or csv.",
            FORMATS.toArray(String[]::new));
    private static final CliParameter<String> ANALYSIS =
            CliParameter.text("--analysis ID", "", "Export this analysis, in place of the project's records.");
    private static final List<CliParameter<?>> ANALYSIS_OPTIONS = List.of(
            CliParameter.text(
                    "--table TABLE",
                    "table",
                    "Analysis table to export: records, patterns, anomalies, timeline and others."),
            CliParameter.flag(
                    "--partial", "partial", "Export the remaining records of an analysis even if some have expired."));
    private static final List<CliParameter<?>> RECORD_OPTIONS = Stream.concat(
                    LogReadCliCommands.filters().stream(),
                    Stream.of(
                            CliParameter.text(
                                    "--query QUERY",
                                    "q",
                                    "Only records that match this query, in the syntax of 'logs search'."),
                            CliParameter.text("--source ID", "source", "Only records of this source or file.")))
            .toList();
    private static final List<CliParameter<?>> CSV_OPTIONS = List.of(
            CliParameter.text(
                    "--columns NAMES", "columns", "CSV columns, such as time,level,message,attributes.status."),
            CliParameter.choice(
                    "--delimiter NAME", "delimiter", "CSV delimiter: comma or semicolon.", "comma", "semicolon"),
            CliParameter.flag("--bom", "bom", "Start CSV with a byte order mark."),
            CliParameter.flag("--excel", "excel", "Like --bom, and also truncate cells that are too long for Excel."));

    /** The timeout for the response headers. The server may scan all records of a project before it finds a match. */
    private static final Duration RESPONSE_START_TIMEOUT = Duration.ofMinutes(10);

    private LogExportCliCommand() {}

    static void addTo(CliCommandGroup logs) {
        logs.command("export", "Write records, or the report or a table of an analysis, to a file.", PROJECT, FILE)
                .with(FORMAT, ANALYSIS, CliParameter.flag("--redact", "redact", "Redact secrets and personal data."))
                .with(ANALYSIS_OPTIONS)
                .with(RECORD_OPTIONS)
                .with(CSV_OPTIONS)
                .runs(LogExportCliCommand::export);
    }

    private static int export(CliInvocation run) throws IOException {
        Path file = run.find(FILE).orElse(Path.of(CliValueReader.STDIO_NAME));
        String path = path(run, file);
        if (file.toString().equals(CliValueReader.STDIO_NAME)) {
            var _ = download(run, path, run.context().out());
            return ExitCodes.OK;
        }
        long bytes = OutputFile.write(file, OutputFile.Access.OWNER, out -> download(run, path, out));
        // A path such as /dev/stdout gets no confirmation message, which would be mixed into the exported data.
        if (Files.isRegularFile(file) && !OutputFile.isDescriptor(file)) {
            run.output()
                    .done(
                            new CliResultBuilder()
                                    .text("file", file.toString())
                                    .number("bytes", bytes)
                                    .build(),
                            "wrote " + bytes + " bytes to " + file);
        }
        return ExitCodes.OK;
    }

    private static String path(CliInvocation run, Path file) {
        String extension =
                file.toString().substring(file.toString().lastIndexOf('.') + 1).toLowerCase(Locale.ROOT);
        String format = run.find(FORMAT).orElse(FORMATS.contains(extension) ? extension : "csv");
        if (!run.has(ANALYSIS)
                && (format.equals("html") || ANALYSIS_OPTIONS.stream().anyMatch(run::has))) {
            throw run.usageError("html, --table and --partial need --analysis ID; 'logs analyses list' shows the ids");
        }
        if (run.has(ANALYSIS) && RECORD_OPTIONS.stream().anyMatch(run::has)) {
            throw run.usageError("an analysis is exported with the filters that it was started with");
        }
        if (!format.equals("csv") && CSV_OPTIONS.stream().anyMatch(run::has)) {
            throw run.usageError("--columns, --delimiter, --bom and --excel are for csv");
        }
        return "/api/v1/projects/" + LogIngestCliCommands.urlEncode(run.get(PROJECT))
                + run.find(ANALYSIS)
                        .map(id -> "/analyses/" + LogIngestCliCommands.urlEncode(id))
                        .orElse("")
                + "/export/" + format;
    }

    private static long download(CliInvocation run, String path, OutputStream out) {
        return CliHttpClient.download(
                run, path, LogReadCliCommands.request(run, Instant.now()), out, run.deadlineOr(RESPONSE_START_TIMEOUT));
    }
}
