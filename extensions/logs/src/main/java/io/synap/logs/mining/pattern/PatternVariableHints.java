package io.synap.logs.mining.pattern;

import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Variable hints shared between patterns: the word pairs that preceded a variable, such as "for user",
 * and the words that were its values. Confined to the miner's thread.
 */
final class PatternVariableHints {
    /** Further ones are not learned; their patterns then need the usual evidence. */
    private static final int COUNT_MAX = 4_096;

    /** Values leave capacity for pairs, here and in each pattern. */
    private static final int COUNT_WITH_VALUES_MAX = 3_072;

    private static final int PATTERN_VALUES_MAX = 12;

    private static final Set<Integer> OPPOSITES = Stream.of(
                    ("true false yes no on off up down ok error success failure succeeded failed passed begin end"
                        + " start stop started stopped starting stopping open close opened closed enable disable"
                        + " enabled disabled add remove added removed read write connected disconnected accepted"
                        + " rejected allowed denied")
                            .split(" "))
            .flatMap(word -> Stream.of(
                    word, word.toUpperCase(Locale.ROOT), Character.toUpperCase(word.charAt(0)) + word.substring(1)))
            .map(LogMessageTokens::spelling)
            .collect(Collectors.toUnmodifiableSet());

    /** A pair has a word in each half, and a value has only its spelling. */
    private final Set<Long> known = new HashSet<>();

    /** The pattern keeps what it has taught, so that it is stored with it. */
    void learn(LogPattern pattern, int position) {
        if (hasContext(pattern.tokens(), position) && add(context(pattern.tokens(), position))) {
            pattern.taught(context(pattern.tokens(), position));
        }
    }

    /** Learns the words that a narrower pattern or a message has at these positions. The first word is rarely a value. */
    void learnValues(LogPattern pattern, int[] tokens, long positions) {
        for (long rest = positions & ~1L;
                rest != 0 && size() < COUNT_WITH_VALUES_MAX && pattern.taughtCount() < PATTERN_VALUES_MAX;
                rest &= rest - 1) {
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

    /** Two such words at one position name different events, even if they look like values. */
    static boolean hasOpposite(int word) {
        return OPPOSITES.contains(LogMessageTokens.spelling(word));
    }

    boolean add(long context) {
        return known.size() < COUNT_MAX && known.add(context);
    }

    int size() {
        return known.size();
    }

    boolean precedes(int[] tokens, int position) {
        return !known.isEmpty() && hasContext(tokens, position) && known.contains(context(tokens, position));
    }

    private static boolean hasContext(int[] tokens, int position) {
        return position >= 2
                && LogMessageTokens.isWord(tokens[position - 1])
                && LogMessageTokens.isWord(tokens[position - 2]);
    }

    private static long context(int[] tokens, int position) {
        return (long) tokens[position - 2] << Integer.SIZE | Integer.toUnsignedLong(tokens[position - 1]);
    }
}
