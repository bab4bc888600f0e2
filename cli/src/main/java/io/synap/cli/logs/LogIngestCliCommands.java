package io.synap.cli.logs;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliHttpClient;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliValueReader;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.InputEncoding;
import io.synap.cli.command.InputLineReader;
import io.synap.cli.output.CliResultBuilder;
import io.synap.cli.output.ProgressBar;
import io.synap.client.wire.Value;
import io.synap.protocol.text.InvalidTextCounter;
import io.synap.protocol.text.Plural;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The commands that ingest lines into a project. Stateless. */
final class LogIngestCliCommands {
    private static final CliParameter<Path> FILE =
            CliParameter.file("FILE", "", "A log, or a JSON or CSV export, optionally gzipped; - for standard input.");
    private static final CliParameter<String> NAME =
            CliParameter.text("--name TEXT", "", "Name of the file in the project.");
    private static final CliParameter<Boolean> NO_WAIT =
            CliParameter.flag("--no-wait", "", "Return once the lines are stored, without waiting for pattern mining.");

    private static final Duration UPLOAD_TIMEOUT = Duration.ofMinutes(30);
    private static final int BATCH_LINES_MAX = 5000;
    private static final int BATCH_CHARS_MAX = 256 << 10;

    /**
     * A longer line is sent as several lines. With the lines before it, a batch then fits into a WebSocket message of
     * 4 MiB.
     */
    private static final int LINE_BYTES_MAX = 3 << 20;

    private LogIngestCliCommands() {}

    static void addTo(CliCommandGroup logs) {
        logs.command(
                        "upload",
                        "Upload a log file, and wait for pattern mining to finish.",
                        LogProjectCliCommands.PROJECT,
                        FILE,
                        NAME,
                        InputEncoding.OF_LOG,
                        NO_WAIT)
                .runs(LogIngestCliCommands::upload);
        logs.command(
                        "send",
                        "Stream log lines from standard input. For a JSON or CSV export, use 'upload'.",
                        LogProjectCliCommands.PROJECT)
                .with(
                        CliParameter.text("--source ID", "source", "Source ID of the lines; default: stdin.")
                                .withDefault("stdin"),
                        InputEncoding.OF_LOG,
                        LogBatchSender.RETRY_FOR)
                .runs(LogIngestCliCommands::send);
    }

    private static int upload(CliInvocation invocation) throws IOException {
        Path file = invocation.get(FILE);
        boolean isStdin = file.toString().equals(CliValueReader.STDIO_NAME);
        // A size of 0 means unknown: the input is then streamed to its end, without a Content-Length.
        long size = !isStdin && Files.isRegularFile(file) ? Files.size(file) : 0;
        String name = invocation.find(NAME).orElse(isStdin ? "stdin" : String.valueOf(file.getFileName()));
        String path = "/api/v1/projects/" + urlEncode(invocation.get(LogProjectCliCommands.PROJECT)) + "/files?wait="
                + !invocation.has(NO_WAIT) + "&name=" + urlEncode(name)
                + invocation
                        .find(InputEncoding.OF_LOG)
                        .map(encoding -> "&encoding=" + urlEncode(encoding))
                        .orElse("");
        Value stored;
        try (InputStream in = CliValueReader.open(file, invocation.context().in());
                ProgressBar progress = invocation.output().progress("bytes uploaded", size)) {
            BodyPublisher body = BodyPublishers.ofInputStream(
                    () -> boundedWithProgress(in, size == 0 ? Long.MAX_VALUE : size, progress));
            // With a Content-Length, the server can reject an oversized file before it is sent.
            stored = CliHttpClient.upload(
                    invocation,
                    path,
                    size == 0 ? body : BodyPublishers.fromPublisher(body, size),
                    invocation.deadlineOr(UPLOAD_TIMEOUT));
        }
        invocation
                .output()
                .done(
                        stored,
                        stored.get("status").text() + ", "
                                + Plural.of(stored.get("lines").integer(), "line") + ", id "
                                + stored.get("id").text());
        if (!stored.get("warnings").isNull()) {
            stored.get("warnings")
                    .elements()
                    .forEach(each -> invocation.output().note(each.text()));
        }
        return ExitCodes.OK;
    }

    static String urlEncode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    /**
     * Wraps the stream to report progress and to stop after {@code bytes}, because a log can grow during the upload.
     */
    private static InputStream boundedWithProgress(InputStream log, long bytes, ProgressBar progress) {
        return new FilterInputStream(log) {
            @Override
            public int read(byte[] to, int start, int length) throws IOException {
                long remaining = bytes - progress.done();
                int count = remaining == 0 ? -1 : in.read(to, start, (int) Math.min(length, remaining));
                progress.advance(Math.max(0, count));
                return count;
            }
        };
    }

    private static int send(CliInvocation invocation) {
        // Lines are read as bytes, so that an invalid one does not abort the command.
        InputLineReader input = new InputLineReader(
                InputEncoding.ofLog(invocation).toUtf8(invocation.context().in()),
                new InputEncoding(Optional.of("binary")));
        InvalidTextCounter invalidText = new InvalidTextCounter();
        LogBatchSender sender = new LogBatchSender(invocation);
        List<String> lines = new ArrayList<>();
        long splitLines = 0;
        sender.probe();
        try (ProgressBar progress = invocation.output().progress("lines sent", 0)) {
            long chars = 0;
            for (Optional<byte[]> line = input.nextOrBlank(); line.isPresent(); line = input.nextOrBlank()) {
                String text = new String(line.get(), StandardCharsets.UTF_8);
                text = text.startsWith("\uFEFF") ? text.substring(1) : text;
                // A live stream may never end, so the first such line is reported at once.
                if (invalidText.add(text, /* isRest= */ false) && invalidText.lines() == 1) {
                    invocation.output().note(InvalidTextCounter.warning(1, "--encoding"));
                }
                List<String> parts = split(text);
                if (parts.size() > 1 && splitLines++ == 0) {
                    invocation.output().note(splitWarning(input.lineNumber()));
                }
                for (String part : parts) {
                    lines.add(part);
                    chars += part.length();
                    // Sends a batch when it is full, or when the next read would block.
                    if (lines.size() == BATCH_LINES_MAX || chars >= BATCH_CHARS_MAX || !input.isReady()) {
                        sender.send(lines);
                        progress.advance(lines.size());
                        lines.clear();
                        chars = 0;
                    }
                }
            }
            if (!lines.isEmpty()) {
                sender.send(lines);
            }
        }
        Map<String, Long> totals = sender.totals();
        if (invalidText.lines() > 0) {
            totals.put("invalid_text", invalidText.lines());
        }
        if (splitLines > 0) {
            totals.put("split", splitLines);
        }
        printTotals(invocation, totals);
        return ExitCodes.OK;
    }

    private static void printTotals(CliInvocation invocation, Map<String, Long> totals) {
        CliResultBuilder result = new CliResultBuilder();
        totals.forEach(result::number);
        invocation
                .output()
                .done(
                        result.build(),
                        totals.entrySet().stream()
                                .filter(each ->
                                        each.getValue() > 0 || each.getKey().equals("accepted"))
                                .map(each -> each.getValue() + " " + each.getKey())
                                .collect(Collectors.joining(", ")));
    }

    private static String splitWarning(long lineNumber) {
        return "line " + lineNumber + " has more than " + LINE_BYTES_MAX
                + " bytes and is sent as several lines; 'logs upload' stores such a line as one";
    }

    /** Splits a line into parts of at most {@link #LINE_BYTES_MAX} in UTF-8, without splitting a character. */
    private static List<String> split(String line) {
        // A char takes at most three bytes.
        if (line.length() <= LINE_BYTES_MAX / 3) {
            return List.of(line);
        }
        CharsetEncoder encoder = StandardCharsets.UTF_8.newEncoder();
        CharBuffer rest = CharBuffer.wrap(line);
        ByteBuffer part = ByteBuffer.allocate(LINE_BYTES_MAX);
        List<String> parts = new ArrayList<>();
        for (boolean hasMore = true; hasMore; ) {
            int from = rest.position();
            hasMore = encoder.encode(rest, part.clear(), /* endOfInput= */ true).isOverflow();
            parts.add(line.substring(from, rest.position()));
        }
        return parts;
    }
}
