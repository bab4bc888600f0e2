package io.synap.logs.ingest.shipper;

import static io.synap.logs.ingest.shipper.IngestTextDecoder.malformed;

import io.synap.protocol.error.SynapException;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A JSON value in an array of bytes, which is read only as far as it is used. Its methods throw MALFORMED. Immutable.
 *
 * <p>Jackson cannot go on after invalid UTF-8 or deep nesting, which would lose all lines of a request for one of them, and
 * it needs four times the size of a long string. This class finds the end of a value by its quotes and brackets alone.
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
            throw expected("a value", from);
        }
        this.to = isString() ? stringEnd(from, limit) : isObject() || isArray() ? bracketsEnd(limit) : wordEnd(limit);
    }

    /** The first value in a range. */
    public static LazyJsonValue first(byte[] bytes, int from, int to) {
        return new LazyJsonValue(bytes, from, to, "");
    }

    /** The only value in a range, which must be an object. */
    public static LazyJsonValue object(byte[] bytes, int from, int to) {
        LazyJsonValue value = first(bytes, from, to);
        if (!value.isObject() || skipBlanks(bytes, value.to, to) < to) {
            throw malformed("one JSON object is expected");
        }
        return value;
    }

    /** The first position that is not white space or a byte order mark; {@code to} if there is none. */
    public static int skipBlanks(byte[] bytes, int from, int to) {
        boolean isMarked = to - from >= 3
                && bytes[from] == (byte) 0xef
                && bytes[from + 1] == (byte) 0xbb
                && bytes[from + 2] == (byte) 0xbf;
        int at = isMarked ? from + 3 : from;
        while (at < to && isBlank(bytes[at])) {
            at++;
        }
        return at;
    }

    /** The position of the next line feed; the length of the array if there is none. */
    public static int lineEnd(byte[] bytes, int from) {
        int at = from;
        while (at < bytes.length && bytes[at] != '\n') {
            at++;
        }
        return at;
    }

    private static boolean isBlank(byte each) {
        return each >= 0 && each <= ' ';
    }

    /** Its name in an object; else empty. */
    public String name() {
        return name;
    }

    /** The position after it. */
    public int end() {
        return to;
    }

    /** In bytes. */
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

    LazyJsonValue asObject() {
        if (!isObject()) {
            throw expected("an object", from);
        }
        return this;
    }

    public Iterable<LazyJsonValue> members() {
        return asObject()::children;
    }

    /** Checks that it is an object or an array, and the syntax of what is directly in it. */
    LazyJsonValue checked() {
        (isArray() ? elements() : members()).forEach(each -> {});
        return this;
    }

    public Iterable<LazyJsonValue> elements() {
        if (!isArray()) {
            throw expected("an array", from);
        }
        return this::children;
    }

    private Iterator<LazyJsonValue> children() {
        return new Iterator<>() {
            private @Nullable LazyJsonValue next = after(null);

            @Override
            public boolean hasNext() {
                return next != null;
            }

            @Override
            public LazyJsonValue next() {
                LazyJsonValue present = Objects.requireNonNull(next);
                next = after(present);
                return present;
            }
        };
    }

    /** The first member with this name, unless it is null. */
    @Nullable
    public LazyJsonValue member(String wanted) {
        for (LazyJsonValue each : members()) {
            if (each.name.equals(wanted) && !each.isNull()) {
                return each;
            }
        }
        return null;
    }

    /** The member or element after another one, or the first; null at the end. */
    @Nullable
    LazyJsonValue after(@Nullable LazyJsonValue before) {
        int end = to - 1;
        int at = skipBlanks(bytes, before == null ? from + 1 : before.to, end);
        if (at == end) {
            return null;
        }
        if (before != null && bytes[at++] != ',') {
            throw expected("a comma", at - 1);
        }
        if (isArray()) {
            return new LazyJsonValue(bytes, at, end, "");
        }
        LazyJsonValue key = new LazyJsonValue(bytes, at, end, "");
        int colon = skipBlanks(bytes, key.to, end);
        if (!key.isString() || bytes[colon] != ':') {
            throw expected("a name and a colon", key.from);
        }
        return new LazyJsonValue(bytes, colon + 1, end, key.text());
    }

    /** The content of a string, or any other value as JSON on one line; at most {@link IngestTextDecoder#BYTES_MAX} bytes of it. */
    public String text() {
        return isString() ? unescaped(IngestTextDecoder.decode(bytes, from + 1, to - 1)) : compact();
    }

    /** A number, or a string with one. */
    public double fraction() {
        String text = text();
        if (!NUMBER.matcher(text).matches()) {
            throw expected("a number", from);
        }
        return Double.parseDouble(text);
    }

    long integer() {
        String text = text();
        boolean isPlain = !text.isEmpty() && text.length() < 20 && isDigits(text, text.startsWith("-") ? 1 : 0);
        return isPlain
                ? Long.parseUnsignedLong(text.replace("-", "")) * (text.startsWith("-") ? -1 : 1)
                : (long) fraction();
    }

    private static boolean isDigits(String text, int start) {
        int at = start;
        while (at < text.length() && text.charAt(at) >= '0' && text.charAt(at) <= '9') {
            at++;
        }
        return at > start && at == text.length();
    }

    private String compact() {
        byte[] kept = new byte[Math.min(to - from, IngestTextDecoder.BYTES_MAX)];
        int length = 0;
        for (int at = from; at < to && length < kept.length; ) {
            if (bytes[at] == '"') {
                int end = stringEnd(at, to);
                int count = Math.min(end - at, kept.length - length);
                System.arraycopy(bytes, at, kept, length, count);
                length += count;
                at = end;
            } else if (!isBlank(bytes[at++])) {
                kept[length++] = bytes[at - 1];
            }
        }
        return IngestTextDecoder.decode(kept, 0, length);
    }

    /** An escape that JSON does not have stays as it is. */
    public static String unescaped(String text) {
        int escape = text.indexOf('\\');
        if (escape < 0) {
            return text;
        }
        StringBuilder plain = new StringBuilder(text.length());
        int at = 0;
        for (; escape >= 0 && escape + 1 < text.length(); escape = text.indexOf('\\', at)) {
            plain.append(text, at, escape);
            at = escape + 2;
            int known = "\"\\/bfnrt".indexOf(text.charAt(escape + 1));
            if (known >= 0) {
                plain.append("\"\\/\b\f\n\r\t".charAt(known));
            } else if (text.charAt(escape + 1) == 'u' && hasHexDigits(text, at)) {
                plain.append((char) HexFormat.fromHexDigits(text, at, at + 4));
                at += 4;
            } else {
                plain.append(text, escape, at);
            }
        }
        return plain.append(text, at, text.length()).toString();
    }

    private static boolean hasHexDigits(String text, int start) {
        int at = start;
        while (at < Math.min(start + 4, text.length()) && HexFormat.isHexDigit(text.charAt(at))) {
            at++;
        }
        return at == start + 4;
    }

    private int stringEnd(int quote, int limit) {
        for (int at = quote + 1; at < limit; at++) {
            if (bytes[at] == '"') {
                return at + 1;
            }
            if (bytes[at] == '\\') {
                at++;
            }
        }
        throw expected("the end of the string", quote);
    }

    private int bracketsEnd(int limit) {
        int depth = 0;
        for (int at = from; at < limit; at++) {
            switch (bytes[at]) {
                case '"' -> at = stringEnd(at, limit) - 1;
                case '{', '[' -> depth++;
                case '}', ']' -> {
                    if (--depth == 0) {
                        return at + 1;
                    }
                }
                default -> {}
            }
        }
        throw expected("the end of the value", from);
    }

    private int wordEnd(int limit) {
        int at = from;
        while (at < limit && !isBlank(bytes[at]) && bytes[at] != ',') {
            at++;
        }
        String word = IngestTextDecoder.decode(bytes, from, at);
        if (!isDigits(word, 0)
                && !word.equals("null")
                && !word.equals("true")
                && !word.equals("false")
                && !NUMBER.matcher(word).matches()) {
            throw expected("a value", from);
        }
        return at;
    }

    private static SynapException expected(String what, int at) {
        return malformed("JSON: expected " + what + " at byte " + at);
    }
}
