package io.synap.logs.parse;

import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Splits CSV with a header row (RFC 4180, with any usual separator). A row becomes an object of its cells. Confined to one thread. */
final class CsvExportSplitter extends ExportSplitter {
    static final String NAME = "csv";

    private static final char[] SEPARATORS = {',', ';', '\t', '|'};
    private static final int TITLE_LINES_MAX = 5;
    private static final int SAMPLE_ROWS = 5;
    private static final int HEADER_UNITS_MAX = 16 << 10;
    private static final Set<String> MESSAGE_NAMES =
            Set.of("message", "@message", "msg", "content", "text", "line", "log", "_raw");
    private static final Set<String> OTHER_NAMES =
            Set.of("time", "timestamp", "@timestamp", "_time", "ts", "date", "datetime", "level", "severity");

    /** @param cells none if the row is malformed */
    private record Row(List<String> cells, int end) {}

    private final char separator;
    private final List<String> header;
    private final int messageColumn;
    private final int dateColumn;
    private final int timeColumn;
    /** No cell before this index spans lines. A quote that is never closed is thus scanned only once. */
    private int singleLinesEnd;

    private CsvExportSplitter(char separator, List<String> header) {
        this.separator = separator;
        this.header = header;
        messageColumn = column(MESSAGE_NAMES);
        dateColumn = column(Set.of("date"));
        timeColumn = column(Set.of("time"));
    }

    /** Null unless one of the first lines is a header row. */
    static @Nullable CsvExportSplitter of(EncodedText start) {
        List<String> titles = new ArrayList<>();
        int from = start.blanksEnd(0);
        while (titles.size() <= TITLE_LINES_MAX && from < start.length && "0123456789[{<".indexOf(start.at(from)) < 0) {
            int end = start.lineEnd(from);
            if (end - from > HEADER_UNITS_MAX) {
                return null;
            }
            String line = start.decode(from, end);
            for (char each : SEPARATORS) {
                CsvExportSplitter found = line.indexOf(each) < 0 ? null : withHeader(start, from, each);
                if (found != null) {
                    return hasEntry(titles) ? null : found;
                }
            }
            titles.add(line);
            from = start.blanksEnd(end);
        }
        return null;
    }

    private static boolean hasEntry(List<String> lines) {
        for (String each : lines) {
            if (hasTimeOrLevel(parsed(each))) {
                return true;
            }
        }
        return false;
    }

    private static @Nullable CsvExportSplitter withHeader(EncodedText start, int from, char separator) {
        CsvExportSplitter probe = new CsvExportSplitter(separator, List.of());
        probe.open(start, 0);
        probe.singleLinesEnd = start.lineEnd(from) + 1;
        Row names = probe.row(from);
        if (names == null || !areNames(names.cells)) {
            return null;
        }
        CsvExportSplitter splitter = new CsvExportSplitter(separator, names.cells);
        int known = (splitter.messageColumn < 0 ? 0 : 1) + (splitter.column(OTHER_NAMES) < 0 ? 0 : 1);
        int rows = 0;
        int timed = 0;
        int complete = 0;
        for (Row row = probe.row(start.blanksEnd(names.end));
                row != null && rows < SAMPLE_ROWS;
                row = probe.row(start.blanksEnd(row.end))) {
            if (known == 0 && rows == 0 && areNames(row.cells)) {
                // This row has the names, below headings for groups of columns.
                return null;
            }
            int extra = row.cells.size() - names.cells.size();
            timed += (extra == 0 || (extra > 0 && known > 0)) && hasTime(row.cells) ? 1 : 0;
            complete += extra == 0 ? 1 : 0;
            rows++;
        }
        // A sentence with a comma, followed by times with a decimal comma, has two columns.
        boolean isWide = names.cells.size() > 2;
        boolean awaitsRows = rows == 0 && !start.ends;
        boolean isTable = known == 0
                ? isWide && (2 * timed > rows || (awaitsRows && separator != ','))
                : awaitsRows || timed > 0 || (known == 2 ? rows > 0 : isWide && 2 * complete > rows);
        return isTable ? splitter : null;
    }

    private static boolean areNames(List<String> cells) {
        int names = 0;
        for (String each : cells) {
            if (!each.isEmpty()) {
                boolean startsAsName =
                        Character.isLetter(each.charAt(0)) || "@_".indexOf(each.charAt(0)) >= 0 || each.equals("#");
                if (!startsAsName
                        || each.length() > LogEntryBuilder.NAME_CHARS_MAX
                        || each.contains("=")
                        || each.contains(": ")
                        || each.contains(";")
                        || each.contains("\t")) {
                    return false;
                }
                names++;
            }
        }
        return names > 1
                && !hasTime(cells)
                && (MESSAGE_NAMES.contains(cells.get(0).toLowerCase(Locale.ROOT))
                        || !hasTimeOrLevel(parsed(cells.get(0) + " x")));
    }

    private static boolean hasTime(List<String> cells) {
        TimestampParser times = new TimestampParser();
        times.at(ZoneOffset.UTC, System.currentTimeMillis());
        for (String each : cells) {
            if (times.parse(each) != 0) {
                return true;
            }
        }
        return false;
    }

    private int column(Set<String> names) {
        for (int i = header.size() - 1; i >= 0; i--) {
            if (names.contains(header.get(i).toLowerCase(Locale.ROOT))) {
                return i;
            }
        }
        return -1;
    }

    static CsvExportSplitter ofSaved(String saved) {
        return new CsvExportSplitter(
                saved.charAt(NAME.length()),
                List.of(saved.substring(NAME.length() + 1).split("\n", -1)));
    }

    @Override
    public String save() {
        return NAME + separator + String.join("\n", header);
    }

    @Override
    public void open(EncodedText part, int offsetBytes) {
        singleLinesEnd = Math.max(0, singleLinesEnd - position) + offsetBytes / part.unitBytes;
        super.open(part, offsetBytes);
    }

    @Override
    public @Nullable String next() {
        isCut = false;
        for (Row row = row(position); row != null; row = row(position)) {
            int from = position;
            position = row.end < text.length && text.isLineEnd(row.end) ? row.end + 1 : row.end;
            if (!isSkipped(row.cells)) {
                return 2 * row.cells.size() > header.size() ? limited(json(row.cells)) : text.decode(from, row.end);
            }
        }
        return null;
    }

    /** An empty row, the header, or what Excel and PowerShell write above it. */
    private boolean isSkipped(List<String> cells) {
        String all = String.join("", cells);
        return !cells.isEmpty()
                && (all.isEmpty() || cells.equals(header) || all.equals("sep=") || all.startsWith("#TYPE "));
    }

    /** Null if it needs more input. */
    private @Nullable Row row(int from) {
        List<String> cells = new ArrayList<>();
        int limit = Math.min(text.length, from + ENTRY_UNITS_MAX);
        int lastLine = from;
        for (int at = text.markEnd(from); from < text.length; at++) {
            int start = at;
            while (at < limit && text.at(at) == ' ') {
                at++;
            }
            boolean isQuoted = text.at(at) == '"';
            if (isQuoted) {
                start = ++at;
                for (; at < limit && !(text.at(at) == '"' && endsCell(at + 1)); at++) {
                    boolean isEscape = text.at(at) == '"' && text.at(at + 1) == '"';
                    if (text.isLineEnd(at)
                            ? from < singleLinesEnd
                            : text.at(at) == '"' && !isEscape && lastLine > start) {
                        return malformed(from, lastLine);
                    }
                    lastLine = text.isLineEnd(at) ? at + 1 : lastLine;
                    at += isEscape ? 1 : 0;
                }
                at++;
            }
            while (at < limit && !endsCell(at)) {
                at++;
            }
            if (text.awaits(at)) {
                return null;
            }
            if (at > limit || !endsCell(at)) {
                return malformed(from, lastLine);
            }
            // Unquoted separators in a last column with the message are a part of it.
            at = !isQuoted && cells.size() == messageColumn && messageColumn == header.size() - 1
                    ? Math.max(at, text.lineEnd(start))
                    : at;
            if (text.awaits(at)) {
                return null;
            }
            cells.add((isQuoted
                            ? text.decode(start, at - 1).replace("\"\"", "\"").replace("\r\n", "\n")
                            : text.decode(start, at))
                    .strip());
            if (text.at(at) != separator) {
                return new Row(cells, at);
            }
        }
        return null;
    }

    private boolean endsCell(int index) {
        return text.at(index) == separator || text.isLineEnd(index);
    }

    private Row malformed(int from, int lastLine) {
        singleLinesEnd = Math.max(singleLinesEnd, lastLine);
        return new Row(List.of(), text.lineEnd(from));
    }

    private String json(List<String> cells) {
        if (Math.min(dateColumn, timeColumn) >= 0
                && Math.max(dateColumn, timeColumn) < cells.size()
                && cells.get(dateColumn).indexOf(':') < 0
                && cells.get(timeColumn).lastIndexOf(':', 2) > 0) {
            cells.set(timeColumn, cells.get(dateColumn) + " " + cells.get(timeColumn));
            cells.set(dateColumn, "");
        }
        StringBuilder json = new StringBuilder("{");
        for (int i = 0; i < cells.size(); i++) {
            if (!cells.get(i).isEmpty()) {
                quote(name(i), json.append(json.length() > 1 ? "," : ""));
                quote(cells.get(i), json.append(':'));
            }
        }
        return json.append('}').toString();
    }

    private String name(int column) {
        if (column < header.size() && !header.get(column).isEmpty()) {
            return header.get(column);
        }
        // The Windows Event Viewer does not name its last column.
        return column == header.size() && messageColumn < 0 ? "message" : "column_" + (column + 1);
    }
}
