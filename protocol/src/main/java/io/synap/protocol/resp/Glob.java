package io.synap.protocol.resp;

import io.synap.protocol.memory.RawMemory;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;

/**
 * A pattern as in Redis' KEYS: {@code ?} matches one byte, {@code *} any number, {@code [a-z]}, {@code [^a]}, and a
 * backslash escapes the next character. Immutable, thread-safe.
 *
 * <p>After a mismatch only the last star is tried again: whatever an earlier star could match in addition, the last one
 * can match too. So the time is at most pattern length times text length, however many stars there are. A long
 * pattern is shortened first, so that a short text never takes long.
 */
public final class Glob {
    /** The length of a negated class that lists every byte with an escape. */
    private static final int CLASS_BYTES_MAX = 3 + 2 * 256;

    private final byte[] pattern;
    private final boolean everything;

    public Glob(byte[] pattern) {
        this.pattern = pattern.length <= CLASS_BYTES_MAX ? pattern.clone() : shortened(pattern);
        this.everything = pattern.length == 1 && pattern[0] == '*';
    }

    /** The same pattern without repeated stars, and without repeated members in its long classes. */
    private static byte[] shortened(byte[] pattern) {
        ByteBuffer out = ByteBuffer.allocate(pattern.length);
        for (int at = 0; at < pattern.length; ) {
            if (pattern[at] == '[') {
                at = copyClass(pattern, at, out);
                continue;
            }
            byte first = pattern[at++];
            out.put(first);
            if (first == '\\' && at < pattern.length) {
                out.put(pattern[at++]);
            }
            while (first == '*' && at < pattern.length && pattern[at] == '*') {
                at++;
            }
        }
        return Arrays.copyOf(out.array(), out.position());
    }

    /** Reads a class as {@link #oneOf} does, and returns the position after it. */
    private static int copyClass(byte[] pattern, int bracket, ByteBuffer out) {
        int members = bracket + (bracket + 1 < pattern.length && pattern[bracket + 1] == '^' ? 2 : 1);
        BitSet listed = new BitSet(256);
        int at = members;
        for (; at < pattern.length && pattern[at] != ']'; at++) {
            byte first = pattern[at];
            if (first == '\\' && at + 1 < pattern.length) {
                first = pattern[++at];
            } else if (at + 2 < pattern.length && pattern[at + 1] == '-') {
                at += 2;
            }
            listed.set(
                    Math.min(first, pattern[at]) - Byte.MIN_VALUE, Math.max(first, pattern[at]) - Byte.MIN_VALUE + 1);
        }
        int end = Math.min(at + 1, pattern.length);
        if (end - bracket <= CLASS_BYTES_MAX) {
            out.put(pattern, bracket, end - bracket);
        } else {
            out.put(pattern, bracket, members - bracket);
            listed.stream().forEach(each -> out.put((byte) '\\').put((byte) (each + Byte.MIN_VALUE)));
            out.put((byte) ']');
        }
        return end;
    }

    /** Whether stars are its only special characters. */
    public boolean hasOnlyStars() {
        for (byte each : pattern) {
            if (each == '?' || each == '[' || each == '\\') {
                return false;
            }
        }
        return true;
    }

    /** The bytes before its first special character, with which every matching text starts. */
    public byte[] prefix() {
        int end = 0;
        while (end < pattern.length && "*?[\\".indexOf(pattern[end]) < 0) {
            end++;
        }
        return Arrays.copyOf(pattern, end);
    }

    /** Whether an ASCII text matches. */
    public boolean matches(String ascii) {
        try (Arena arena = Arena.ofConfined()) {
            byte[] bytes = ascii.getBytes(StandardCharsets.ISO_8859_1);
            long copy = arena.allocate(Math.max(1, bytes.length)).address();
            RawMemory.copy(bytes, 0, copy, bytes.length);
            return matches(copy, bytes.length);
        }
    }

    /** Whether a text in native memory matches. */
    public boolean matches(long text, int length) {
        if (everything) {
            return true;
        }
        int at = 0;
        int in = 0;
        int starAt = -1;
        int starIn = 0;
        while (in < length) {
            if (at < pattern.length && pattern[at] == '*') {
                if (at == pattern.length - 1) {
                    return true;
                }
                starAt = at++;
                starIn = in;
                continue;
            }
            int next = at < pattern.length ? one(at, RawMemory.getByte(text + in)) : -1;
            if (next >= 0) {
                at = next;
                in++;
            } else if (starAt >= 0) {
                at = starAt + 1;
                in = ++starIn;
            } else {
                return false;
            }
        }
        while (at < pattern.length && pattern[at] == '*') {
            at++;
        }
        return at == pattern.length;
    }

    /** Matches one byte; returns the next position in the pattern, or -1 if the byte does not match. */
    private int one(int at, byte letter) {
        return switch (pattern[at]) {
            case '?' -> at + 1;
            case '[' -> oneOf(at + 1, letter);
            case '\\' -> {
                int literal = at + 1 < pattern.length ? at + 1 : at;
                yield pattern[literal] == letter ? literal + 1 : -1;
            }
            default -> pattern[at] == letter ? at + 1 : -1;
        };
    }

    private int oneOf(int from, byte letter) {
        int at = from;
        boolean not = at < pattern.length && pattern[at] == '^';
        if (not) {
            at++;
        }
        boolean found = false;
        while (at < pattern.length && pattern[at] != ']') {
            if (pattern[at] == '\\' && at + 1 < pattern.length) {
                at++;
                found |= pattern[at] == letter;
            } else if (at + 2 < pattern.length && pattern[at + 1] == '-') {
                int low = Math.min(pattern[at], pattern[at + 2]);
                int high = Math.max(pattern[at], pattern[at + 2]);
                found |= letter >= low && letter <= high;
                at += 2;
            } else {
                found |= pattern[at] == letter;
            }
            at++;
        }
        return found != not ? Math.min(at + 1, pattern.length) : -1;
    }
}
