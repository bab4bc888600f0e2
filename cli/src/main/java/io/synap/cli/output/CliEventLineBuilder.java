package io.synap.cli.output;

import io.synap.client.wire.Value;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** Builds the line that describes an event. Confined to its owner. */
public final class CliEventLineBuilder {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT);

    private final AnsiStyle style;
    private final StringBuilder line = new StringBuilder();

    public CliEventLineBuilder(AnsiStyle style) {
        this.style = style;
    }

    /** The line for a gap in a subscription. */
    public static String gapLine(AnsiStyle style) {
        return new CliEventLineBuilder(style)
                .kind("gap")
                .word("changes are missing here")
                .toString();
    }

    /** Adds the local time of day of a timestamp in milliseconds. */
    public CliEventLineBuilder time(Value millis) {
        if (!millis.isNull()) {
            Instant at = Instant.ofEpochMilli(millis.integer());
            word(style.faint(TIME.format(at.atZone(ZoneId.systemDefault()))));
        }
        return this;
    }

    /** Adds the event type. */
    public CliEventLineBuilder kind(String word) {
        return word(style.yellow(String.format(Locale.ROOT, "%-8s", word)));
    }

    /** Adds the name of the key, queue or room. */
    public CliEventLineBuilder name(Value name) {
        return name.isNull() ? this : word(style.cyan(PlainTextFormatter.cell(name)));
    }

    /** Adds {@code label=value}, unless the value is null. */
    public CliEventLineBuilder detail(String label, Value value) {
        return value.isNull()
                ? this
                : word(style.faint(PlainTextFormatter.escaped(label, /* keepLines= */ false) + "=")
                        + PlainTextFormatter.cell(value));
    }

    /** Adds the content, unless it is null. */
    public CliEventLineBuilder content(Value value) {
        return value.isNull()
                ? this
                : word(PlainTextFormatter.escaped(PlainTextFormatter.of(value), /* keepLines= */ false));
    }

    public CliEventLineBuilder word(String word) {
        line.append(line.isEmpty() ? "" : "  ").append(word);
        return this;
    }

    @Override
    public String toString() {
        return line.toString().stripTrailing();
    }
}
