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
 * A glob pattern as in Redis' KEYS: {@code ?} matches one byte, {@code *} any number of bytes, {@code [a-z]} and
 * {@code [^a]} are character classes, and a backslash escapes the next character. A <em>symbol</em> is a pattern
 * element that matches one byte. Immutable, thread-safe.
 *
 * <p>After a mismatch, matching backtracks only to the most recent star, which can absorb anything that an earlier star
 * could. The suffix after the pattern's last star is compared once, with the end of the text. If backtracking exceeds
 * its budget, matching switches to the bit-parallel Shift-And algorithm (Baeza-Yates and Gonnet, "A new approach to
 * text searching", 1992), which makes one pass over the text per 64 symbols. A long pattern is simplified first, so
 * that matching a short text is always fast.
 */
public final class Glob {
    /** The length of a negated class that lists every byte with an escape. */
    private static final int CLASS_BYTES_MAX = 3 + 2 * 256;

    /** The backtracking budget, in pattern bytes per text byte. */
    private static final int BACKTRACKED_PER_BYTE_MAX = 4;

    /** An additional fixed backtracking budget, which costs about as much as setting up Shift-And. */
    private static final int BACKTRACK_BASE_BUDGET = 1024;

    private static final int SCAN_PASSES_MAX = 8;

    private final byte[] pattern;
    private final boolean matchesAll;

    /** The most Shift-And passes per match, beyond which the pattern is rejected as too complex. */
    private final int passesMax;

    /** The position of the last star; -1 if there is none. */
    private final int lastStar;

    /** The number of symbols after the last star. */
    private final int suffixLength;

    /** Creates a glob without a complexity limit. Use it only if the pattern or the texts are known to be short. */
    public Glob(byte[] pattern) {
        this(pattern, Integer.MAX_VALUE);
    }

    private Glob(byte[] pattern, int passesMax) {
        this.passesMax = passesMax;
        this.pattern = pattern.length <= CLASS_BYTES_MAX ? pattern.clone() : simplify(pattern);
        this.matchesAll = pattern.length == 1 && pattern[0] == '*';
        int star = -1;
        int symbols = 0;
        for (int index = 0; index < this.pattern.length; index = endOfSymbol(index)) {
            symbols++;
            if (this.pattern[index] == '*') {
                star = index;
                symbols = 0;
            }
        }
        this.lastStar = star;
        this.suffixLength = symbols;
    }

    /**
     * Creates a glob that matches a client's pattern against stored names. A match takes linear time, or throws
     * INVALID_ARGUMENT.
     */
    public static Glob withComplexityLimit(byte[] pattern) {
        return new Glob(pattern, SCAN_PASSES_MAX);
    }

    private int endOfSymbol(int index) {
        return Math.abs(matchSymbol(index, (byte) 0));
    }

    /** The same pattern without repeated stars, and without repeated members in its long classes. */
    private static byte[] simplify(byte[] pattern) {
        ByteBuffer out = ByteBuffer.allocate(pattern.length);
        for (int index = 0; index < pattern.length; ) {
            if (pattern[index] == '[') {
                index = copyClass(pattern, index, out);
                continue;
            }
            byte first = pattern[index++];
            out.put(first);
            if (first == '\\' && index < pattern.length) {
                out.put(pattern[index++]);
            }
            while (first == '*' && index < pattern.length && pattern[index] == '*') {
                index++;
            }
        }
        return Arrays.copyOf(out.array(), out.position());
    }

    private static boolean isNegated(byte[] pattern, int bracket) {
        return bracket + 1 < pattern.length && pattern[bracket + 1] == '^';
    }

    /**
     * Returns the position after a character class, negated if the class does not match the byte.
     *
     * @param members receives the bytes that the class lists, indexed from {@link Byte#MIN_VALUE}
     */
    private static int matchCharacterClass(byte[] pattern, int bracket, byte textByte, @Nullable BitSet members) {
        boolean negated = isNegated(pattern, bracket);
        boolean isListed = false;
        int index = bracket + (negated ? 2 : 1);
        for (; index < pattern.length && pattern[index] != ']'; index++) {
            byte first = pattern[index];
            if (first == '\\' && index + 1 < pattern.length) {
                first = pattern[++index];
            } else if (index + 2 < pattern.length && pattern[index + 1] == '-') {
                index += 2;
            }
            int low = Math.min(first, pattern[index]);
            int high = Math.max(first, pattern[index]);
            isListed |= textByte >= low && textByte <= high;
            if (members != null) {
                members.set(low - Byte.MIN_VALUE, high - Byte.MIN_VALUE + 1);
            }
        }
        int end = Math.min(index + 1, pattern.length);
        return isListed == negated ? -end : end;
    }

    private static int collectClassMembers(byte[] pattern, int bracket, BitSet members) {
        return Math.abs(matchCharacterClass(pattern, bracket, (byte) 0, members));
    }

    /** Copies a character class, deduplicating a long one, and returns the position after it. */
    private static int copyClass(byte[] pattern, int bracket, ByteBuffer out) {
        BitSet members = new BitSet(256);
        int end = collectClassMembers(pattern, bracket, members);
        if (end - bracket <= CLASS_BYTES_MAX) {
            out.put(pattern, bracket, end - bracket);
        } else {
            out.put(pattern, bracket, isNegated(pattern, bracket) ? 2 : 1);
            members.stream().forEach(value -> out.put((byte) '\\').put((byte) (value + Byte.MIN_VALUE)));
            out.put((byte) ']');
        }
        return end;
    }

    /** Returns whether the pattern has no special characters other than stars. */
    public boolean hasOnlyStarWildcards() {
        for (byte value : pattern) {
            if (value == '?' || value == '[' || value == '\\') {
                return false;
            }
        }
        return true;
    }

    /** Returns the literal prefix before the first special character. Every matching text starts with it. */
    public byte[] literalPrefix() {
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
    public boolean matches(long textAddress, int length) {
        if (matchesAll) {
            return true;
        }
        int patternIndex = 0;
        int textIndex = 0;
        int starIndex = -1;
        int starTextIndex = 0;
        long backtracked = 0;
        while (textIndex < length) {
            if (patternIndex == lastStar) {
                return length - textIndex >= suffixLength && matchesSuffix(textAddress + length - suffixLength);
            }
            if (patternIndex < pattern.length && pattern[patternIndex] == '*') {
                starIndex = patternIndex++;
                starTextIndex = textIndex;
                continue;
            }
            int next = patternIndex < pattern.length
                    ? matchSymbol(patternIndex, RawMemory.getByte(textAddress + textIndex))
                    : -1;
            if (next >= 0) {
                patternIndex = next;
                textIndex++;
            } else if (starIndex >= 0) {
                // After a mismatch, -next is the position after the symbol. Charge the pattern bytes tried since the
                // star.
                backtracked += -next - starIndex - 1;
                if (backtracked > (long) BACKTRACKED_PER_BYTE_MAX * length + BACKTRACK_BASE_BUDGET) {
                    return matchesBitParallel(starIndex + 1, textAddress + starTextIndex, length - starTextIndex);
                }
                patternIndex = starIndex + 1;
                textIndex = ++starTextIndex;
            } else {
                return false;
            }
        }
        while (patternIndex < pattern.length && pattern[patternIndex] == '*') {
            patternIndex++;
        }
        return patternIndex == pattern.length;
    }

    private boolean matchesSuffix(long suffix) {
        int index = lastStar + 1;
        for (int textIndex = 0; textIndex < suffixLength && index >= 0; textIndex++) {
            index = matchSymbol(index, RawMemory.getByte(suffix + textIndex));
        }
        return index >= 0;
    }

    /**
     * Matches the pattern from position {@code from}, which directly follows a star, with Shift-And. Each pass handles
     * up to 64 symbols, and may start wherever a match of the previous passes ended.
     */
    private boolean matchesBitParallel(int from, long textAddress, int length) {
        // Bit n says that the pattern so far can match the first n bytes.
        long[] matchEnds = new long[length / Long.SIZE + 1];
        Arrays.fill(matchEnds, -1);
        // For each byte value, one bit per symbol of the current pass that accepts it.
        long[] masks = new long[256];
        int firstWord = 0;
        for (int index = from, passes = 0; index < pattern.length; passes++) {
            if (passes == passesMax) {
                throw new SynapException(
                        ErrorCode.INVALID_ARGUMENT,
                        "the pattern is too complex for a stored name; shorten it to " + passesMax * Long.SIZE
                                + " characters");
            }
            Arrays.fill(masks, 0);
            long symbolsBeforeStar = 0;
            long lastSymbolBit = 0;
            for (long bit = 1; bit != 0 && index < pattern.length; bit <<= 1) {
                for (index = addSymbolToMasks(index, bit, masks);
                        index < pattern.length && pattern[index] == '*';
                        index++) {
                    symbolsBeforeStar |= bit;
                }
                lastSymbolBit = bit;
            }
            long state = 0;
            for (int word = firstWord; word < matchEnds.length; word++) {
                long starts = matchEnds[word];
                long matched = 0;
                int offset = word * Long.SIZE;
                int bytes = Math.min(Long.SIZE, length - offset);
                for (int i = 0; i < bytes; i++) {
                    matched |= (state & lastSymbolBit) == 0 ? 0 : 1L << i;
                    long mask = masks[RawMemory.getByte(textAddress + offset + i) - Byte.MIN_VALUE];
                    // Bit k of the state means that this pass's symbols 0 to k match up to here. Each bit advances if
                    // the next symbol accepts the byte. A bit followed by a star stays set, because the star absorbs
                    // the byte.
                    state = (((state << 1) | ((starts >>> i) & 1)) & mask) | (state & symbolsBeforeStar);
                }
                // In the last word, also record a match that ends at the end of the text.
                matchEnds[word] = bytes < Long.SIZE && (state & lastSymbolBit) != 0 ? matched | (1L << bytes) : matched;
            }
            // Later passes skip leading words in which no match ends. If none ends anywhere, the text does not match.
            while (matchEnds[firstWord] == 0) {
                if (++firstWord == matchEnds.length) {
                    return false;
                }
            }
        }
        return ((matchEnds[length / Long.SIZE] >>> (length % Long.SIZE)) & 1) != 0;
    }

    /** Sets a bit in the mask of each byte that a symbol matches, and returns the position after the symbol. */
    private int addSymbolToMasks(int index, long bit, long[] masks) {
        if (pattern[index] != '?' && pattern[index] != '[') {
            int end = endOfSymbol(index);
            masks[pattern[end - 1] - Byte.MIN_VALUE] |= bit;
            return end;
        }
        BitSet members = new BitSet(256);
        int end = pattern[index] == '?' ? index + 1 : collectClassMembers(pattern, index, members);
        // A question mark acts as a negated empty class.
        boolean negated = pattern[index] == '?' || isNegated(pattern, index);
        for (int value = 0; value < masks.length; value++) {
            masks[value] |= members.get(value) == negated ? 0 : bit;
        }
        return end;
    }

    /** Returns the position after a symbol, negated if the symbol does not match the byte. */
    private int matchSymbol(int index, byte textByte) {
        return switch (pattern[index]) {
            case '?' -> index + 1;
            case '[' -> matchCharacterClass(pattern, index, textByte, null);
            case '\\' -> {
                int end = Math.min(index + 2, pattern.length);
                yield pattern[end - 1] == textByte ? end : -end;
            }
            default -> pattern[index] == textByte ? index + 1 : -(index + 1);
        };
    }
}
