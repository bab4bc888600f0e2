package io.synap.logs.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.extension.text.TextTruncation;
import io.synap.logs.parse.SwarByteSearch;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Map;

/**
 * Writes the JSON of lines and records. It copies a text as a whole unless it needs escapes, which is several times faster than
 * a generator that looks at each character. Confined to one thread.
 */
final class JsonLineWriter {
    /** The member name limit. Jackson rejects very long names on read, and caches thousands of names on the heap. */
    private static final int NAME_CHARS_MAX = 256;

    private static final int FLUSH_BYTES = 16 << 10;

    private byte[] bytes = new byte[1024];
    private int size;

    static String storedName(String name) {
        return TextTruncation.truncateWithHash(name, NAME_CHARS_MAX);
    }

    /** Writes ASCII as it is. */
    JsonLineWriter raw(String json) {
        byte[] encoded = json.getBytes(ISO_8859_1);
        put(encoded, 0, encoded.length);
        return this;
    }

    JsonLineWriter number(long value) {
        return raw(Long.toString(value));
    }

    /** Writes a string. Half of a surrogate pair becomes a question mark. */
    JsonLineWriter text(String text) {
        byte[] encoded = text.getBytes(UTF_8);
        put('"');
        int from = 0;
        for (int special; (special = nextSpecial(encoded, from)) < encoded.length; from = special + 1) {
            put(encoded, from, special);
            escape(encoded[special]);
        }
        put(encoded, from, encoded.length);
        put('"');
        return this;
    }

    /** @param prefix a comma and the name of the member */
    JsonLineWriter textIfAny(String prefix, String text) {
        return text.isEmpty() ? this : raw(prefix).text(text);
    }

    /** Writes the members of an object, with commas between them. */
    JsonLineWriter members(Map<String, String> texts) {
        int start = size;
        for (Map.Entry<String, String> member : texts.entrySet()) {
            if (size > start) {
                put(',');
            }
            text(storedName(member.getKey()));
            put(':');
            text(member.getValue());
        }
        return this;
    }

    void endLine(OutputStream out, boolean isLast) throws IOException {
        put('\n');
        if (isLast || size >= FLUSH_BYTES) {
            out.write(bytes, 0, size);
            size = 0;
        }
    }

    private static int nextSpecial(byte[] text, int from) {
        int i = from;
        for (; i + Long.BYTES <= text.length; i += Long.BYTES) {
            long word = SwarByteSearch.at(text, i);
            if (SwarByteSearch.hasBelow(word, ' ') || SwarByteSearch.has(word, '"') || SwarByteSearch.has(word, '\\')) {
                break;
            }
        }
        while (i < text.length && (text[i] & 0xff) >= ' ' && text[i] != '"' && text[i] != '\\') {
            i++;
        }
        return i;
    }

    private void escape(byte special) {
        put('\\');
        switch (special) {
            case '"', '\\' -> put(special);
            case '\n' -> put('n');
            case '\t' -> put('t');
            default -> raw(special < 0x10 ? "u000" : "u001").put(Character.forDigit(special & 0xf, 16));
        }
    }

    private void put(int value) {
        reserve(1);
        bytes[size++] = (byte) value;
    }

    private void put(byte[] source, int from, int to) {
        reserve(to - from);
        System.arraycopy(source, from, bytes, size, to - from);
        size += to - from;
    }

    private void reserve(int extraBytes) {
        if (size + extraBytes > bytes.length) {
            bytes = Arrays.copyOf(bytes, 2 * (size + extraBytes));
        }
    }
}
