package io.synap.logs.ingest.shipper;

import static io.synap.logs.ingest.shipper.IngestTextDecoder.malformed;

import io.synap.protocol.error.SynapException;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A lazily parsed JSON value in a byte array. Methods throw MALFORMED. Immutable.
 *
 * <p>Jackson cannot recover from invalid UTF-8 or deep nesting, so one bad line would fail the whole request, and it
 * needs four times the size of a long string in heap. This class finds the end of a value from quotes and brackets
 * alone.
 */
public final class LazyJsonValue {
    private static final Pattern NUMBER = Pattern.compile("-?[0-9]{1,32}(\\.[0-9]{1,32})?([eE][-+]?[0-9]{1,3})?");

    private final byte[] bytes;
    private final int from;
    private final int to;
    private final String name;

    private LazyJsonValue(byte[] bytes, int start, int limit, String name) {
        this.bytes = bytes;
        this.from = skipBlanks(bytes, start, limit);
        this.name = name;
        if (from == limit) {
            throw syntaxError("a value", from);
        }
        this.to =
                isString() ? stringEnd(from, limit) : isObject() || isArray() ? containerEnd(limit) : literalEnd(limit);
    }

    /** The first value in a range. */
    public static LazyJsonValue parseFirstValue(byte[] bytes, int from, int to) {
        return new LazyJsonValue(bytes, from, to, "");
    }

    /** The only value in a range, which must be an object. */
    public static LazyJsonValue parseSingleObject(byte[] bytes, int from, int to) {
        LazyJsonValue value = parseFirstValue(bytes, from, to);
        if (!value.isObject() || skipBlanks(bytes, value.to, to) < to) {
            throw malformed("one JSON object is expected");
        }
        return value;
    }

    /** The first position that is not white space or a byte order mark; {@code to} if there is none. */
    public static int skipBlanks(byte[] bytes, int from, int to) {
        boolean hasByteOrderMark = to - from >= 3
                && bytes[from] == (byte) 0xef
                && bytes[from + 1] == (byte) 0xbb
                && bytes[from + 2] == (byte) 0xbf;
        int position = hasByteOrderMark ? from + 3 : from;
        while (position < to && isBlank(bytes[position])) {
            position++;
        }
        return position;
    }

    /** The position of the next line feed; the length of the array if there is none. */
    public static int lineEnd(byte[] bytes, int from) {
        int position = from;
        while (position < bytes.length && bytes[position] != '\n') {
            position++;
        }
        return position;
    }

    private static boolean isBlank(byte value) {
        return value >= 0 && value <= ' ';
    }

    /** The member name if this value is in an object; otherwise empty. */
    public String name() {
        return name;
    }

    /** The offset just past this value. */
    public int end() {
        return to;
    }

    /** The encoded length in bytes. */
    public int length() {
        return to - from;
    }

    public boolean isObject() {
        return bytes[from] == '{';
    }

    public boolean isArray() {
        return bytes[from] == '[';
    }

    boolean isString() {
        return bytes[from] == '"';
    }

    public boolean isNull() {
        return bytes[from] == 'n';
    }

    LazyJsonValue requireObject() {
        if (!isObject()) {
            throw syntaxError("an object", from);
        }
        return this;
    }

    public Iterable<LazyJsonValue> members() {
        return requireObject()::children;
    }

    /** Checks that this value is an object or array, and validates the syntax of its direct children. */
    LazyJsonValue validateShallow() {
        (isArray() ? elements() : members()).forEach(child -> {});
        return this;
    }

    public Iterable<LazyJsonValue> elements() {
        if (!isArray()) {
            throw syntaxError("an array", from);
        }
        return this::children;
    }

    private Iterator<LazyJsonValue> children() {
        return new Iterator<>() {
            private @Nullable LazyJsonValue next = nextChild(null);

            @Override
            public boolean hasNext() {
                return next != null;
            }

            @Override
            public LazyJsonValue next() {
                LazyJsonValue current = Objects.requireNonNull(next);
                next = nextChild(current);
                return current;
            }
        };
    }

    /** Returns the first non-null member with this name, or null. */
    @Nullable
    public LazyJsonValue findNonNullMember(String memberName) {
        for (LazyJsonValue member : members()) {
            if (member.name.equals(memberName) && !member.isNull()) {
                return member;
            }
        }
        return null;
    }

    /** Returns the child after {@code previous}, the first child if {@code previous} is null, or null at the end. */
    @Nullable
    LazyJsonValue nextChild(@Nullable LazyJsonValue previous) {
        int end = to - 1;
        int position = skipBlanks(bytes, previous == null ? from + 1 : previous.to, end);
        if (position == end) {
            return null;
        }
        if (previous != null && bytes[position++] != ',') {
            throw syntaxError("a comma", position - 1);
        }
        if (isArray()) {
            return new LazyJsonValue(bytes, position, end, "");
        }
        LazyJsonValue key = new LazyJsonValue(bytes, position, end, "");
        int colon = skipBlanks(bytes, key.to, end);
        if (!key.isString() || bytes[colon] != ':') {
            throw syntaxError("a name and a colon", key.from);
        }
        return new LazyJsonValue(bytes, colon + 1, end, key.text());
    }

    /** The content of a string, or any other value as JSON on one line. Throws if it exceeds {@link IngestTextDecoder#BYTES_MAX}. */
    public String text() {
        var _ = IngestTextDecoder.checkLength(isString() ? length() - 2 : length());
        return startOfText();
    }

    /** Like {@link #text}, but a longer value is truncated. */
    public String startOfText() {
        return isString()
                ? unescape(IngestTextDecoder.decode(
                        bytes, from + 1, Math.min(to - 1, from + 1 + IngestTextDecoder.BYTES_MAX)))
                : toCompactJson();
    }

    /** Parses a number or a numeric string. */
    public double doubleValue() {
        String text = text();
        if (!NUMBER.matcher(text).matches()) {
            throw syntaxError("a number", from);
        }
        return Double.parseDouble(text);
    }

    long longValue() {
        String text = text();
        // Parse plain integers exactly, because a double would round nanosecond timestamps. Up to 19 digits always fit
        // an unsigned long.
        boolean isPlain = !text.isEmpty() && text.length() < 20 && isDigits(text, text.startsWith("-") ? 1 : 0);
        return isPlain
                ? Long.parseUnsignedLong(text.replace("-", "")) * (text.startsWith("-") ? -1 : 1)
                : (long) doubleValue();
    }

    private static boolean isDigits(String text, int start) {
        int position = start;
        while (position < text.length() && text.charAt(position) >= '0' && text.charAt(position) <= '9') {
            position++;
        }
        return position > start && position == text.length();
    }

    private String toCompactJson() {
        byte[] output = new byte[Math.min(to - from, IngestTextDecoder.BYTES_MAX)];
        int length = 0;
        for (int position = from; position < to && length < output.length; ) {
            if (bytes[position] == '"') {
                int end = stringEnd(position, to);
                int count = Math.min(end - position, output.length - length);
                System.arraycopy(bytes, position, output, length, count);
                length += count;
                position = end;
            } else if (!isBlank(bytes[position++])) {
                output[length++] = bytes[position - 1];
            }
        }
        return IngestTextDecoder.decode(output, 0, length);
    }

    /** Decodes JSON escape sequences. Invalid sequences are left unchanged. */
    public static String unescape(String text) {
        int escape = text.indexOf('\\');
        if (escape < 0) {
            return text;
        }
        StringBuilder plain = new StringBuilder(text.length());
        int position = 0;
        for (; escape >= 0 && escape + 1 < text.length(); escape = text.indexOf('\\', position)) {
            plain.append(text, position, escape);
            position = escape + 2;
            int escapeIndex = "\"\\/bfnrt".indexOf(text.charAt(escape + 1));
            if (escapeIndex >= 0) {
                plain.append("\"\\/\b\f\n\r\t".charAt(escapeIndex));
            } else if (text.charAt(escape + 1) == 'u' && hasHexDigits(text, position)) {
                plain.append((char) HexFormat.fromHexDigits(text, position, position + 4));
                position += 4;
            } else {
                plain.append(text, escape, position);
            }
        }
        return plain.append(text, position, text.length()).toString();
    }

    private static boolean hasHexDigits(String text, int start) {
        int position = start;
        while (position < Math.min(start + 4, text.length()) && HexFormat.isHexDigit(text.charAt(position))) {
            position++;
        }
        return position == start + 4;
    }

    private int stringEnd(int quote, int limit) {
        for (int position = quote + 1; position < limit; position++) {
            if (bytes[position] == '"') {
                return position + 1;
            }
            if (bytes[position] == '\\') {
                position++;
            }
        }
        throw syntaxError("the end of the string", quote);
    }

    private int containerEnd(int limit) {
        int depth = 0;
        for (int position = from; position < limit; position++) {
            switch (bytes[position]) {
                case '"' -> position = stringEnd(position, limit) - 1;
                case '{', '[' -> depth++;
                case '}', ']' -> {
                    if (--depth == 0) {
                        return position + 1;
                    }
                }
                default -> {}
            }
        }
        throw syntaxError("the end of the value", from);
    }

    private int literalEnd(int limit) {
        int position = from;
        while (position < limit && !isBlank(bytes[position]) && bytes[position] != ',') {
            position++;
        }
        String literal = IngestTextDecoder.decode(bytes, from, position);
        if (!isDigits(literal, 0)
                && !literal.equals("null")
                && !literal.equals("true")
                && !literal.equals("false")
                && !NUMBER.matcher(literal).matches()) {
            throw syntaxError("a value", from);
        }
        return position;
    }

    private static SynapException syntaxError(String description, int position) {
        return malformed("JSON: expected " + description + " at byte " + position);
    }
}
