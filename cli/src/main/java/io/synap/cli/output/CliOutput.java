package io.synap.cli.output;

import io.synap.client.wire.Value;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Prints results to standard output, as text or as JSON, and notes to standard error, always in UTF-8. Thread-safe.
 *
 * <p>Output is flushed immediately, except by {@link #event}, {@link #styledEvent} and {@link #raw}. All methods throw
 * {@link UncheckedIOException} if the reader has closed the pipe.
 */
public final class CliOutput {
    /**
     * Output settings.
     *
     * @param width the maximum width of tables; 0 for no limit
     * @param terminal whether standard output is a terminal
     * @param errTerminal whether standard error is a terminal
     */
    public record Settings(
            OutputFormat format,
            AnsiStyle style,
            AnsiStyle errStyle,
            int width,
            boolean terminal,
            boolean errTerminal,
            boolean quiet) {}

    private final OutputStream out;
    private final OutputStream err;
    private final Settings settings;

    public CliOutput(OutputStream out, OutputStream err, Settings settings) {
        this.out = out;
        this.err = err;
        this.settings = settings;
    }

    public boolean isJson() {
        return settings.format() == OutputFormat.JSON;
    }

    public AnsiStyle style() {
        return settings.style();
    }

    /** Prints a result of any type. */
    public void result(Value value) {
        if (isJson()) {
            printLine(JsonValueFormatter.of(value));
            return;
        }
        switch (value) {
            case Value.Structure(var members) -> printFields(members);
            case Value.Sequence(var elements) -> {
                if (!elements.isEmpty() && elements.stream().allMatch(Value.Structure.class::isInstance)) {
                    rows(columnsOf(elements), elements);
                } else {
                    elements.forEach(
                            element -> writeBuffered(escapeForTerminal(PlainTextFormatter.of(element)) + '\n'));
                    flush();
                }
            }
            case Value.Null() -> {
                // The exit code shows that there is no value.
            }
            default -> printLine(escapeForTerminal(PlainTextFormatter.of(value)));
        }
    }

    /** Prints one member of the result in table format, or the whole result in JSON format. */
    public void printMember(Value result, String member) {
        value(result, PlainTextFormatter.of(result.get(member)));
    }

    /** Prints the text in table format, or the result in JSON format. */
    public void value(Value result, String text) {
        printLine(isJson() ? JsonValueFormatter.of(result) : escapeForTerminal(text));
    }

    /** Prints a table with these columns, or the whole objects as a JSON list. */
    public void rows(List<String> columns, List<Value> rows) {
        if (isJson()) {
            printLine(JsonValueFormatter.of(new Value.Sequence(rows)));
            return;
        }
        TableFormatter.lines(columns, rows, settings.style(), settings.width())
                .forEach(each -> writeBuffered(each + '\n'));
        flush();
    }

    /** Prints a confirmation message, or the result in JSON format. {@code --quiet} suppresses the message. */
    public void done(Value result, String text) {
        if (isJson()) {
            printLine(JsonValueFormatter.of(result));
        } else if (!settings.quiet()) {
            printLine(escapeForTerminal(text));
        }
    }

    /** Prints the text in table format, or the value in JSON format, without flushing. */
    public void event(Value value, String text) {
        writeBuffered((isJson() ? JsonValueFormatter.of(value) : escapeForTerminal(text)) + '\n');
    }

    /**
     * Like {@link #event}, for a colored line that is already escaped, such as one from {@link CliEventLineBuilder}.
     */
    public void styledEvent(Value value, String line) {
        writeBuffered((isJson() ? JsonValueFormatter.of(value) : line) + '\n');
    }

    /** Prints bytes unchanged, without a flush. */
    public void raw(byte[] bytes) {
        write(out, bytes);
    }

    /** Prints a note to standard error. */
    public void note(String text) {
        if (!settings.quiet()) {
            write(err, (text + '\n').getBytes(StandardCharsets.UTF_8));
            flush(err);
        }
    }

    /** Prints a note only if standard error is a terminal, so that the output of scripts stays the same. */
    public void noteOnTerminal(String text) {
        if (settings.errTerminal()) {
            note(text);
        }
    }

    /**
     * Starts to show the progress of a long operation.
     *
     * @param total the expected number of steps; 0 if it is unknown
     */
    public ProgressBar progress(String label, long total) {
        return new ProgressBar(
                label,
                total,
                settings.quiet() ? OutputStream.nullOutputStream() : err,
                settings.errStyle(),
                settings.errTerminal(),
                System::nanoTime);
    }

    /** Whether progress is shown as a bar. */
    public boolean showsProgress() {
        return settings.errTerminal() && !settings.quiet();
    }

    public void flush() {
        flush(out);
    }

    private void printFields(Map<String, Value> members) {
        List<String[]> pairs = new ArrayList<>();
        flatten("", members, pairs);
        TableFormatter.pairs(pairs, settings.style(), settings.width()).forEach(each -> writeBuffered(each + '\n'));
        flush();
    }

    private static void flatten(String prefix, Map<String, Value> members, List<String[]> pairs) {
        members.forEach((name, value) -> {
            if (value instanceof Value.Structure(var inner) && !inner.isEmpty()) {
                flatten(prefix + name + ".", inner, pairs);
            } else {
                pairs.add(new String[] {
                    PlainTextFormatter.escaped(prefix + name, /* keepLines= */ false), PlainTextFormatter.cell(value)
                });
            }
        });
    }

    private static List<String> columnsOf(List<Value> rows) {
        Set<String> columns = new LinkedHashSet<>();
        rows.forEach(row -> columns.addAll(row.members().keySet()));
        return List.copyOf(columns);
    }

    private String escapeForTerminal(String text) {
        return settings.terminal() ? PlainTextFormatter.escaped(text, /* keepLines= */ true) : text;
    }

    private void printLine(String text) {
        writeBuffered(text + '\n');
        flush();
    }

    private void writeBuffered(String text) {
        write(out, text.getBytes(StandardCharsets.UTF_8));
    }

    private static void write(OutputStream target, byte[] bytes) {
        try {
            target.write(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void flush(OutputStream target) {
        try {
            target.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
