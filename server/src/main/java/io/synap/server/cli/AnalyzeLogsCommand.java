package io.synap.server.cli;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.InputEncoding;
import io.synap.cli.command.OutputFile;
import io.synap.cli.logs.LogFormatOptions;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.ProgressBar;
import io.synap.client.wire.Value;
import io.synap.logs.export.OfflineReport;
import io.synap.logs.offline.OfflineAnalysis;
import io.synap.logs.offline.OfflineAnalysis.Pass;
import io.synap.logs.parse.LogFormatDefinition;
import io.synap.logs.store.ProjectLogFormats;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.FilePaths;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The command {@code logs analyze}, which needs no server. Stateless. */
final class AnalyzeLogsCommand {
    private static final int DEFAULT_COLUMNS = 120;
    private static final CliParameter<List<String>> FILES = CliParameter.texts(
                    "[FILE...]", "", "Log files, also with gzip, or folders; - or none for standard input.")
            .withDefault(List.of("-"));
    private static final CliParameter<List<String>> BASELINE = CliParameter.texts(
                    "--baseline FILE", "", "File or folder of a healthy run to compare with; can be repeated.")
            .withDefault(List.of());
    private static final CliParameter<Path> HTML =
            CliParameter.file("--html FILE", "", "Write the full report as a web page; - for standard output.");
    private static final CliParameter<String> ZONE = CliParameter.text(
                    "--time-zone ZONE", "", "Time zone of the report, and of timestamps without one; default: UTC.")
            .withDefault("UTC");

    private AnalyzeLogsCommand() {}

    static CliCommand command() {
        return new CliCommand("analyze", "Find the likely cause of an incident in log files. It needs no server.")
                .with(FILES, BASELINE, HTML, ZONE, InputEncoding.OF_LOG)
                .with(LogFormatOptions.ALL)
                .withoutServer()
                .runs(AnalyzeLogsCommand::run);
    }

    private static int run(CliInvocation run) throws IOException {
        Optional<Path> html = run.find(HTML);
        if (html.isPresent()) {
            checkReportPath(run, html.get());
        }
        if (!run.has(FILES) && run.context().terminal().in()) {
            throw run.usageError("name a log file or folder, or pipe a log into the command");
        }
        CliOutput output = run.output();
        OfflineReport report;
        try (ProgressDisplay progress = new ProgressDisplay(output)) {
            report = OfflineAnalysis.analyze(
                    paths(run, FILES),
                    paths(run, BASELINE),
                    new OfflineAnalysis.Options(
                            zone(run),
                            InputEncoding.ofLog(run),
                            formats(run),
                            run.context().in(),
                            progress));
        }
        if (html.isPresent()) {
            byte[] page = report.html().getBytes(StandardCharsets.UTF_8);
            if (isStandardOutput(html.get())) {
                output.raw(page);
                output.flush();
                return ExitCodes.OK;
            }
            var _ = OutputFile.write(html.get(), OutputFile.Access.OWNER, out -> {
                out.write(page);
                return page.length;
            });
        }
        int columns = run.context().terminal().out()
                ? run.context().terminal().columns().getAsInt()
                : 0;
        output.value(
                new Value.Json(report.document().toString()), report.text(columns == 0 ? DEFAULT_COLUMNS : columns));
        html.ifPresent(file -> output.note("Wrote " + file));
        return ExitCodes.OK;
    }

    private static boolean isStandardOutput(Path file) {
        return List.of("-", "/dev/stdout").contains(file.toString());
    }

    /** Fails before the analysis, which can take minutes. */
    private static void checkReportPath(CliInvocation run, Path file) throws IOException {
        if (isStandardOutput(file)) {
            if (run.output().isJson()) {
                throw run.usageError("--html and -o json cannot both use standard output");
            }
        } else if (Files.isDirectory(file)
                || !Files.isDirectory(file.toAbsolutePath().resolveSibling("."))) {
            throw run.usageError("--html needs a file in an existing folder, such as --html report.html");
        } else if (Files.isRegularFile(file)
                && Files.size(file) > 0
                && !file.toString().matches("(?is).*\\.html?")) {
            // In "--html *.log", the first log would be taken as the report.
            throw run.usageError("--html would overwrite '" + file + "'; name the report, such as --html report.html");
        }
    }

    private static List<Path> paths(CliInvocation run, CliParameter<List<String>> parameter) {
        // An unset shell variable would otherwise mean the working directory.
        if (run.get(parameter).contains("")) {
            throw run.usageError("a file name is empty");
        }
        return run.get(parameter).stream().map(FilePaths::of).toList();
    }

    private static ZoneId zone(CliInvocation run) {
        try {
            return ZoneId.of(run.get(ZONE));
        } catch (DateTimeException e) {
            throw new IllegalArgumentException(
                    "'" + run.get(ZONE) + "' is not a time zone, such as Europe/Berlin or +02:00", e);
        }
    }

    private static ProjectLogFormats formats(CliInvocation run) {
        if (!LogFormatOptions.anyPresent(run)) {
            return ProjectLogFormats.NONE;
        }
        LogFormatOptions.checkCombination(run);
        try {
            return ProjectLogFormats.NONE.with(new LogFormatDefinition(
                    "custom",
                    run.find(LogFormatOptions.PATTERN).orElse(""),
                    run.find(LogFormatOptions.FIELDS).orElse(Map.of()),
                    run.find(LogFormatOptions.TIME_LAYOUT).orElse(""),
                    run.find(LogFormatOptions.ENTRY_START).orElse(""),
                    run.find(LogFormatOptions.LEVELS).orElse(Map.of())));
        } catch (SynapException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Shows a bar for each pass, unless the input is small. Confined to one thread. */
    private static final class ProgressDisplay implements OfflineAnalysis.ProgressListener, AutoCloseable {
        private static final long MEGABYTE = 1_000_000;
        private static final long SHOWN_FROM_BYTES = 2 * MEGABYTE;

        private final CliOutput output;
        private Pass shownPass = Pass.MINING;
        private @Nullable ProgressBar bar;

        ProgressDisplay(CliOutput output) {
            this.output = output;
        }

        @Override
        public void onProgress(Pass pass, long done, long total) {
            if (bar == null ? Math.max(done, total) >= SHOWN_FROM_BYTES : pass != shownPass) {
                close();
                shownPass = pass;
                bar = output.progress(pass == Pass.MINING ? "MB read" : "MB analysed", total / MEGABYTE);
            }
            if (bar != null) {
                bar.advance(done / MEGABYTE - bar.done());
            }
        }

        @Override
        public void close() {
            if (bar != null) {
                bar.close();
            }
        }
    }
}
