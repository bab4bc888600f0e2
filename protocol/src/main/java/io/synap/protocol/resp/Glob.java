package io.synap.protocol.resp;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * A pattern as in Redis' KEYS: {@code ?} matches one byte, {@code *} any number, {@code [a-z]}, {@code [^a]}, and a
 * backslash escapes the next character. Immutable, thread-safe.
 *
 * <p>After a mismatch only the last star is tried again: whatever an earlier star could match in addition, the last one
 * can match too. What follows the pattern's last star is compared once, with the end of the text. If the parts between
 * stars need much backtracking, the bit-parallel Shift-And algorithm continues, with one pass over the text for 64
 * symbols. A symbol is what matches one byte. A long pattern is shortened first, so that a short text never takes long.
 */
public final class Glob {
    /** The length of a negated class that lists every byte with an escape. */
    private static final int CLASS_BYTES_MAX = 3 + 2 * 256;

    /** Backtracking may discard this many bytes of the pattern for each byte of the text. */
    private static final int BACKTRACKED_PER_BYTE_MAX = 4;

    /** And this many more, which take about as long as the start of Shift-And. */
    private static final int BACKTRACKED_FREE = 1024;

    private static final int SCAN_PASSES_MAX = 8;

    private final byte[] pattern;
    private final boolean everything;
    private final int passesMax;

    /** The position of the last star; -1 if there is none. */
    private final int lastStar;

    /** The number of symbols after the last star. */
    private final int suffixLength;

    /** For a pattern or for texts whose length has a small limit. */
    public Glob(byte[] pattern) {
        this(pattern, Integer.MAX_VALUE);
    }

    private Glob(byte[] pattern, int passesMax) {
        this.passesMax = passesMax;
        this.pattern = pattern.length <= CLASS_BYTES_MAX ? pattern.clone() : shortened(pattern);
        this.everything = pattern.length == 1 && pattern[0] == '*';
        int star = -1;
        int symbols = 0;
        for (int at = 0; at < this.pattern.length; at = endOfSymbol(at)) {
            symbols++;
            if (this.pattern[at] == '*') {
                star = at;
                symbols = 0;
            }
        }
        this.lastStar = star;
        this.suffixLength = symbols;
    }

    /** For a client's pattern on stored names. A match takes linear time, or throws INVALID_ARGUMENT. */
    public static Glob forScan(byte[] pattern) {
        return new Glob(pattern, SCAN_PASSES_MAX);
    }

    private int endOfSymbol(int at) {
        return Math.abs(one(at, (byte) 0));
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

    private static boolean isNegated(byte[] pattern, int bracket) {
        return bracket + 1 < pattern.length && pattern[bracket + 1] == '^';
    }

    /**
     * Returns the position after a class, negated if the class does not match the letter.
     *
     * @param listed gets its members, counted from {@link Byte#MIN_VALUE}
     */
    private static int readClass(byte[] pattern, int bracket, byte letter, @Nullable BitSet listed) {
        boolean negated = isNegated(pattern, bracket);
        boolean found = false;
        int at = bracket + (negated ? 2 : 1);
        for (; at < pattern.length && pattern[at] != ']'; at++) {
            byte first = pattern[at];
            if (first == '\\' && at + 1 < pattern.length) {
                first = pattern[++at];
            } else if (at + 2 < pattern.length && pattern[at + 1] == '-') {
                at += 2;
            }
            int low = Math.min(first, pattern[at]);
            int high = Math.max(first, pattern[at]);
            found |= letter >= low && letter <= high;
            if (listed != null) {
                listed.set(low - Byte.MIN_VALUE, high - Byte.MIN_VALUE + 1);
            }
        }
        int end = Math.min(at + 1, pattern.length);
        return found == negated ? -end : end;
    }

    private static int readClass(byte[] pattern, int bracket, BitSet listed) {
        return Math.abs(readClass(pattern, bracket, (byte) 0, listed));
    }

    /** Returns the position after the class. */
    private static int copyClass(byte[] pattern, int bracket, ByteBuffer out) {
        BitSet listed = new BitSet(256);
        int end = readClass(pattern, bracket, listed);
        if (end - bracket <= CLASS_BYTES_MAX) {
            out.put(pattern, bracket, end - bracket);
        } else {
            out.put(pattern, bracket, isNegated(pattern, bracket) ? 2 : 1);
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
        long backtracked = 0;
        while (in < length) {
            if (at == lastStar) {
                return length - in >= suffixLength && matchesSuffix(text + length - suffixLength);
            }
            if (at < pattern.length && pattern[at] == '*') {
                starAt = at++;
                starIn = in;
                continue;
            }
            int next = at < pattern.length ? one(at, RawMemory.getByte(text + in)) : -1;
            if (next >= 0) {
                at = next;
                in++;
            } else if (starAt >= 0) {
                backtracked += -next - starAt - 1;
                if (backtracked > (long) BACKTRACKED_PER_BYTE_MAX * length + BACKTRACKED_FREE) {
                    return matchesBitParallel(starAt + 1, text + starIn, length - starIn);
                }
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

    private boolean matchesSuffix(long suffix) {
        int at = lastStar + 1;
        for (int in = 0; in < suffixLength && at >= 0; in++) {
            at = one(at, RawMemory.getByte(suffix + in));
        }
        return at >= 0;
    }

    /** Whether the rest of the pattern matches. It starts with a symbol, and a star precedes it. */
    private boolean matchesBitParallel(int from, long text, int length) {
        // Bit n says that the pattern so far can match the first n bytes.
        long[] ends = new long[length / Long.SIZE + 1];
        Arrays.fill(ends, -1);
        long[] masks = new long[256];
        int firstWord = 0;
        for (int at = from, passes = 0; at < pattern.length; passes++) {
            if (passes == passesMax) {
                throw new SynapException(
                        ErrorCode.INVALID_ARGUMENT,
                        "the pattern is too complex for a stored name; shorten it to " + passesMax * Long.SIZE
                                + " characters");
            }
            Arrays.fill(masks, 0);
            long beforeStar = 0;
            long last = 0;
            for (long bit = 1; bit != 0 && at < pattern.length; bit <<= 1) {
                for (at = addSymbol(at, bit, masks); at < pattern.length && pattern[at] == '*'; at++) {
                    beforeStar |= bit;
                }
                last = bit;
            }
            long state = 0;
            for (int word = firstWord; word < ends.length; word++) {
                long starts = ends[word];
                long matched = 0;
                int offset = word * Long.SIZE;
                int bytes = Math.min(Long.SIZE, length - offset);
                for (int i = 0; i < bytes; i++) {
                    matched |= (state & last) == 0 ? 0 : 1L << i;
                    long mask = masks[RawMemory.getByte(text + offset + i) - Byte.MIN_VALUE];
                    state = (((state << 1) | ((starts >>> i) & 1)) & mask) | (state & beforeStar);
                }
                ends[word] = bytes < Long.SIZE && (state & last) != 0 ? matched | (1L << bytes) : matched;
            }
            while (ends[firstWord] == 0) {
                if (++firstWord == ends.length) {
                    return false;
                }
            }
        }
        return ((ends[length / Long.SIZE] >>> (length % Long.SIZE)) & 1) != 0;
    }

    /** Sets a bit in the mask of each byte that a symbol matches, and returns the position after the symbol. */
    private int addSymbol(int at, long bit, long[] masks) {
        if (pattern[at] != '?' && pattern[at] != '[') {
            int end = endOfSymbol(at);
            masks[pattern[end - 1] - Byte.MIN_VALUE] |= bit;
            return end;
        }
        BitSet listed = new BitSet(256);
        int end = pattern[at] == '?' ? at + 1 : readClass(pattern, at, listed);
        boolean negated = pattern[at] == '?' || isNegated(pattern, at);
        for (int each = 0; each < masks.length; each++) {
            masks[each] |= listed.get(each) == negated ? 0 : bit;
        }
        return end;
    }

    /** Returns the position after a symbol, negated if the symbol does not match the letter. */
    private int one(int at, byte letter) {
        return switch (pattern[at]) {
            case '?' -> at + 1;
            case '[' -> readClass(pattern, at, letter, null);
            case '\\' -> {
                int end = Math.min(at + 2, pattern.length);
                yield pattern[end - 1] == letter ? end : -end;
            }
            default -> pattern[at] == letter ? at + 1 : -(at + 1);
        };
    }
}
