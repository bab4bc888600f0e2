package io.synap.analysis.pattern;

import java.util.HashSet;
import java.util.Set;

/**
 * Pairs of words that stood before a variable word, such as "for user". What follows them in another pattern is a variable
 * too. Confined to the miner's thread.
 */
final class Contexts {
    /** Further ones are not learned; their patterns then need the usual evidence. */
    private static final int COUNT_MAX = 4_096;

    private final Set<Long> known = new HashSet<>();

    void learn(int[] tokens, int position) {
        if (hasContext(tokens, position) && known.size() < COUNT_MAX) {
            known.add(context(tokens, position));
        }
    }

    boolean precedes(int[] tokens, int position) {
        return hasContext(tokens, position) && known.contains(context(tokens, position));
    }

    private static boolean hasContext(int[] tokens, int position) {
        return position >= 2 && Tokens.isWord(tokens[position - 1]) && Tokens.isWord(tokens[position - 2]);
    }

    private static long context(int[] tokens, int position) {
        return (long) tokens[position - 2] << Integer.SIZE | Integer.toUnsignedLong(tokens[position - 1]);
    }
}
