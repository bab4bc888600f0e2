package io.synap.logs.mining.pattern;

import org.jspecify.annotations.Nullable;

/** Matches tokens with a pattern in which each variable stands for any number of tokens. Stateless. */
final class WildcardSpans {
    private WildcardSpans() {}

    /**
     * The index of the first token for each position of the pattern, and then {@code count}; null if they do not match. A variable
     * takes as few tokens as it can, but none only if it must.
     */
    static int @Nullable [] of(int[] pattern, int[] tokens, int count) {
        // For each pattern position, a bit mask of the token indexes from which the rest matches.
        long[] matching = new long[pattern.length + 1];
        matching[pattern.length] = 1L << count;
        for (int i = pattern.length - 1; i >= 0; i--) {
            if (LogMessageTokens.isVariableOrWildcard(pattern[i])) {
                // A variable can start at any index up to the last one from which the rest matches.
                matching[i] = Long.highestOneBit(matching[i + 1]) * 2 - 1;
                continue;
            }
            for (long rest = matching[i + 1] >>> 1; rest != 0; rest &= rest - 1) {
                boolean isSame = LogMessageTokens.isSameConstant(pattern[i], tokens[Long.numberOfTrailingZeros(rest)]);
                matching[i] |= isSame ? Long.lowestOneBit(rest) : 0;
            }
            if (matching[i] == 0) {
                return null;
            }
        }
        if ((matching[0] & 1) == 0) {
            return null;
        }
        int[] starts = new int[pattern.length + 1];
        for (int i = 0; i < pattern.length; i++) {
            // Keep only the indexes after starts[i], so that this position consumes at least one token if it can.
            long later = matching[i + 1] & (-2L << starts[i]);
            starts[i + 1] = later == 0 ? starts[i] : Long.numberOfTrailingZeros(later);
        }
        return starts;
    }

    /** Returns a mask of the bits from {@code from} inclusive to {@code to} exclusive. */
    static long range(int from, int to) {
        return (1L << to) - (1L << from);
    }
}
