package io.synap.logs.mining.pattern;

import java.util.HashSet;
import java.util.Set;

/** The words that were values of a variable, which are probably values in other patterns too. Confined to the miner's thread. */
final class PatternVariableHints {
    /** The most hints that are learned. Without a hint, a merge needs the usual evidence. */
    private static final int COUNT_MAX = 3_072;

    private static final int PATTERN_VALUES_MAX = 12;

    /**
     * The hashes of the words. Each pattern also keeps the hints it contributed, so that they are persisted with it.
     */
    private final Set<Long> wordHashes = new HashSet<>();

    /** Learns the words that a narrower pattern or a message has at these positions. The first word is rarely a value. */
    void learnValues(LogPattern pattern, int[] tokens, long positions) {
        for (long rest = positions & ~1L; rest != 0 && pattern.hintCount() < PATTERN_VALUES_MAX; rest &= rest - 1) {
            int token = tokens[Long.numberOfTrailingZeros(rest)];
            if (LogMessageTokens.isWord(token) && add(LogMessageTokens.wordHash(token))) {
                pattern.addHint(LogMessageTokens.wordHash(token));
            }
        }
    }

    /** Whether the token looks like a value, or has been seen as one. */
    boolean isValue(int token) {
        return LogMessageTokens.isProbableValue(token)
                || (LogMessageTokens.isWord(token) && wordHashes.contains((long) LogMessageTokens.wordHash(token)));
    }

    boolean add(long wordHash) {
        return wordHashes.size() < COUNT_MAX && wordHashes.add(wordHash);
    }

    int size() {
        return wordHashes.size();
    }
}
