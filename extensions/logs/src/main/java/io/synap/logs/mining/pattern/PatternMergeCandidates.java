package io.synap.logs.mining.pattern;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The patterns that have the same number of tokens and the same punctuation, and so can be one. Decides when the evidence
 * suffices to merge some: few different words at a position are states, such as true and false, and many are a variable.
 * Confined to the miner's thread.
 */
final class PatternMergeCandidates {
    /** Patterns that become one, and the positions where they differ, as bits. */
    record Merge(List<LogPattern> patterns, long positions) {}

    private record Near(LogPattern pattern, long difference) {}

    /** Bounds the work for a message that was not seen before. */
    private static final int PATTERNS_MAX = 256;

    /** From so many patterns on, {@link PatternTokenCardinality} save more time than they take. */
    private static final int PATTERNS_MANY = 32;

    private static final int WILDCARDS_MAX = 1_024;
    private static final int TOKENS_AT_ONCE = 16;
    private static final long TOO_DIFFERENT = -1;

    /** So many different words make a position a variable. */
    static final int VALUES = 4;

    /** The same for the first word, which often names the event, and for several positions at once. */
    static final int VALUES_IF_IN_DOUBT = 8;

    /** The same if only one word would remain. */
    private static final int VALUES_BESIDE_ONE_WORD = 16;

    /** The same for a segment of a route. An API has fewer resources under one path. */
    private static final int VALUES_IN_ROUTE = 32;

    /** The one that was added or matched last is at the end. */
    private final List<LogPattern> patterns = new ArrayList<>(2);

    /** Each set of positions, as bits, where a pattern has {@link LogMessageTokens#ANY}; also of patterns that have left the list. */
    private long[] wildcards = SmallHashSets.NONE;

    /** Of these patterns and of earlier ones; null while they are few. */
    private @Nullable PatternTokenCardinality columns;

    /** The same for tokens that can be neighbours. */
    static long layout(int[] tokens) {
        int[] marks = new int[tokens.length];
        for (int i = 0; i < tokens.length; i++) {
            marks[i] = LogMessageTokens.isMark(tokens[i]) ? tokens[i] : LogMessageTokens.ANY;
        }
        return LogMessageTokens.hash(marks, marks.length);
    }

    void add(LogPattern pattern) {
        if (patterns.size() == PATTERNS_MAX) {
            patterns.removeFirst();
        }
        patterns.add(pattern);
        if (columns != null) {
            columns.add(pattern.tokens());
        } else if (patterns.size() >= PATTERNS_MANY) {
            columns = columns(patterns);
        }
    }

    private static PatternTokenCardinality columns(List<LogPattern> all) {
        PatternTokenCardinality columns =
                new PatternTokenCardinality(all.getFirst().tokens().length);
        all.forEach(each -> columns.add(each.tokens()));
        return columns;
    }

    void remove(LogPattern pattern) {
        patterns.remove(pattern);
    }

    void addWildcards(long positions) {
        wildcards = SmallHashSets.with(wildcards, positions, WILDCARDS_MAX);
    }

    /** Forgets the other patterns and all wildcards, and returns whether a pattern remains. */
    boolean retain(Set<LogPattern> kept) {
        wildcards = SmallHashSets.NONE;
        columns = null;
        patterns.retainAll(kept);
        return !patterns.isEmpty();
    }

    /**
     * The narrowest pattern with wildcards that matches the tokens, and of these the oldest; null if none does.
     *
     * @param byTokens has each such pattern under the hash of its tokens
     */
    @Nullable
    LogPattern match(int[] tokens, Map<Long, LogPattern> byTokens) {
        LogPattern best = null;
        int fewest = Integer.MAX_VALUE;
        int[] wider = new int[tokens.length];
        for (long positions : wildcards) {
            int count = Long.bitCount(positions);
            if (count > fewest) {
                continue;
            }
            Arrays.setAll(wider, i -> (positions >>> i & 1) == 0 ? tokens[i] : LogMessageTokens.ANY);
            LogPattern found = byTokens.get(LogMessageTokens.hash(wider, wider.length));
            if (found != null && (best == null || count < fewest || found.number() < best.number())) {
                best = found;
                fewest = count;
            }
        }
        if (best != null) {
            remove(best);
            add(best);
        }
        return best;
    }

    /** The merge with the fewest positions that this pattern makes possible; null if there is none. */
    @Nullable
    Merge mergeWith(LogPattern pattern) {
        if (pattern.isPinned() || patterns.lastIndexOf(pattern) < 0) {
            return null;
        }
        int[] tokens = pattern.tokens();
        long words = words(tokens);
        List<Near> near = near(tokens, words);
        long[] differences = near.stream().mapToLong(Near::difference).toArray();
        Merge best = null;
        for (int candidate = 0; candidate < differences.length; candidate++) {
            long positions = differences[candidate];
            int count = Long.bitCount(positions);
            if (count == 0
                    || (best != null && count >= Long.bitCount(best.positions()))
                    || SmallHashSets.indexOf(differences, positions) < candidate) {
                continue;
            }
            List<LogPattern> group = new ArrayList<>();
            for (int i = 0; i < differences.length; i++) {
                if ((differences[i] & ~positions) == 0) {
                    group.add(near.get(i).pattern());
                }
            }
            if (varies(group, positions, Long.bitCount(words & ~positions))) {
                best = new Merge(group, positions);
            }
        }
        return best;
    }

    /** Those that can be in a merge with these tokens. The search among them takes quadratic time, so states are left out. */
    private List<Near> near(int[] tokens, long words) {
        PatternTokenCardinality.States states =
                columns == null ? PatternTokenCardinality.States.NONE : columns.states();
        long route = HttpRequestTokenizer.positions(tokens);
        List<Near> near = new ArrayList<>();
        for (LogPattern each : patterns) {
            long difference = difference(tokens, each.tokens(), words, route, states);
            if (difference != TOO_DIFFERENT && !each.isPinned()) {
                near.add(new Near(each, difference));
            }
        }
        if (near.size() >= PATTERNS_MANY) {
            // Unrelated patterns of this layout can hide the states.
            PatternTokenCardinality.States own =
                    columns(near.stream().map(Near::pattern).toList()).states();
            near.removeIf(each -> own.prevent(each.difference()));
        }
        return near;
    }

    private static boolean hasVariable(List<LogPattern> group, int position) {
        for (LogPattern each : group) {
            if (each.tokens()[position] == LogMessageTokens.VARIABLE
                    || each.tokens()[position] == LogMessageTokens.ANY) {
                return true;
            }
        }
        return false;
    }

    /** The number of distinct tokens at a position, up to a limit. */
    private static int values(List<LogPattern> group, int position, int countMax) {
        int[] seen = new int[countMax];
        int count = 0;
        for (int i = 0; i < group.size() && count < countMax; i++) {
            int token = group.get(i).tokens()[position];
            seen[count] = token;
            int first = 0;
            while (seen[first] != token) {
                first++;
            }
            count += first == count ? 1 : 0;
        }
        return count;
    }

    private static long words(int[] tokens) {
        long words = 0;
        for (int i = 0; i < tokens.length; i++) {
            words |= LogMessageTokens.isWord(tokens[i]) ? 1L << i : 0;
        }
        return words;
    }

    /** The positions where they differ, unless these are states or more than the words that remain. */
    private static long difference(
            int[] one, int[] other, long words, long route, PatternTokenCardinality.States states) {
        long difference = 0;
        for (int from = 0; from < one.length; from += TOKENS_AT_ONCE) {
            for (int i = from; i < Math.min(one.length, from + TOKENS_AT_ONCE); i++) {
                // Without a branch, which states would make unpredictable.
                int bits = one[i] ^ other[i];
                difference |= (long) ((bits | -bits) >>> 31) << i;
            }
            if (states.prevent(difference) || Long.bitCount(difference & ~route) > Long.bitCount(words & ~difference)) {
                return TOO_DIFFERENT;
            }
        }
        return difference;
    }

    private static boolean areParameters(List<LogPattern> group, long segments) {
        for (long rest = segments; rest != 0; rest &= rest - 1) {
            if (values(group, Long.numberOfTrailingZeros(rest), VALUES_IN_ROUTE) < VALUES_IN_ROUTE) {
                return false;
            }
        }
        return true;
    }

    /** Whether each of the positions is known to be a variable, or has enough different words. */
    private static boolean varies(List<LogPattern> group, long positions, int constants) {
        int[] tokens = group.getFirst().tokens();
        long route = positions & HttpRequestTokenizer.positions(tokens);
        if (route != 0) {
            return areParameters(group, route);
        }
        for (LogPattern each : group) {
            if ((each.roles().fixed() & positions) != 0 && group.size() < VALUES_BESIDE_ONE_WORD) {
                return false;
            }
        }
        int open = 0;
        int fewest = Integer.MAX_VALUE;
        boolean firstIsOpen = false;
        for (long rest = positions; rest != 0 && fewest >= VALUES; rest &= rest - 1) {
            int position = Long.numberOfTrailingZeros(rest);
            boolean known = hasVariable(group, position);
            if (!known || constants < (position == 0 ? 3 : 2)) {
                open++;
                fewest = Math.min(fewest, values(group, position, VALUES_BESIDE_ONE_WORD));
                firstIsOpen |= position == 0;
            }
        }
        return fewest
                >= (constants == 1 ? VALUES_BESIDE_ONE_WORD : open > 1 || firstIsOpen ? VALUES_IF_IN_DOUBT : VALUES);
    }
}
