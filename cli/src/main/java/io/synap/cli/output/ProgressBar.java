package io.synap.cli.output;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.function.LongSupplier;

/** Shows the progress of a long operation: a bar on a terminal, elsewhere one line at the end. Confined to its owner. */
public final class ProgressBar implements AutoCloseable {
    private static final long REDRAW_INTERVAL_NANOS = 100_000_000;
    private static final int BAR_CELLS = 30;

    private final String label;
    private final long total;
    private final OutputStream err;
    private final AnsiStyle style;
    private final boolean isTerminal;
    private final LongSupplier nanos;
    private final long startedAt;
    private long done;
    private long lastDrawNanos;

    ProgressBar(String label, long total, OutputStream err, AnsiStyle style, boolean isTerminal, LongSupplier nanos) {
        this.label = label;
        this.total = total;
        this.err = err;
        this.style = style;
        this.isTerminal = isTerminal;
        this.nanos = nanos;
        this.startedAt = nanos.getAsLong();
        this.lastDrawNanos = startedAt;
    }

    public void advance(long steps) {
        done += steps;
        long now = nanos.getAsLong();
        if (isTerminal && now - lastDrawNanos >= REDRAW_INTERVAL_NANOS) {
            lastDrawNanos = now;
            write('\r' + line(now) + "\u001b[K");
        }
    }

    public long done() {
        return done;
    }

    /** Prints the summary. */
    @Override
    public void close() {
        write((isTerminal ? "\r\u001b[K" : "") + summary(nanos.getAsLong()) + '\n');
    }

    private String line(long now) {
        StringBuilder line = new StringBuilder(label).append("  ");
        if (total > 0) {
            int cells = (int) (Math.min(done, total) * BAR_CELLS / total);
            line.append('[').append(style.green("█".repeat(cells))).append(" ".repeat(BAR_CELLS - cells));
            line.append(String.format(Locale.ROOT, "] %3d%%  ", Math.min(done, total) * 100 / total));
        }
        line.append(String.format(Locale.ROOT, "%,d", done));
        if (total > 0) {
            line.append(String.format(Locale.ROOT, "/%,d", total));
        }
        return line.append(String.format(Locale.ROOT, "  %,d/s", rate(now)))
                .append(remainingTime(now))
                .toString();
    }

    private String remainingTime(long now) {
        long rate = rate(now);
        return total <= done || rate == 0 ? "" : String.format(Locale.ROOT, "  %,d s left", (total - done) / rate + 1);
    }

    private String summary(long now) {
        return String.format(Locale.ROOT, "%s  %,d in %.1f s", label, done, (now - startedAt) / 1e9);
    }

    private long rate(long now) {
        return (long) (done / Math.max(1e-3, (now - startedAt) / 1e9));
    }

    private void write(String text) {
        try {
            err.write(text.getBytes(StandardCharsets.UTF_8));
            err.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
