package io.synap.logs.mining.pattern;

import java.util.HashSet;
import java.util.Set;

/** The words that were values of a variable, which are probably values in other patterns too. Confined to the miner's thread. */
final class PatternVariableHints {
    /** Further ones are not learned; their patterns then need the usual evidence. */
    private static final int COUNT_MAX = 3_072;

    private static final int PATTERN_VALUES_MAX = 12;

    /** Their spellings. Each pattern keeps what it has taught, so that it is stored with it. */
    private final Set<Long> known = new HashSet<>();

    /** Learns the words that a narrower pattern or a message has at these positions. The first word is rarely a value. */
    void learnValues(LogPattern pattern, int[] tokens, long positions) {
        for (long rest = positions & ~1L; rest != 0 && pattern.taughtCount() < PATTERN_VALUES_MAX; rest &= rest - 1) {
            int token = tokens[Long.numberOfTrailingZeros(rest)];
            if (LogMessageTokens.isWord(token) && add(LogMessageTokens.spelling(token))) {
                pattern.taught(LogMessageTokens.spelling(token));
            }
        }
    }

    /** Whether it is a word that looks like a value, or was one. */
    boolean isValue(int token) {
        return LogMessageTokens.isValue(token)
                || (LogMessageTokens.isWord(token) && known.contains((long) LogMessageTokens.spelling(token)));
    }

    boolean add(long context) {
        return known.size() < COUNT_MAX && known.add(context);
    }

    int size() {
        return known.size();
    }
}
