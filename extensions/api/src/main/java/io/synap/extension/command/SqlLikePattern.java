package io.synap.extension.command;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A SQL LIKE pattern: {@code %} matches any string, {@code _} matches one character, and a backslash escapes the next
 * character. Matches in one pass with the bit-parallel Shift-And algorithm: state bit n means that n symbols have
 * matched. Immutable.
 */
final class SqlLikePattern implements Predicate<String> {
    private final long[] percentMask;
    private final long[] underscoreMask;
    private final long[][] asciiMasks = new long[128][];
    private final Map<Integer, long[]> literalMasks = new HashMap<>();
    private final int symbolCount;

    SqlLikePattern(String pattern) {
        int[] codePoints = pattern.codePoints().toArray();
        percentMask = new long[codePoints.length / Long.SIZE + 1];
        underscoreMask = new long[percentMask.length];
        int count = 0;
        boolean escaped = false;
        for (int codePoint : codePoints) {
            if (escaped || (codePoint != '%' && codePoint != '_' && codePoint != '\\')) {
                set(literalMasks.computeIfAbsent(codePoint, key -> new long[percentMask.length]), ++count);
            } else if (codePoint == '%') {
                set(percentMask, count);
            } else if (codePoint == '_') {
                set(underscoreMask, ++count);
            }
            escaped = !escaped && codePoint == '\\';
        }
        if (escaped) {
            throw ExtensionRequest.invalid("a pattern of like must not end with a backslash");
        }
        symbolCount = count;
        for (int codePoint = 0; codePoint < asciiMasks.length; codePoint++) {
            asciiMasks[codePoint] = literalMasks.getOrDefault(codePoint, underscoreMask);
        }
    }

    private static void set(long[] bits, int bit) {
        bits[bit / Long.SIZE] |= 1L << bit;
    }

    @Override
    public boolean test(String text) {
        long[] state = new long[percentMask.length];
        state[0] = 1;
        for (int index = 0; index < text.length(); ) {
            int codePoint = text.codePointAt(index);
            index += Character.charCount(codePoint);
            long[] mask = codePoint < asciiMasks.length
                    ? asciiMasks[codePoint]
                    : literalMasks.getOrDefault(codePoint, underscoreMask);
            long carry = 0;
            for (int word = 0; word < state.length; word++) {
                long before = state[word];
                // A state advances if the next symbol is this character or an underscore. It also stays active if a
                // percent sign follows it.
                state[word] =
                        ((before << 1 | carry) & (mask[word] | underscoreMask[word])) | (before & percentMask[word]);
                carry = before >>> (Long.SIZE - 1);
            }
        }
        return (state[symbolCount / Long.SIZE] & 1L << symbolCount) != 0;
    }
}
