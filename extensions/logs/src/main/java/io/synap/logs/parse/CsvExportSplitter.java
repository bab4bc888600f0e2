package io.synap.logs.parse;

import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Splits a CSV log export with a header row (RFC 4180, with any usual separator) into entries. Each row becomes a JSON
 * object keyed by column name. Input arrives in chunks: the inherited {@code text} is the current chunk, and
 * {@code position} the read index in code units (one byte in UTF-8, two in UTF-16). Confined to one thread.
 */
final class CsvExportSplitter extends ExportSplitter {
    static final String SAVED_STATE_PREFIX = "csv";

    private static final char[] SEPARATORS = {',', ';', '\t', '|'};

    /** The most preamble lines allowed above the header row. */
    private static final int PREAMBLE_LINES_MAX = 5;

    private static final int SAMPLE_ROWS = 5;
    private static final int HEADER_UNITS_MAX = 16 << 10;
    /** These two sets have names as {@link #normalize} returns them. */
    private static final Set<String> MESSAGE_NAMES =
            Set.of("message", "logmessage", "msg", "content", "text", "line", "log", "raw");

    private static final Set<String> TIME_OR_LEVEL_NAMES =
            Set.of("time", "timestamp", "ts", "date", "datetime", "level", "loglevel", "severity");

    /** The fields that the parser and the analyses look up by their exact name. */
    private static final List<String> KNOWN_FIELDS = List.of(("timestamp datetime level level_name log_level severity"
                    + " logger logger_name thread thread_name trace_id span_id service service_name app container_name"
                    + " status status_code http_status http.status_code response_code method request_method http.method"
                    + " route http.route path url uri request_uri endpoint duration latency elapsed response_time took"
                    + " exception exception.type exception.message error error_type error_message stack stack_trace")
            .split(" ", -1));

    /** @param cells none if the row is malformed */
    private record Row(List<String> cells, int end) {}

    private final char separator;
    private final List<String> header;
    /** For each column, the known field that its name spells in another way; otherwise empty. */
    private final List<String> aliases = new ArrayList<>();

    private final int messageColumn;
    private final int dateColumn;
    private final int timeColumn;
    /**
     * Rows that start before this index must not have multi-line cells. It advances past an unclosed quote's text, so
     * that this text is not rescanned for every row.
     */
    private int multilineAllowedFrom;

    private CsvExportSplitter(char separator, List<String> header) {
        this.separator = separator;
        this.header = header;
        messageColumn = findLastColumn(MESSAGE_NAMES);
        dateColumn = findLastColumn(Set.of("date"));
        timeColumn = findLastColumn(Set.of("time"));
        for (String name : header) {
            aliases.add(aliasOf(name));
        }
    }

    private String aliasOf(String name) {
        String normalized = normalize(name);
        for (String field : KNOWN_FIELDS) {
            if (normalize(field).equals(normalized)) {
                boolean isPresent = header.contains(field) || aliases.contains(field);
                return isPresent || StructuredLogFields.isWellKnown(name) ? "" : field;
            }
        }
        return "";
    }

    /** Returns the letters and digits of a column name in lower case, so that "Trace ID" equals "trace_id". */
    private static String normalize(String name) {
        StringBuilder letters = new StringBuilder();
        for (char each : name.toLowerCase(Locale.ROOT).toCharArray()) {
            if (Character.isLetterOrDigit(each)) {
                letters.append(each);
            }
        }
        return letters.toString();
    }

    /** Returns a splitter if one of the first lines is a header row; otherwise null. */
    static @Nullable CsvExportSplitter detectCsvOrNull(EncodedText firstChunk) {
        List<String> preambleLines = new ArrayList<>();
        int from = firstChunk.blanksEnd(0);
        // A line that starts with a digit or a bracket is log data, so no header row can follow.
        while (preambleLines.size() <= PREAMBLE_LINES_MAX
                && from < firstChunk.length
                && "0123456789[{<".indexOf(firstChunk.at(from)) < 0) {
            int end = firstChunk.lineEnd(from);
            if (end - from > HEADER_UNITS_MAX) {
                return null;
            }
            String line = firstChunk.decode(from, end);
            for (char candidate : SEPARATORS) {
                CsvExportSplitter splitter =
                        line.indexOf(candidate) < 0 ? null : tryHeaderAt(firstChunk, from, candidate);
                if (splitter != null) {
                    return containsLogEntry(preambleLines) ? null : splitter;
                }
            }
            preambleLines.add(line);
            from = firstChunk.blanksEnd(end);
        }
        return null;
    }

    private static boolean containsLogEntry(List<String> lines) {
        for (String line : lines) {
            if (hasTimeOrLevel(parseLine(line))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns a splitter if the line at {@code from} is a plausible header for the sample rows below it; otherwise
     * null.
     */
    private static @Nullable CsvExportSplitter tryHeaderAt(EncodedText firstChunk, int from, char separator) {
        CsvExportSplitter probe = new CsvExportSplitter(separator, List.of());
        probe.open(firstChunk, 0);
        probe.multilineAllowedFrom = firstChunk.lineEnd(from) + 1;
        Row headerRow = probe.readRow(from);
        if (headerRow == null || !areColumnNames(headerRow.cells)) {
            return null;
        }
        CsvExportSplitter splitter = new CsvExportSplitter(separator, headerRow.cells);
        int knownColumnKinds =
                (splitter.messageColumn < 0 ? 0 : 1) + (splitter.findLastColumn(TIME_OR_LEVEL_NAMES) < 0 ? 0 : 1);
        int rows = 0;
        int rowsWithTime = 0;
        int completeRows = 0;
        for (Row row = probe.readRow(firstChunk.blanksEnd(headerRow.end));
                row != null && rows < SAMPLE_ROWS;
                row = probe.readRow(firstChunk.blanksEnd(row.end))) {
            if (knownColumnKinds == 0 && rows == 0 && areColumnNames(row.cells)) {
                // This row is the real header; the candidate above it only labels column groups.
                return null;
            }
            int extraCells = row.cells.size() - headerRow.cells.size();
            rowsWithTime += (extraCells == 0 || (extraCells > 0 && knownColumnKinds > 0)) && hasTime(row.cells) ? 1 : 0;
            completeRows += extraCells == 0 ? 1 : 0;
            rows++;
        }
        // Two columns are weak evidence: a plain log splits that way too if its first line has a comma and its
        // timestamps use a decimal comma.
        boolean hasMoreThanTwoColumns = headerRow.cells.size() > 2;
        // The chunk ends before the first complete data row, so only the header can be judged.
        boolean awaitsRows = rows == 0 && !firstChunk.isLastChunk;
        // The fewer well-known column names (message; time or level) the header has, the more the rows must prove. With
        // none, most rows need a timestamp. With one, a single timestamp or mostly complete rows suffice. With both,
        // any row does.
        boolean isTable = knownColumnKinds == 0
                ? hasMoreThanTwoColumns && (2 * rowsWithTime > rows || (awaitsRows && separator != ','))
                : awaitsRows
                        || rowsWithTime > 0
                        || (knownColumnKinds == 2 ? rows > 0 : hasMoreThanTwoColumns && 2 * completeRows > rows);
        return isTable ? splitter : null;
    }

    private static boolean areColumnNames(List<String> cells) {
        int names = 0;
        for (String cell : cells) {
            if (!cell.isEmpty()) {
                boolean startsAsName =
                        Character.isLetter(cell.charAt(0)) || "@_".indexOf(cell.charAt(0)) >= 0 || cell.equals("#");
                if (!startsAsName
                        || cell.length() > LogEntryBuilder.NAME_CHARS_MAX
                        || cell.contains("=")
                        || cell.contains(": ")
                        || cell.contains(";")
                        || cell.contains("\t")) {
                    return false;
                }
                names++;
            }
        }
        // Reject a row whose first cell parses as a log header. The " x" is a dummy message for the parser.
        return names > 1
                && !hasTime(cells)
                && (MESSAGE_NAMES.contains(normalize(cells.get(0))) || !hasTimeOrLevel(parseLine(cells.get(0) + " x")));
    }

    private static boolean hasTime(List<String> cells) {
        TimestampParser timestampParser = new TimestampParser();
        timestampParser.setZoneAndNow(ZoneOffset.UTC, System.currentTimeMillis());
        for (String cell : cells) {
            if (timestampParser.parse(cell) != 0) {
                return true;
            }
        }
        return false;
    }

    /** Returns the index of the last column that has one of these names, or -1. */
    private int findLastColumn(Set<String> names) {
        for (int i = header.size() - 1; i >= 0; i--) {
            if (names.contains(normalize(header.get(i)))) {
                return i;
            }
        }
        return -1;
    }

    /**
     * Restores a splitter from the result of {@link #save}: "csv", the separator, and the column names on separate
     * lines.
     */
    static CsvExportSplitter ofSaved(String saved) {
        return new CsvExportSplitter(
                saved.charAt(SAVED_STATE_PREFIX.length()),
                List.of(saved.substring(SAVED_STATE_PREFIX.length() + 1).split("\n", -1)));
    }

    @Override
    public String save() {
        return SAVED_STATE_PREFIX + separator + String.join("\n", header);
    }

    @Override
    public void open(EncodedText chunk, int offsetBytes) {
        // Rebase the index from the previous chunk to this one.
        multilineAllowedFrom = Math.max(0, multilineAllowedFrom - position) + offsetBytes;
        super.open(chunk, offsetBytes);
    }

    @Override
    @Nullable
    String readNext() {
        for (Row row = readRow(position); row != null; row = readRow(position)) {
            int from = position;
            position = row.end < text.length && text.isLineEnd(row.end) ? row.end + 1 : row.end;
            if (!isNonDataRow(row.cells)) {
                // A row with at most half of the columns is returned as plain text.
                return 2 * row.cells.size() > header.size()
                        ? shortenAndKeepRest(toJson(row.cells))
                        : text.decode(from, row.end);
            }
        }
        return null;
    }

    /** Whether the row is empty, the header, or an Excel or PowerShell preamble. */
    private boolean isNonDataRow(List<String> cells) {
        String joined = String.join("", cells);
        return !cells.isEmpty()
                && (joined.isEmpty() || cells.equals(header) || joined.equals("sep=") || joined.startsWith("#TYPE "));
    }

    /** Reads one row, or returns null if more input is needed. */
    private @Nullable Row readRow(int rowStart) {
        List<String> cells = new ArrayList<>();
        int limit = Math.min(text.length, rowStart + ENTRY_UNITS_MAX);
        int lastLineStart = rowStart;
        for (int index = text.skipByteOrderMark(rowStart); rowStart < text.length; index++) {
            int cellStart = index;
            while (index < limit && text.at(index) == ' ') {
                index++;
            }
            boolean isQuoted = text.at(index) == '"';
            if (isQuoted) {
                cellStart = ++index;
                for (; index < limit && !(text.at(index) == '"' && endsCell(index + 1)); index++) {
                    boolean isEscape = text.at(index) == '"' && text.at(index + 1) == '"';
                    // The quote is unclosed if the cell reaches a line break where none is allowed, or an unescaped
                    // quote on a later line.
                    if (text.isLineEnd(index)
                            ? rowStart < multilineAllowedFrom
                            : text.at(index) == '"' && !isEscape && lastLineStart > cellStart) {
                        return recoverFromMalformedRow(rowStart, lastLineStart);
                    }
                    lastLineStart = text.isLineEnd(index) ? index + 1 : lastLineStart;
                    index += isEscape ? 1 : 0;
                }
                index++;
            }
            while (index < limit && !endsCell(index)) {
                index++;
            }
            if (text.needsMoreInput(index)) {
                return null;
            }
            // The cell did not end before the entry size limit or the end of the file.
            if (index > limit || !endsCell(index)) {
                return recoverFromMalformedRow(rowStart, lastLineStart);
            }
            // If the message is the last column, unquoted separators belong to its text.
            index = !isQuoted && cells.size() == messageColumn && messageColumn == header.size() - 1
                    ? Math.max(index, text.lineEnd(cellStart))
                    : index;
            if (text.needsMoreInput(index)) {
                return null;
            }
            cells.add((isQuoted
                            ? text.decode(cellStart, index - 1)
                                    .replace("\"\"", "\"")
                                    .replace("\r\n", "\n")
                            : text.decode(cellStart, index))
                    .strip());
            if (text.at(index) != separator) {
                return new Row(cells, index);
            }
        }
        return null;
    }

    private boolean endsCell(int index) {
        return text.at(index) == separator || text.isLineEnd(index);
    }

    /**
     * Returns a row without cells that covers only the first line, and disallows multi-line cells in the text already
     * scanned.
     */
    private Row recoverFromMalformedRow(int from, int lastLineStart) {
        multilineAllowedFrom = Math.max(multilineAllowedFrom, lastLineStart);
        return new Row(List.of(), text.lineEnd(from));
    }

    private String toJson(List<String> cells) {
        // Join separate date and time-of-day cells into one timestamp.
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
                quote(columnName(i), json.append(json.length() > 1 ? "," : ""));
                quote(cells.get(i), json.append(':'));
                // The column keeps its own name too, because formats and searches refer to it.
                if (i < aliases.size() && !aliases.get(i).isEmpty()) {
                    quote(aliases.get(i), json.append(','));
                    quote(cells.get(i), json.append(':'));
                }
            }
        }
        return json.append('}').toString();
    }

    private String columnName(int column) {
        if (column < header.size() && !header.get(column).isEmpty()) {
            return header.get(column);
        }
        // The Windows Event Viewer does not name its last column.
        return column == header.size() && messageColumn < 0 ? "message" : "column_" + (column + 1);
    }
}
