package io.synap.server.client.cli;

import io.synap.cli.CliCommandRegistry;
import io.synap.cli.command.CliClientCache;
import io.synap.cli.command.CliContext;
import io.synap.cli.command.TerminalInfo;
import io.synap.server.cli.RootCliCommand;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;

/**
 * Runs command lines as the program does, on one connection, and notes what they print: as a shell shows it, with the exit
 * code behind it unless that is 0. Confined to its test; what differs from run to run is blotted out.
 */
final class CliTranscriptRunner implements AutoCloseable {
    private static final Pattern WORD = Pattern.compile("'([^']*)'|(\\S+)");

    private final Map<String, String> environment;
    private final CliClientCache clientCache = new CliClientCache();

    CliTranscriptRunner(int port) {
        this(port, Map.of());
    }

    /** With more environment variables. */
    CliTranscriptRunner(int port, Map<String, String> more) {
        environment = new HashMap<>(more);
        environment.put("SYNAP_SERVER", "127.0.0.1:" + port);
    }

    /**
     * Runs the lines of a transcript that begin with {@code $}, each with the lines behind it that begin with {@code >} as its
     * standard input.
     *
     * @return the transcript as it was
     */
    String replay(String transcript) {
        StringBuilder replayed = new StringBuilder();
        List<String> lines = transcript.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            if (!lines.get(i).startsWith("$ ")) {
                continue;
            }
            replayed.append(lines.get(i)).append('\n');
            StringBuilder in = new StringBuilder();
            for (int j = i + 1; j < lines.size() && lines.get(j).startsWith("> "); j++) {
                replayed.append(lines.get(j)).append('\n');
                in.append(lines.get(j).substring(2)).append('\n');
            }
            replayed.append(run(lines.get(i).substring(2), in.toString()));
        }
        return replayed.toString();
    }

    /** Everything that a command prints on both streams, and how it ended. */
    String run(String line, String in) {
        return run(line, input(in));
    }

    String run(String line, InputStream in) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        int code = newLine(printed, printed, in, words(line)).execute(words(line));
        String shown = shown(printed.toString(StandardCharsets.UTF_8));
        return code == 0 ? shown : shown + "[" + code + "]\n";
    }

    int execute(OutputStream out, OutputStream err, String in, String... words) {
        return newLine(out, err, input(in), words).execute(words);
    }

    private static InputStream input(String text) {
        return new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
    }

    private CommandLine newLine(OutputStream out, OutputStream err, InputStream in, String... words) {
        CommandLine line = new CommandLine(new RootCliCommand());
        CliCommandRegistry.addTo(
                line, new CliContext(in, out, err, TerminalInfo.NONE, environment, clientCache), words);
        return line;
    }

    /** The program's commands as such. */
    CommandLine commands() {
        return newLine(OutputStream.nullOutputStream(), OutputStream.nullOutputStream(), input(""));
    }

    /** As a shell divides them, where single quotes keep things together. */
    private static String[] words(String line) {
        List<String> words = new ArrayList<>();
        Matcher word = WORD.matcher(line);
        while (word.find()) {
            words.add(word.group(1) == null ? word.group(2) : word.group(1));
        }
        return words.toArray(String[]::new);
    }

    private static String shown(String printed) {
        return printed.replaceAll("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}Z", "<moment>               ")
                .replaceAll("\\b\\d\\d:\\d\\d:\\d\\d\\.\\d{3}\\b", "<time>")
                .replaceAll("\\b1[78]\\d{11}-\\d+\\b", "<stream id>")
                .replaceAll("\\b1[78]\\d{11}\\b", "<millis>")
                .replaceAll("in \\d+\\.\\d s", "in <seconds>")
                .replaceAll("(?m) +$", "");
    }

    @Override
    public void close() {
        clientCache.close();
    }
}
