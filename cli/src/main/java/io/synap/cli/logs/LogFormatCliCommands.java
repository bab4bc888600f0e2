package io.synap.cli.logs;

import static io.synap.cli.logs.LogProjectCliCommands.PROJECT;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.command.CliValueReader;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.InputEncoding;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import io.synap.protocol.text.InvalidTextCounter;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPInputStream;

/** The CLI commands for a project's custom log formats. Stateless. */
final class LogFormatCliCommands {
    private static final int SAMPLE_BYTES = 128 << 10;
    private static final CliParameter<String> NAME = CliParameter.text("NAME", "name", "");
    private static final CliParameter<Path> FILE =
            CliParameter.file("FILE", "", "Log file to sample, optionally gzipped; - for standard input.");

    private LogFormatCliCommands() {}

    static CliCommandGroup group() {
        CliCommandGroup formats = new CliCommandGroup("formats", "Manage the log formats of a project.");
        formats.command("list", "List the formats in the order in which they are tried.", PROJECT)
                .calls("logs.list_formats", (run, response) -> {
                    new TableColumns("name", "pattern", "fields", "time_layout")
                            .print(run.output(), response.get("data").elements());
                    return ExitCodes.OK;
                });
        formats.command("preview", "Show how a log is parsed, optionally with a draft of a format.", PROJECT, FILE)
                .with(InputEncoding.OF_LOG)
                .with(LogFormatOptions.ALL)
                .with(CliParameter.text("--name NAME", "name", "The format that the draft replaces."))
                .runs(LogFormatCliCommands::preview);
        formats.command("set", "Add or replace a format. It applies to lines ingested afterwards.", PROJECT, NAME)
                .with(LogFormatOptions.ALL)
                .runs(LogFormatCliCommands::set);
        formats.command("show", "Show a format.", PROJECT, NAME).calls("logs.get_format", CliResultPrinter.result());
        formats.command("delete", "Delete a format. Its records are retained.", PROJECT, NAME)
                .calls("logs.delete_format", CliResultPrinter.done("OK"));
        return formats;
    }

    private static int set(CliInvocation run) {
        LogFormatOptions.checkCombination(run);
        return CliResultPrinter.done("OK").print(run, run.call("logs.set_format"));
    }

    private static int preview(CliInvocation run) throws IOException {
        if (LogFormatOptions.anyPresent(run)) {
            LogFormatOptions.checkCombination(run);
        }
        Value preview = run.call("logs.preview_format", run.request().text("sample", readSample(run)));
        TableColumns entries = new TableColumns("format")
                .instant("time", "time_ms")
                .column("level")
                .column("lines")
                .column("message")
                .column("attributes");
        return LogProjectCliCommands.print(run, preview, List.of(Map.entry("entries", entries)));
    }

    /**
     * Returns the start of the file, decompressed and decoded. If the sample limit cuts a line, that line is dropped,
     * unless it is the only one.
     */
    private static String readSample(CliInvocation run) throws IOException {
        try (InputStream file = new BufferedInputStream(
                CliValueReader.open(run.get(FILE), run.context().in()))) {
            file.mark(2);
            boolean isGzip = (file.read() | file.read() << 8) == GZIPInputStream.GZIP_MAGIC;
            file.reset();
            byte[] start = InputEncoding.ofLog(run)
                    .toUtf8(isGzip ? new GZIPInputStream(file) : file)
                    .readNBytes(SAMPLE_BYTES);
            String text = new String(start, UTF_8);
            String sample = start.length == SAMPLE_BYTES && text.contains("\n")
                    ? text.substring(0, text.lastIndexOf('\n'))
                    : text;
            InvalidTextCounter invalidText = new InvalidTextCounter();
            sample.lines().forEach(line -> invalidText.add(line, /* isRest= */ false));
            if (invalidText.lines() > 0) {
                run.output().note(InvalidTextCounter.warning(invalidText.lines(), "--encoding"));
            }
            return sample;
        }
    }
}
