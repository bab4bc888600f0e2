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
 * <p>Everything is flushed at once, except {@link #event}, {@link #described} and {@link #raw}. All methods throw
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
            line(JsonValueFormatter.of(value));
            return;
        }
        switch (value) {
            case Value.Structure(var members) -> fields(members);
            case Value.Sequence(var elements) -> {
                if (!elements.isEmpty() && elements.stream().allMatch(Value.Structure.class::isInstance)) {
                    rows(columnsOf(elements), elements);
                } else {
                    elements.forEach(element -> buffered(shown(PlainTextFormatter.of(element)) + '\n'));
                    flush();
                }
            }
            case Value.Null() -> {
                // The exit code shows that there is no value.
            }
            default -> line(shown(PlainTextFormatter.of(value)));
        }
    }

    /** Prints one member of the result for people, and all of it as JSON. */
    public void number(Value result, String member) {
        value(result, PlainTextFormatter.of(result.get(member)));
    }

    /** Prints a text for people, and the result as JSON. */
    public void value(Value result, String text) {
        line(isJson() ? JsonValueFormatter.of(result) : shown(text));
    }

    /** Prints a table with these columns, or the whole objects as a JSON list. */
    public void rows(List<String> columns, List<Value> rows) {
        if (isJson()) {
            line(JsonValueFormatter.of(new Value.Sequence(rows)));
            return;
        }
        TableFormatter.lines(columns, rows, settings.style(), settings.width()).forEach(each -> buffered(each + '\n'));
        flush();
    }

    /** Prints that a command was successful, or its result as JSON. {@code --quiet} suppresses the text. */
    public void done(Value result, String text) {
        if (isJson()) {
            line(JsonValueFormatter.of(result));
        } else if (!settings.quiet()) {
            line(shown(text));
        }
    }

    /** Prints a line for people, or the value as JSON, without a flush. */
    public void event(Value value, String text) {
        buffered((isJson() ? JsonValueFormatter.of(value) : shown(text)) + '\n');
    }

    /** As {@link #event}, for a line with colors whose parts are escaped already, as those of {@link CliEventLineBuilder}. */
    public void described(Value value, String line) {
        buffered((isJson() ? JsonValueFormatter.of(value) : line) + '\n');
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

    /**
     * Starts to show the progress of a long operation.
     *
     * @param total the expected number of steps; 0 if it is unknown
     */
    public ProgressBar progress(String what, long total) {
        return new ProgressBar(
                what,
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

    private void fields(Map<String, Value> members) {
        List<String[]> pairs = new ArrayList<>();
        flatten("", members, pairs);
        TableFormatter.pairs(pairs, settings.style(), settings.width()).forEach(each -> buffered(each + '\n'));
        flush();
    }

    private static void flatten(String prefix, Map<String, Value> members, List<String[]> pairs) {
        members.forEach((name, value) -> {
            if (value instanceof Value.Structure(var inner) && !inner.isEmpty()) {
                flatten(prefix + name + ".", inner, pairs);
            } else {
                pairs.add(new String[] {PlainTextFormatter.escaped(prefix + name, false), PlainTextFormatter.cell(value)
                });
            }
        });
    }

    private static List<String> columnsOf(List<Value> rows) {
        Set<String> columns = new LinkedHashSet<>();
        rows.forEach(row -> columns.addAll(row.members().keySet()));
        return List.copyOf(columns);
    }

    private String shown(String text) {
        return settings.terminal() ? PlainTextFormatter.escaped(text, true) : text;
    }

    private void line(String text) {
        buffered(text + '\n');
        flush();
    }

    private void buffered(String text) {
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
