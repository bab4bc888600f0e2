package io.synap.analysis.pattern;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The patterns that have the same number of tokens and the same punctuation, and so can be one. Decides when the evidence
 * suffices to merge some: few different words at a position are states, such as true and false, and many are a variable.
 * Confined to the miner's thread.
 */
final class Neighbours {
    /** Patterns that become one, and the positions where they differ, as bits. */
    record Merge(List<LogPattern> patterns, long positions) {}

    private record Near(LogPattern pattern, long difference) {}

    /** Bounds the work for a message that was not seen before. */
    private static final int PATTERNS_MAX = 256;

    /** So many different words make a position a variable. */
    private static final int VALUES = 4;

    /** The same for the first word, which often names the event, and for several positions at once. */
    private static final int VALUES_IF_IN_DOUBT = 8;

    /** The same if only one word would remain. */
    private static final int VALUES_BESIDE_ONE_WORD = 16;

    /** The one that was added or matched last is at the end. */
    private final List<LogPattern> patterns = new ArrayList<>(2);

    /** The same for tokens that can be neighbours. */
    static long layout(int[] tokens) {
        int[] marks = new int[tokens.length];
        for (int i = 0; i < tokens.length; i++) {
            marks[i] = Tokens.isMark(tokens[i]) ? tokens[i] : Tokens.ANY;
        }
        return Tokens.hash(marks, marks.length);
    }

    void add(LogPattern pattern) {
        if (patterns.size() == PATTERNS_MAX) {
            patterns.removeFirst();
        }
        patterns.add(pattern);
    }

    void remove(LogPattern pattern) {
        patterns.remove(pattern);
    }

    boolean isEmpty() {
        return patterns.isEmpty();
    }

    /** The narrowest pattern that matches the tokens; null if none does. */
    @Nullable
    LogPattern match(int[] tokens) {
        LogPattern best = null;
        int fewest = Integer.MAX_VALUE;
        for (LogPattern each : patterns) {
            int wildcards = wildcardsToMatch(each.tokens(), tokens);
            if (wildcards < fewest) {
                best = each;
                fewest = wildcards;
            }
        }
        if (best != null) {
            remove(best);
            add(best);
        }
        return best;
    }

    private static int wildcardsToMatch(int[] pattern, int[] tokens) {
        int wildcards = 0;
        for (int i = 0; i < tokens.length; i++) {
            if (pattern[i] == Tokens.ANY) {
                wildcards++;
            } else if (pattern[i] != tokens[i]) {
                return Integer.MAX_VALUE;
            }
        }
        return wildcards;
    }

    /** The merge with the fewest positions that this pattern makes possible; null if there is none. */
    @Nullable
    Merge mergeWith(LogPattern pattern, Contexts contexts) {
        int[] tokens = pattern.tokens();
        long words = words(tokens);
        List<Near> near = new ArrayList<>();
        for (LogPattern each : patterns) {
            long difference = difference(tokens, each.tokens());
            if (each == pattern || (words & ~difference) != 0) {
                near.add(new Near(each, difference));
            }
        }
        long[] candidates = near.stream().mapToLong(Near::difference).distinct().toArray();
        Merge best = null;
        for (long positions : candidates) {
            int constants = Long.bitCount(words & ~positions);
            int count = Long.bitCount(positions);
            if (count == 0 || count > constants || (best != null && count >= Long.bitCount(best.positions()))) {
                continue;
            }
            List<LogPattern> group = new ArrayList<>();
            for (Near each : near) {
                if ((each.difference() & ~positions) == 0) {
                    group.add(each.pattern());
                }
            }
            if (varies(group, positions, constants, contexts)) {
                best = new Merge(group, positions);
            }
        }
        return best;
    }

    private static long words(int[] tokens) {
        long words = 0;
        for (int i = 0; i < tokens.length; i++) {
            words |= Tokens.isWord(tokens[i]) ? 1L << i : 0;
        }
        return words;
    }

    private static long difference(int[] one, int[] other) {
        long difference = 0;
        for (int i = 0; i < one.length; i++) {
            difference |= one[i] == other[i] ? 0 : 1L << i;
        }
        return difference;
    }

    /** Whether each of the positions is known to be a variable, or has enough different words. */
    private static boolean varies(List<LogPattern> group, long positions, int constants, Contexts contexts) {
        int[] tokens = group.getFirst().tokens();
        int open = 0;
        int fewest = Integer.MAX_VALUE;
        boolean firstIsOpen = false;
        for (long rest = positions; rest != 0 && fewest >= VALUES; rest &= rest - 1) {
            int position = Long.numberOfTrailingZeros(rest);
            Set<Integer> values = new HashSet<>();
            group.forEach(each -> values.add(each.tokens()[position]));
            boolean known = values.contains(Tokens.VARIABLE)
                    || values.contains(Tokens.ANY)
                    || contexts.precedes(tokens, position);
            if (!known || constants < (position == 0 ? 3 : 2)) {
                open++;
                fewest = Math.min(fewest, values.size());
                firstIsOpen |= position == 0;
            }
        }
        return fewest
                >= (constants == 1 ? VALUES_BESIDE_ONE_WORD : open > 1 || firstIsOpen ? VALUES_IF_IN_DOUBT : VALUES);
    }
}
