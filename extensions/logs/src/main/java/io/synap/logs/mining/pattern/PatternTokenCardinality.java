package io.synap.logs.mining.pattern;

/**
 * The first few tokens that some patterns of one layout have at each position. It tells where they have too few for a variable.
 * Confined to the miner's thread.
 */
final class PatternTokenCardinality {
    /**
     * Positions, as bits.
     *
     * @param never where no merge is possible
     * @param onlyAlone of which a merge can have one at most
     */
    record States(long never, long onlyAlone) {
        static final States NONE = new States(0, 0);

        boolean prevent(long difference) {
            return (difference & never) != 0 || Long.bitCount(difference & onlyAlone) > 1;
        }
    }

    private static final int TOKENS_MAX = PatternMergeCandidates.VALUES_IF_IN_DOUBT;

    private final int[] seen;
    private final byte[] counts;
    private long variables;

    PatternTokenCardinality(int length) {
        seen = new int[length * TOKENS_MAX];
        counts = new byte[length];
    }

    void add(int[] tokens) {
        for (int position = 0; position < tokens.length; position++) {
            int token = tokens[position];
            variables |= token == LogMessageTokens.VARIABLE || token == LogMessageTokens.ANY ? 1L << position : 0;
            if (counts[position] < TOKENS_MAX) {
                int first = position * TOKENS_MAX;
                int end = first + counts[position];
                seen[end] = token;
                while (seen[first] != token) {
                    first++;
                }
                counts[position] = (byte) (counts[position] + (first == end ? 1 : 0));
            }
        }
    }

    States states() {
        long never = 0;
        long onlyAlone = 0;
        for (int position = 0; position < counts.length; position++) {
            int count = counts[position];
            if (count > 1 && count < TOKENS_MAX && (variables >>> position & 1) == 0) {
                never |= count < PatternMergeCandidates.VALUES ? 1L << position : 0;
                onlyAlone |= 1L << position;
            }
        }
        return new States(never, onlyAlone);
    }
}
