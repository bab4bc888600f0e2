package io.synap.logs.mining.pattern;

/**
 * Counts the distinct tokens at each position across log patterns of one layout (equal token count and punctuation). A
 * position with only a few distinct words holds a state, such as "up" or "down", rather than a variable, so patterns
 * that differ there should stay separate. Confined to the miner's thread.
 */
final class PatternTokenCardinality {
    /**
     * Bit masks of low-cardinality positions.
     *
     * @param unmergeable positions at which merged patterns must not differ
     * @param mergeableAlone positions of which a merge may cover at most one
     */
    record States(long unmergeable, long mergeableAlone) {
        static final States NONE = new States(0, 0);

        boolean preventsMerge(long difference) {
            return (difference & unmergeable) != 0 || Long.bitCount(difference & mergeableAlone) > 1;
        }
    }

    private static final int TOKENS_MAX = PatternMergeCandidates.DISTINCT_WORDS_IF_AMBIGUOUS_MIN;

    private final int[] distinctTokens;
    private final byte[] counts;
    private long variablePositions;

    PatternTokenCardinality(int length) {
        distinctTokens = new int[length * TOKENS_MAX];
        counts = new byte[length];
    }

    void add(int[] tokens) {
        for (int position = 0; position < tokens.length; position++) {
            int token = tokens[position];
            variablePositions |=
                    token == LogMessageTokens.VARIABLE || token == LogMessageTokens.ANY ? 1L << position : 0;
            if (counts[position] < TOKENS_MAX) {
                int first = position * TOKENS_MAX;
                int end = first + counts[position];
                // The token acts as a sentinel: the search reaches this slot only if the token was not seen before.
                distinctTokens[end] = token;
                while (distinctTokens[first] != token) {
                    first++;
                }
                counts[position] = (byte) (counts[position] + (first == end ? 1 : 0));
            }
        }
    }

    States states() {
        long unmergeable = 0;
        long mergeableAlone = 0;
        for (int position = 0; position < counts.length; position++) {
            int count = counts[position];
            if (count > 1 && count < TOKENS_MAX && (variablePositions >>> position & 1) == 0) {
                unmergeable |= count < PatternMergeCandidates.DISTINCT_WORDS_MIN ? 1L << position : 0;
                mergeableAlone |= 1L << position;
            }
        }
        return new States(unmergeable, mergeableAlone);
    }
}
