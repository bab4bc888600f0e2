package io.synap.logs.parse;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Splits a JSON log export into entries. It accepts an array, a sequence of objects, or an envelope: an object that
 * wraps the entry array, such as {@code {"Records":[…]}}. Input arrives in chunks and is indexed by code unit (one byte
 * in UTF-8, two in UTF-16). Confined to one thread.
 */
final class JsonExportSplitter extends ExportSplitter {
    /** The usual names of an envelope's entry array. Any other array qualifies if its first object has a timestamp. */
    private static final Set<String> ARRAY_NAMES = Set.of("records", "events", "logevents", "entries", "logs", "hits");

    private static final int NAME_CHARS_MAX = 16;
    private static final int ENVELOPE_DEPTH_MAX = 2;
    /**
     * An object larger than this counts as an envelope even if it has its own timestamp or message. A smaller one with
     * either is a single entry.
     */
    private static final int LARGE_BYTES = 60 << 10;

    private static final int IN_ENVELOPE = -1;

    private enum Ending {
        COMPLETE,
        MALFORMED,
        TOO_LONG,
        END_OF_CHUNK
    }

    /** The index at which the scan of a JSON value stopped, and the reason. */
    private record Extent(int end, Ending ending) {}

    /** The number of open brackets. Input is skipped while it differs from {@link #entryDepth}. */
    private int depth;
    /** The nesting depth of entries: 0 outside all arrays, or {@link #IN_ENVELOPE} while searching an envelope. */
    private int entryDepth;

    private boolean inString;
    /** The start of the last skipped string, in lower case. */
    private final StringBuilder lastString = new StringBuilder();

    /** Whether the file is a JSON export. False for JSON Lines, and for text that merely starts with JSON. */
    static boolean matches(EncodedText start) {
        int from = start.blanksEnd(0);
        int first = start.at(from);
        int second = start.at(start.blanksEnd(from + 1));
        if ((first != '[' && first != '{')
                || (second != '"' && second != '{' && (second != EncodedText.END || start.isLastChunk))) {
            return false;
        }
        Extent value = scanValue(start, from);
        int next = start.blanksEnd(value.end);
        int after = value.ending == Ending.COMPLETE ? start.at(next) : EncodedText.END;
        // Only a comma or another value of the same kind may follow the first value.
        if (after != EncodedText.END && after != first && after != ',') {
            return false;
        }
        if (first == '[') {
            // An array of objects needs a quoted first key or valid syntax. An array of strings must be valid and the
            // only value.
            return second == '{'
                    ? start.at(start.blanksEnd(start.blanksEnd(from + 1) + 1)) == '"'
                            || value.ending != Ending.MALFORMED
                    : after == EncodedText.END && value.ending != Ending.MALFORMED;
        }
        int lineEnd = start.lineEnd(from);
        boolean isIndented = lineEnd < value.end && start.isLineEnd(lineEnd) && value.ending != Ending.MALFORMED;
        // An object that spans lines, or shares its line with the next one, cannot be JSON Lines.
        if (isIndented || (after != EncodedText.END && next < lineEnd)) {
            return true;
        }
        // If more objects follow, require the first to be a mere wrapper of its array. Otherwise this is JSON Lines,
        // and unwrapping would drop the other fields.
        return isEnvelope(start, from, value.end) && (after != '{' || wrapsArray(start.decode(from, value.end)));
    }

    /** Whether an object starts and ends with an array. */
    private static boolean wrapsArray(String object) {
        String json = compact(object, Integer.MAX_VALUE);
        return json.indexOf(':') + 1 == json.indexOf('[') && json.endsWith("]}");
    }

    static JsonExportSplitter ofSaved(String saved) {
        String[] parts = saved.split(" ", -1);
        JsonExportSplitter splitter = new JsonExportSplitter();
        splitter.depth = Integer.parseInt(parts[1]);
        splitter.entryDepth = Integer.parseInt(parts[2]);
        splitter.inString = Boolean.parseBoolean(parts[3]);
        return splitter;
    }

    @Override
    public String save() {
        return "json " + depth + " " + entryDepth + " " + inString;
    }

    @Override
    public @Nullable String next() {
        isTruncated = false;
        String entry = null;
        for (int previousPosition = -1; entry == null && previousPosition < position && position < text.length; ) {
            previousPosition = position;
            if (inString || depth != entryDepth) {
                skipUnit();
            } else {
                entry = readToken();
            }
        }
        return entry;
    }

    /** Consumes one token and returns it if it is an entry. Does not advance if more input is needed. */
    private @Nullable String readToken() {
        int unit = text.at(position);
        if (unit <= ' ' || unit == ',' || unit == '}' || text.skipByteOrderMark(position) > position) {
            position = Math.max(position + 1, text.skipByteOrderMark(position));
        } else if (unit == ']') {
            depth = Math.max(0, depth - 1);
            entryDepth = depth == 0 ? 0 : IN_ENVELOPE;
            position++;
        } else if (unit == '[' && depth == 0) {
            int first = firstElement();
            if (text.at(first) != '{' && text.at(first) != '"' && text.at(first) != ']') {
                return text.needsMoreInput(first) ? null : readText(position);
            }
            entryDepth = ++depth;
            position++;
        } else {
            return unit == '{' || unit == '[' || (unit == '"' && depth > 0) ? readValue() : readText(position);
        }
        return null;
    }

    private int firstElement() {
        return Math.min(text.blanksEnd(position + 1), position + LogLineReader.LINE_BYTES_MAX);
    }

    private @Nullable String readValue() {
        int from = position;
        Extent value = scanValue(text, from);
        if (value.ending == Ending.END_OF_CHUNK && !text.isLastChunk) {
            return null;
        }
        if (depth == 0 && isEnvelope(text, from, value.end)) {
            entryDepth = IN_ENVELOPE;
            skipUnit();
            return null;
        }
        if (value.ending == Ending.MALFORMED) {
            return readText(value.end);
        }
        String json = text.decode(from, value.end);
        isTruncated = value.ending != Ending.COMPLETE;
        if (isTruncated) {
            // Consume the opening character, so that the next call skips the rest of the value.
            skipUnit();
        } else {
            position = value.end;
        }
        if (text.at(from) != '"') {
            return truncateToLimit(compact(json, Integer.MAX_VALUE));
        }
        String string = truncateToLimit(json);
        return CharScanner.unescape(string, 1, string.length() - 1).stripTrailing();
    }

    /** Reads past a syntax error, to the end of its line or to the next object. */
    private @Nullable String readText(int errorIndex) {
        int end = Math.max(errorIndex, position + 1);
        while (!text.isLineEnd(end)
                && end - position < LogLineReader.LINE_BYTES_MAX
                && !(text.at(end) == '{' && text.at(end + 1) == '"')) {
            end++;
        }
        if (text.needsMoreInput(end)) {
            return null;
        }
        String line = text.decode(position, end).stripTrailing();
        position = end;
        // After a syntax error the nesting depth is unknown. Reset to the top level, where all further input is
        // returned rather than skipped.
        depth = 0;
        entryDepth = 0;
        return line;
    }

    /** Consumes a unit of an envelope or of an entry that is too long, unless it needs more input. */
    private void skipUnit() {
        int unit = text.at(position);
        if (inString) {
            if (unit == '\\' && text.needsMoreInput(position + 1)) {
                return;
            }
            position += unit == '\\' && position + 1 < text.length ? 1 : 0;
            inString = unit != '"';
            if (inString && lastString.length() < NAME_CHARS_MAX) {
                lastString.append(Character.toLowerCase((char) unit));
            }
        } else if (unit == '"') {
            inString = true;
            lastString.setLength(0);
        } else if (unit == '[' && entryDepth == IN_ENVELOPE && depth <= ENVELOPE_DEPTH_MAX) {
            int first = firstElement();
            boolean hasObjects = text.at(first) == '{';
            boolean isNamed = ARRAY_NAMES.contains(lastString.toString());
            int end = hasObjects && !isNamed ? scanValue(text, first).end : first;
            if (text.needsMoreInput(end)) {
                return;
            }
            depth++;
            entryDepth = hasObjects && (isNamed || parseRange(text, first, end).timeNanos() != 0) ? depth : IN_ENVELOPE;
        } else if (unit == '{' || unit == '[') {
            depth++;
        } else if ((unit == '}' || unit == ']') && --depth == 0) {
            entryDepth = 0;
        }
        position++;
    }

    /** Whether an object wraps an array of entries and is not itself an entry. */
    static boolean isEnvelope(EncodedText text, int from, int end) {
        JsonExportSplitter probe = new JsonExportSplitter();
        probe.text = text;
        probe.position = from;
        probe.entryDepth = IN_ENVELOPE;
        boolean hasMessage = false;
        for (int previousPosition = -1;
                probe.entryDepth == IN_ENVELOPE && previousPosition < probe.position && probe.position < end; ) {
            previousPosition = probe.position;
            probe.skipUnit();
            hasMessage |= probe.depth == 1
                    && !probe.inString
                    && text.at(previousPosition) == ':'
                    && ("message".contentEquals(probe.lastString) || "msg".contentEquals(probe.lastString));
        }
        if (probe.entryDepth <= 0) {
            return false;
        }
        // Parse the object's own fields. If it is incomplete or too long, cut it at the array and close the brackets:
        // invalid JSON would be parsed as text and pick up an element's time and level.
        ParsedLogEntry envelopeEntry =
                scanValue(text, from).ending == Ending.COMPLETE && end - from < LogLineReader.LINE_BYTES_MAX
                        ? parseRange(text, from, end)
                        : parseLine(compact(
                                text.decode(from, probe.position) + (probe.depth > ENVELOPE_DEPTH_MAX ? "]}}" : "]}"),
                                LogEntryBuilder.VALUE_CHARS_MAX));
        boolean isLarge = (end - from) * text.unitBytes > LARGE_BYTES;
        return envelopeEntry.level() == LogEntryLevel.UNKNOWN
                && (isLarge || (envelopeEntry.timeNanos() == 0 && !hasMessage));
    }

    private static ParsedLogEntry parseRange(EncodedText text, int from, int end) {
        return parseLine(compact(text.decode(from, end), LogEntryBuilder.VALUE_CHARS_MAX));
    }

    /** Finds the end of a string, object or array. Checks just enough syntax to detect a truncated entry. */
    private static Extent scanValue(EncodedText text, int from) {
        StringBuilder openBrackets = new StringBuilder();
        boolean quoted = false;
        // Start as if after a colon, where any value is allowed.
        int last = ':';
        int limit = Math.min(text.length, from + ENTRY_UNITS_MAX);
        for (int index = from; index < limit; index++) {
            int unit = text.at(index);
            if (quoted ? unit == '\n' : unit > ' ' && !mayFollow(last, unit, openBrackets)) {
                return new Extent(index, Ending.MALFORMED);
            }
            if (unit == '"') {
                quoted = !quoted;
            } else if (quoted) {
                index += unit == '\\' ? 1 : 0;
            } else if (unit == '{' || unit == '[') {
                openBrackets.append((char) unit);
            } else if (unit == '}' || unit == ']') {
                openBrackets.setLength(openBrackets.length() - 1);
            }
            if (!quoted && openBrackets.length() == 0) {
                return new Extent(index + 1, Ending.COMPLETE);
            }
            last = unit > ' ' ? unit : last;
        }
        return new Extent(limit, limit == text.length ? Ending.END_OF_CHUNK : Ending.TOO_LONG);
    }

    private static boolean mayFollow(int last, int unit, StringBuilder openBrackets) {
        return switch (last) {
            case '"', '}', ']' -> unit == ',' || unit == ':' || unit == '}' || unit == ']';
            case '{', ',' -> unit == '"' || unit == '}' || openBrackets.charAt(openBrackets.length() - 1) == '[';
            default -> unit != '{' || last == ':' || last == '[';
        };
    }
}
