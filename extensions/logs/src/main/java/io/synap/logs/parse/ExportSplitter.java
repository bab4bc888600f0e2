package io.synap.logs.parse;

import io.synap.extension.text.TextTruncation;
import java.time.ZoneOffset;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits a JSON or CSV export into entries, each as a line of JSON. Malformed input is returned as text. It can resume at any
 * {@link #offset} from its {@link #save saved} state. Confined to one thread.
 */
public abstract sealed class ExportSplitter permits CsvExportSplitter, JsonExportSplitter {
    /** The lookahead limit for the end of an entry. It guarantees progress with 1 MiB chunks. */
    static final int ENTRY_UNITS_MAX = 256 << 10;

    /** The successively tighter limits on JSON string length that are tried until a line fits. */
    private static final int[] STRING_CHARS_MAX = {32 << 10, 4 << 10, 128};

    EncodedText text = new EncodedText(new byte[0], 0, /* isLastChunk= */ false);
    int position;
    boolean isTruncated;
    boolean isRest;
    boolean isEnvelopeFields;

    /** The text that follows a shortened entry; empty if none is pending. */
    String pendingRest = "";

    ExportSplitter() {}

    /** The splitter for a file with this start; null if the file has ordinary lines. */
    public static @Nullable ExportSplitter detect(EncodedText start) {
        return JsonExportSplitter.isJsonExport(start)
                ? new JsonExportSplitter()
                : CsvExportSplitter.detectCsvOrNull(start);
    }

    public static ExportSplitter restore(String saved) {
        return saved.startsWith(CsvExportSplitter.SAVED_STATE_PREFIX)
                ? CsvExportSplitter.ofSaved(saved)
                : JsonExportSplitter.ofSaved(saved);
    }

    /** Continues with the next chunk, at this byte offset. */
    public void open(EncodedText chunk, int offsetBytes) {
        text = chunk;
        position = offsetBytes;
    }

    /**
     * Returns the next entry, or null if the chunk has no further complete entry. A long entry is first returned with
     * shortened strings, so that the parser sees all its fields. Its whole text follows as {@linkplain #isRest rests}.
     */
    public final @Nullable String next() {
        isTruncated = false;
        isEnvelopeFields = false;
        isRest = hasPendingRest();
        if (!isRest) {
            return readNext();
        }
        String rest = pendingRest;
        pendingRest = "";
        return rest;
    }

    abstract @Nullable String readNext();

    /** Whether the last result of {@link #next} continues the entry before it. */
    public final boolean isRest() {
        return isRest;
    }

    /** Whether the last result of {@link #next} has the fields of the object that wraps the entries. */
    public final boolean isEnvelopeFields() {
        return isEnvelopeFields;
    }

    /** Whether {@link #next} has a result that lies before {@link #offset}, and that a saved state would lose. */
    public final boolean hasPendingRest() {
        return !pendingRest.isEmpty();
    }

    public abstract String save();

    /** The offset of the chunk's first unconsumed byte. */
    public final int offset() {
        return position;
    }

    /** Whether the last entry breaks off at the end of the file. */
    public final boolean isTruncated() {
        return isTruncated;
    }

    static ParsedLogEntry parseLine(String line) {
        return new LogStreamParser("")
                .parse(List.of(RawLogLine.of(line)), ZoneOffset.UTC, System.currentTimeMillis())
                .get(0);
    }

    static boolean hasTimeOrLevel(ParsedLogEntry entry) {
        return entry.timeNanos() != 0 || entry.level() != LogEntryLevel.UNKNOWN;
    }

    /** Returns a line of JSON. If it is long, returns its shortened form, and keeps the whole text as the rest. */
    final String shortenAndKeepRest(String json) {
        pendingRest = json.length() > LogLineReader.LINE_BYTES_MAX ? json : "";
        return shorten(json);
    }

    /** Fits a line of JSON into the limit. Long strings are cut first, so that the fields after them stay. */
    static String shorten(String json) {
        String line = json;
        for (int charsMax : STRING_CHARS_MAX) {
            if (line.length() > LogLineReader.LINE_BYTES_MAX) {
                line = compact(line, charsMax);
            }
        }
        return TextTruncation.truncate(line, LogLineReader.LINE_BYTES_MAX);
    }

    /** Removes the white space between tokens. */
    static String compact(String json, int stringCharsMax) {
        StringBuilder line = new StringBuilder(json.length());
        for (int index = 0; index < json.length(); index++) {
            if (json.charAt(index) == '"') {
                int end = Math.min(json.length(), CharScanner.quoteEnd(json, index + 1));
                if (end - index > stringCharsMax) {
                    quote(TextTruncation.truncate(CharScanner.unescape(json, index + 1, end), stringCharsMax), line);
                } else {
                    line.append(json, index, end).append('"');
                }
                index = end;
            } else if (json.charAt(index) > ' ') {
                line.append(json.charAt(index));
            }
        }
        return line.toString();
    }

    static void quote(String value, StringBuilder json) {
        json.append('"');
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            switch (c) {
                case '"', '\\' -> json.append('\\').append(c);
                case '\n' -> json.append("\\n");
                case '\t' -> json.append("\\t");
                default -> {
                    if (c < ' ') {
                        json.append(c < 16 ? "\\u000" : "\\u00").append(Integer.toHexString(c));
                    } else {
                        json.append(c);
                    }
                }
            }
        }
        json.append('"');
    }
}
