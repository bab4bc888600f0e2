package io.synap.protocol.oplog;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;

/**
 * Formats names for labels, logs and lists. Thread-safe, no state.
 *
 * <p>Text is shown unchanged. A byte that is not valid UTF-8 is shown as in Redis, {@code \xff}. A backslash that would
 * look like such a byte is shown as {@code \x5c}, so two different names never look the same.
 */
public final class BinaryNameEscaper {
    private static final int ESCAPE_CHARS = 4;
    private static final char REPLACEMENT = '\ufffd';

    private BinaryNameEscaper() {}

    public static String escape(Bytes name) {
        return escape(name.toArray());
    }

    public static String escape(byte[] name) {
        String text = new String(name, StandardCharsets.UTF_8);
        return text.indexOf(REPLACEMENT) < 0 && !text.contains("\\x") ? text : escapeSlowPath(name);
    }

    private static String escapeSlowPath(byte[] name) {
        StringBuilder escaped = new StringBuilder(name.length + 2 * ESCAPE_CHARS);
        ByteBuffer in = ByteBuffer.wrap(name);
        CharBuffer out = CharBuffer.allocate(name.length);
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        while (true) {
            CoderResult result = decoder.decode(in, out, true);
            appendText(escaped, out.flip());
            out.clear();
            if (!result.isMalformed()) {
                return escaped.toString();
            }
            for (int i = 0; i < result.length(); i++) {
                appendByte(escaped, in.get());
            }
            decoder.reset();
        }
    }

    private static void appendText(StringBuilder escaped, CharBuffer text) {
        for (int i = 0; i < text.length(); i++) {
            if (looksLikeEscape(text, i)) {
                appendByte(escaped, (byte) '\\');
            } else {
                escaped.append(text.charAt(i));
            }
        }
    }

    private static boolean looksLikeEscape(CharBuffer text, int at) {
        return at + ESCAPE_CHARS <= text.length()
                && text.charAt(at) == '\\'
                && text.charAt(at + 1) == 'x'
                && isHex(text.charAt(at + 2))
                && isHex(text.charAt(at + 3));
    }

    private static boolean isHex(char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    }

    private static void appendByte(StringBuilder escaped, byte value) {
        escaped.append("\\x")
                .append(Character.forDigit(value >> 4 & 15, 16))
                .append(Character.forDigit(value & 15, 16));
    }
}
