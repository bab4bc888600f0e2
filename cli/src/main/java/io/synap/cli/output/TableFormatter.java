package io.synap.cli.output;

import io.synap.client.wire.Value;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jline.utils.WCWidth;

/** Aligns rows in columns. Stateless. */
final class TableFormatter {
    private static final String GAP = "  ";
    private static final int COLUMN_MIN = 6;

    private TableFormatter() {}

    /**
     * Returns the lines of a table, without line ends.
     *
     * @param width the maximum width; 0 for no limit
     */
    static List<String> lines(List<String> columns, List<Value> rows, AnsiStyle style, int width) {
        int count = columns.size();
        List<String[]> cells = new ArrayList<>();
        boolean[] numeric = new boolean[count];
        Arrays.fill(numeric, !rows.isEmpty());
        for (Value row : rows) {
            String[] line = new String[count];
            for (int i = 0; i < count; i++) {
                Value value = row.get(columns.get(i));
                line[i] = PlainTextFormatter.cell(value);
                numeric[i] &= value instanceof Value.Whole || value instanceof Value.Fraction || value.isNull();
            }
            cells.add(line);
        }
        String[] header = columns.stream()
                .map(column -> column.toUpperCase(Locale.ROOT).replace('_', ' '))
                .toArray(String[]::new);
        int[] widths = widths(header, cells, width);
        List<String> lines = new ArrayList<>();
        lines.add(style.bold(line(header, widths, numeric)));
        for (String[] cell : cells) {
            lines.add(line(cell, widths, numeric));
        }
        return lines;
    }

    /** Returns a line for each name and value. */
    static List<String> pairs(List<String[]> pairs, AnsiStyle style, int width) {
        int nameWidth = 0;
        for (String[] pair : pairs) {
            nameWidth = Math.max(nameWidth, displayWidth(pair[0]));
        }
        List<String> lines = new ArrayList<>();
        for (String[] pair : pairs) {
            int valueWidth = width == 0 ? Integer.MAX_VALUE : Math.max(COLUMN_MIN, width - nameWidth - GAP.length());
            lines.add(style.cyan(padded(pair[0], nameWidth, /* right= */ false)) + GAP + truncate(pair[1], valueWidth));
        }
        return lines;
    }

    private static int[] widths(String[] header, List<String[]> cells, int width) {
        int[] widths = new int[header.length];
        for (int i = 0; i < widths.length; i++) {
            widths[i] = displayWidth(header[i]);
            for (String[] cell : cells) {
                widths[i] = Math.max(widths[i], displayWidth(cell[i]));
            }
        }
        if (width > 0) {
            int totalWidth = Arrays.stream(widths).sum() + GAP.length() * (widths.length - 1);
            while (totalWidth > width && shrinkWidest(widths)) {
                totalWidth--;
            }
        }
        return widths;
    }

    private static boolean shrinkWidest(int[] widths) {
        int widest = 0;
        for (int i = 1; i < widths.length; i++) {
            if (widths[i] > widths[widest]) {
                widest = i;
            }
        }
        if (widths[widest] <= COLUMN_MIN) {
            return false;
        }
        widths[widest]--;
        return true;
    }

    private static String line(String[] cells, int[] widths, boolean[] numeric) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < cells.length; i++) {
            line.append(i == 0 ? "" : GAP).append(padded(truncate(cells[i], widths[i]), widths[i], numeric[i]));
        }
        return line.toString().stripTrailing();
    }

    private static String padded(String text, int width, boolean right) {
        String space = " ".repeat(Math.max(0, width - displayWidth(text)));
        return right ? space + text : text + space;
    }

    static String truncate(String text, int width) {
        if (displayWidth(text) <= width) {
            return text;
        }
        StringBuilder truncated = new StringBuilder();
        // One column is reserved for the ellipsis.
        int used = 1;
        for (int point : text.codePoints().toArray()) {
            used += Math.max(0, WCWidth.wcwidth(point));
            if (used > width) {
                break;
            }
            truncated.appendCodePoint(point);
        }
        return truncated.append('…').toString();
    }

    /** The width of a text on a terminal. */
    private static int displayWidth(String text) {
        int columns = 0;
        for (int i = 0; i < text.length(); i++) {
            char each = text.charAt(i);
            if (each < ' ' || each > '~') {
                return text.codePoints()
                        .map(point -> Math.max(0, WCWidth.wcwidth(point)))
                        .sum();
            }
            columns++;
        }
        return columns;
    }
}
