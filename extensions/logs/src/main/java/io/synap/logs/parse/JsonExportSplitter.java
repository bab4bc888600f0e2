package io.synap.logs.parse;

import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Splits a JSON log export into entries. It accepts an array, a sequence of objects, or an envelope: an object that
 * wraps the entry array, such as {@code {"Records":[…]}}. The envelope's other fields become entries of their own.
 * Input arrives in chunks and is indexed by code unit (one byte in UTF-8, two in UTF-16). Confined to one thread.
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
    private static final int LARGE_OBJECT_BYTES = 60 << 10;

    /** The value of {@link #entryDepth} while inside an envelope but outside its entry array. */
    private static final int IN_ENVELOPE = -1;

    private enum StopReason {
        COMPLETE,
        MALFORMED,
        TOO_LONG,
        END_OF_CHUNK
    }

    /** The index at which the scan of a JSON value stopped, and the reason. */
    private record ScanResult(int end, StopReason ending) {}

    /** The number of open brackets. */
    private int depth;
    /** The nesting depth of entries: 0 outside all arrays, or {@link #IN_ENVELOPE} while searching an envelope. */
    private int entryDepth;

    private boolean inString;
    /**
     * The start of the last skipped string, in lower case. At a colon or an opening bracket, it is the member's key.
     */
    private final StringBuilder lastString = new StringBuilder();

    /** Whether the file is a JSON export. False for JSON Lines, and for text that merely starts with JSON. */
    static boolean isJsonExport(EncodedText firstChunk) {
        int from = firstChunk.blanksEnd(0);
        int firstChar = firstChunk.at(from);
        int secondChar = firstChunk.at(firstChunk.blanksEnd(from + 1));
        if ((firstChar != '[' && firstChar != '{')
                || (secondChar != '"'
                        && secondChar != '{'
                        && (secondChar != EncodedText.END || firstChunk.isLastChunk))) {
            return false;
        }
        ScanResult value = scanValue(firstChunk, from);
        int next = firstChunk.blanksEnd(value.end);
        int charAfterValue = value.ending == StopReason.COMPLETE ? firstChunk.at(next) : EncodedText.END;
        // Only a comma or another value of the same kind may follow the first value.
        if (charAfterValue != EncodedText.END && charAfterValue != firstChar && charAfterValue != ',') {
            return false;
        }
        if (firstChar == '[') {
            // An array of objects needs a quoted first key or valid syntax. An array of strings must be valid and the
            // only value.
            return secondChar == '{'
                    ? firstChunk.at(firstChunk.blanksEnd(firstChunk.blanksEnd(from + 1) + 1)) == '"'
                            || value.ending != StopReason.MALFORMED
                    : charAfterValue == EncodedText.END && value.ending != StopReason.MALFORMED;
        }
        int lineEnd = firstChunk.lineEnd(from);
        boolean spansLines =
                lineEnd < value.end && firstChunk.isLineEnd(lineEnd) && value.ending != StopReason.MALFORMED;
        // An object that spans lines, or shares its line with the next one, cannot be JSON Lines.
        if (spansLines || (charAfterValue != EncodedText.END && next < lineEnd)) {
            return true;
        }
        // If more objects follow, require the first to be a mere wrapper of its array. Otherwise this is JSON Lines.
        return isEnvelope(firstChunk, from, value.end)
                && (charAfterValue != '{' || wrapsArray(firstChunk.decode(from, value.end)));
    }

    /** Whether an object starts and ends with an array. */
    private static boolean wrapsArray(String object) {
        String json = compact(object, Integer.MAX_VALUE);
        return json.indexOf(':') + 1 == json.indexOf('[') && json.endsWith("]}");
    }

    /** Restores a splitter from the state that {@link #save} returned. */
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
    @Nullable
    String readNext() {
        String entry = null;
        for (int previousPosition = -1; entry == null && previousPosition < position && position < text.length; ) {
            previousPosition = position;
            if (isInsideEntry()) {
                entry = readRestOfEntry(position);
                isRest = entry != null;
            } else if (entryDepth == IN_ENVELOPE) {
                entry = readEnvelopeFields();
                isEnvelopeFields = entry != null;
            } else {
                entry = readToken();
            }
        }
        return entry;
    }

    /** Whether the position is in an entry that has exceeded the lookahead. */
    private boolean isInsideEntry() {
        return entryDepth != IN_ENVELOPE && (inString || depth != entryDepth);
    }

    /** Consumes about one line length of such an entry. Returns the text since {@code from}, or null if there is none. */
    private @Nullable String readRestOfEntry(int from) {
        for (int previousPosition = -1; previousPosition < position && position < text.length && isInsideEntry(); ) {
            previousPosition = position;
            int characterUnits = text.characterUnitsAt(position);
            boolean isFull = position - from >= LogLineReader.LINE_BYTES_MAX;
            if (characterUnits > 0 && (isFull || text.needsMoreInput(position + characterUnits - 1))) {
                break;
            }
            skipUnitTrackingNesting();
        }
        return position == from ? null : text.decode(from, position);
    }

    /**
     * Consumes an envelope's text up to its next entry array or its end, and returns the fields in it as an entry.
     * Returns null if there are none, and does not advance if more input is needed. Longer text is returned in parts.
     */
    private @Nullable String readEnvelopeFields() {
        int from = position;
        int startDepth = depth;
        boolean startsInString = inString;
        while (entryDepth == IN_ENVELOPE
                && !(position >= text.length && text.isLastChunk)
                && (position - from < LogLineReader.LINE_BYTES_MAX / 2 || text.characterUnitsAt(position) == 0)) {
            int previousPosition = position;
            if (position < text.length) {
                skipUnitTrackingNesting();
            }
            if (position == previousPosition) {
                position = from;
                depth = startDepth;
                inString = startsInString;
                return null;
            }
        }
        String part = text.decode(from, position);
        if (startsInString || entryDepth == IN_ENVELOPE || startDepth > ENVELOPE_DEPTH_MAX) {
            return part.isBlank() ? null : part.strip().replace('\n', ' ').replace('\r', ' ');
        }
        String json = compact(part, Integer.MAX_VALUE);
        return hasValue(json) ? toObject(json, startDepth) : null;
    }

    /** Whether a part of compact JSON has anything but keys and brackets. */
    private static boolean hasValue(String json) {
        for (int index = 0; index < json.length(); index++) {
            if (json.charAt(index) == '"') {
                index = CharScanner.quoteEnd(json, index + 1) + 1;
                if (!json.startsWith(":", index)) {
                    return true;
                }
            } else if ("{}[],".indexOf(json.charAt(index)) < 0) {
                return true;
            }
        }
        return false;
    }

    /** Completes the part of an envelope that ends at the position to a JSON object, without the entry array. */
    private String toObject(String json, int startDepth) {
        boolean closesInnerObject = startDepth > 1 && json.startsWith("}");
        int from = closesInnerObject ? 1 : 0;
        from += json.startsWith(",", from) ? 1 : 0;
        // The name of an inner object lies before the previous entry array.
        String start = startDepth > 1 && !closesInnerObject ? "{\"wrapper\":{" : "{";
        if (depth == 0) {
            return start + json.substring(from);
        }
        int arrayName = Math.max(from, json.lastIndexOf('"', json.length() - "\":[".length() - 1));
        int to = arrayName > from && json.charAt(arrayName - 1) == ',' ? arrayName - 1 : arrayName;
        return start
                + (json.endsWith("\":[") ? json.substring(from, to) : json.substring(from))
                + "}".repeat(depth - 1);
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
            int first = firstElementIndex();
            if (text.at(first) != '{' && text.at(first) != '"' && text.at(first) != ']') {
                return text.needsMoreInput(first) ? null : recoverAsPlainText(position);
            }
            entryDepth = ++depth;
            position++;
        } else {
            return unit == '{' || unit == '[' || (unit == '"' && depth > 0)
                    ? readEntryOrEnterEnvelope()
                    : recoverAsPlainText(position);
        }
        return null;
    }

    private int firstElementIndex() {
        return Math.min(text.blanksEnd(position + 1), position + LogLineReader.LINE_BYTES_MAX);
    }

    /**
     * Returns the JSON value at the position as an entry. Returns null if more input is needed, or after stepping into
     * an envelope.
     */
    private @Nullable String readEntryOrEnterEnvelope() {
        int from = position;
        ScanResult value = scanValue(text, from);
        if (value.ending == StopReason.END_OF_CHUNK && !text.isLastChunk) {
            return null;
        }
        if (depth == 0 && isEnvelope(text, from, value.end)) {
            entryDepth = IN_ENVELOPE;
            skipUnitTrackingNesting();
            return null;
        }
        if (value.ending == StopReason.MALFORMED) {
            return recoverAsPlainText(value.end);
        }
        String json = text.decode(from, value.end);
        boolean isString = text.at(from) == '"';
        if (value.ending == StopReason.TOO_LONG) {
            // Consume the opening character, so that the next calls return the rest of the value.
            skipUnitTrackingNesting();
            pendingRest = Objects.requireNonNull(readRestOfEntry(from));
            json = shorten(compact(json, Integer.MAX_VALUE));
        } else {
            isTruncated = value.ending != StopReason.COMPLETE;
            position = value.end;
            json = compact(json, Integer.MAX_VALUE);
            json = isString ? json : shortenAndKeepRest(json);
        }
        return isString ? CharScanner.unescape(json, 1, json.length() - 1).stripTrailing() : json;
    }

    /** Reads past a syntax error, to the end of its line or to the next object. */
    private @Nullable String recoverAsPlainText(int errorIndex) {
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

    /**
     * Consumes one code unit of an envelope or an oversized entry, tracking strings and nesting. Sets {@link #entryDepth}
     * on reaching the entry array. Does not advance if more input is needed.
     */
    private void skipUnitTrackingNesting() {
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
            int first = firstElementIndex();
            boolean hasObjects = text.at(first) == '{';
            boolean hasKnownArrayName = ARRAY_NAMES.contains(lastString.toString());
            int end = hasObjects && !hasKnownArrayName ? scanValue(text, first).end : first;
            if (text.needsMoreInput(end)) {
                return;
            }
            depth++;
            entryDepth = hasObjects
                            && (hasKnownArrayName
                                    || parseRange(text, first, end).timeNanos() != 0)
                    ? depth
                    : IN_ENVELOPE;
        } else if (unit == '{' || unit == '[') {
            depth++;
        } else if ((unit == '}' || unit == ']') && --depth == 0) {
            entryDepth = 0;
        }
        position++;
    }

    /** Whether an object wraps an array of entries and is not itself an entry. */
    static boolean isEnvelope(EncodedText text, int from, int end) {
        // Scan with a throwaway splitter up to the entry array, noting any top-level message key before it.
        JsonExportSplitter probe = new JsonExportSplitter();
        probe.text = text;
        probe.position = from;
        probe.entryDepth = IN_ENVELOPE;
        boolean hasMessage = false;
        for (int previousPosition = -1;
                probe.entryDepth == IN_ENVELOPE && previousPosition < probe.position && probe.position < end; ) {
            previousPosition = probe.position;
            probe.skipUnitTrackingNesting();
            hasMessage |= probe.depth == 1
                    && !probe.inString
                    && text.at(previousPosition) == ':'
                    && ("message".contentEquals(probe.lastString) || "msg".contentEquals(probe.lastString));
        }
        // The probe found no entry array.
        if (probe.entryDepth <= 0) {
            return false;
        }
        // Parse the object's own fields. If it is incomplete or too long, cut it at the array and close the brackets:
        // invalid JSON would be parsed as text and pick up an element's time and level.
        ParsedLogEntry envelopeEntry =
                scanValue(text, from).ending == StopReason.COMPLETE && end - from < LogLineReader.LINE_BYTES_MAX
                        ? parseRange(text, from, end)
                        : parseLine(compact(
                                text.decode(from, probe.position) + (probe.depth > ENVELOPE_DEPTH_MAX ? "]}}" : "]}"),
                                LogEntryBuilder.VALUE_CHARS_MAX));
        boolean isLarge = end - from > LARGE_OBJECT_BYTES;
        return envelopeEntry.level() == LogEntryLevel.UNKNOWN
                && (isLarge || (envelopeEntry.timeNanos() == 0 && !hasMessage));
    }

    private static ParsedLogEntry parseRange(EncodedText text, int from, int end) {
        return parseLine(compact(text.decode(from, end), LogEntryBuilder.VALUE_CHARS_MAX));
    }

    /** Finds the end of a string, object or array. Checks just enough syntax to detect a truncated entry. */
    private static ScanResult scanValue(EncodedText text, int from) {
        StringBuilder openBrackets = new StringBuilder();
        boolean quoted = false;
        // Start as if after a colon, where any value is allowed.
        int previousUnit = ':';
        int limit = Math.min(text.length, from + ENTRY_UNITS_MAX);
        for (int index = from; index < limit; index++) {
            int unit = text.at(index);
            if (quoted ? unit == '\n' : unit > ' ' && !mayFollow(previousUnit, unit, openBrackets)) {
                return new ScanResult(index, StopReason.MALFORMED);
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
                return new ScanResult(index + 1, StopReason.COMPLETE);
            }
            previousUnit = unit > ' ' ? unit : previousUnit;
        }
        return new ScanResult(limit, limit == text.length ? StopReason.END_OF_CHUNK : StopReason.TOO_LONG);
    }

    /** Whether JSON syntax allows this code unit after the previous non-blank one, outside a string. */
    private static boolean mayFollow(int previousUnit, int unit, StringBuilder openBrackets) {
        return switch (previousUnit) {
            case '"', '}', ']' -> unit == ',' || unit == ':' || unit == '}' || unit == ']';
            case '{', ',' -> unit == '"' || unit == '}' || openBrackets.charAt(openBrackets.length() - 1) == '[';
            default -> unit != '{' || previousUnit == ':' || previousUnit == '[';
        };
    }
}
