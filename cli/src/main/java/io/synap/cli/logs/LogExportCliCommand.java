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
            CliParameter.file("[FILE]", "", "File to write; default: standard output, also as -.");
    private static final CliParameter<String> FORMAT = CliParameter.choice(
            "--format FORMAT",
            "",
            "csv, json, jsonl, or html for an analysis; default: the end of the file's name, or csv.",
            FORMATS.toArray(String[]::new));
    private static final CliParameter<String> ANALYSIS =
            CliParameter.text("--analysis ID", "", "Export this analysis, in place of the project's records.");
    private static final List<CliParameter<?>> OF_ANALYSIS = List.of(
            CliParameter.text(
                    "--table TABLE", "table", "Of an analysis: records, patterns, anomalies, timeline and others."),
            CliParameter.flag(
                    "--partial", "partial", "Of an analysis whose records have expired: those that are left."));
    private static final List<CliParameter<?>> OF_RECORDS = Stream.concat(
                    LogReadCliCommands.filters().stream(),
                    Stream.of(
                            CliParameter.text("--query QUERY", "q", "Only records that this query of 'search' finds."),
                            CliParameter.text("--source ID", "source", "Only records of this source or file.")))
            .toList();
    private static final List<CliParameter<?>> OF_CSV = List.of(
            CliParameter.text("--columns NAMES", "columns", "Of CSV, such as time,level,message,attributes.status."),
            CliParameter.choice("--delimiter NAME", "delimiter", "Of CSV: comma or semicolon.", "comma", "semicolon"),
            CliParameter.flag("--bom", "bom", "Start CSV with a byte order mark."),
            CliParameter.flag("--excel", "excel", "The same, and cut cells that are too long for Excel."));

    /** The server can read all records of a project before it has one to send. */
    private static final Duration START_TIME = Duration.ofMinutes(10);

    private LogExportCliCommand() {}

    static void addTo(CliCommandGroup logs) {
        logs.command("export", "Write records, or the report or a table of an analysis, to a file.", PROJECT, FILE)
                .with(FORMAT, ANALYSIS, CliParameter.flag("--redact", "redact", "Redact secrets and personal data."))
                .with(OF_ANALYSIS)
                .with(OF_RECORDS)
                .with(OF_CSV)
                .runs(LogExportCliCommand::export);
    }

    private static int export(CliInvocation run) throws IOException {
        Path file = run.find(FILE).orElse(Path.of(CliValueReader.STANDARD));
        String path = path(run, file);
        if (file.toString().equals(CliValueReader.STANDARD)) {
            var _ = download(run, path, run.context().out());
            return ExitCodes.OK;
        }
        long bytes = OutputFile.write(file, OutputFile.Access.OWNER, out -> download(run, path, out));
        // The target can be standard output under another name.
        if (Files.isRegularFile(file) && !OutputFile.isDescriptor(file)) {
            run.output()
                    .done(
                            new CliResultBuilder()
                                    .text("file", file.toString())
                                    .number("bytes", bytes)
                                    .make(),
                            "wrote " + bytes + " bytes to " + file);
        }
        return ExitCodes.OK;
    }

    private static String path(CliInvocation run, Path file) {
        String end =
                file.toString().substring(file.toString().lastIndexOf('.') + 1).toLowerCase(Locale.ROOT);
        String format = run.find(FORMAT).orElse(FORMATS.contains(end) ? end : "csv");
        if (!run.has(ANALYSIS) && (format.equals("html") || OF_ANALYSIS.stream().anyMatch(run::has))) {
            throw run.misused("html, --table and --partial need --analysis ID; 'logs analyses list' shows the ids");
        }
        if (run.has(ANALYSIS) && OF_RECORDS.stream().anyMatch(run::has)) {
            throw run.misused("an analysis is exported with the filters that it was started with");
        }
        if (!format.equals("csv") && OF_CSV.stream().anyMatch(run::has)) {
            throw run.misused("--columns, --delimiter, --bom and --excel are for csv");
        }
        return "/api/v1/projects/" + LogIngestCliCommands.encoded(run.get(PROJECT))
                + run.find(ANALYSIS)
                        .map(id -> "/analyses/" + LogIngestCliCommands.encoded(id))
                        .orElse("")
                + "/export/" + format;
    }

    private static long download(CliInvocation run, String path, OutputStream out) {
        return CliHttpClient.download(
                run, path, LogReadCliCommands.request(run, Instant.now()), out, run.deadlineOr(START_TIME));
    }
}
