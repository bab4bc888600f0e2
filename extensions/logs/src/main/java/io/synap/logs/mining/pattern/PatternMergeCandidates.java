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

    private record Neighbour(LogPattern pattern, long difference) {}

    /** Bounds the work for a message that was not seen before. */
    private static final int PATTERNS_MAX = 256;

    /** From so many patterns on, {@link PatternTokenCardinality} save more time than they take. */
    private static final int CARDINALITY_PATTERNS_MIN = 32;

    private static final int WILDCARDS_MAX = 1_024;
    private static final int COMPARE_BATCH_TOKENS = 16;
    private static final long TOO_DIFFERENT = -1;

    /** So many different words make a position a variable. */
    static final int DISTINCT_WORDS_MIN = 4;

    /** The same for the first word, which often names the event, and for several positions at once. */
    static final int DISTINCT_WORDS_IF_AMBIGUOUS_MIN = 8;

    /** The same if only one word would remain. */
    private static final int DISTINCT_WORDS_IF_ONE_CONSTANT_MIN = 16;

    /** The same for a segment of a route. An API has fewer resources under one path. */
    private static final int DISTINCT_ROUTE_SEGMENTS_MIN = 32;

    /** The one that was added or matched last is at the end. */
    private final List<LogPattern> patterns = new ArrayList<>(2);

    /** Each set of positions, as bits, where a pattern has {@link LogMessageTokens#ANY}; also of patterns that have left the list. */
    private long[] wildcards = SmallHashSets.NONE;

    /** Of these patterns and of earlier ones; null while they are few. */
    private @Nullable PatternTokenCardinality cardinality;

    /** The same for tokens that can be neighbours. */
    static long layoutHash(int[] tokens) {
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
        if (cardinality != null) {
            cardinality.add(pattern.tokens());
        } else if (patterns.size() >= CARDINALITY_PATTERNS_MIN) {
            cardinality = cardinalityOf(patterns);
        }
    }

    private static PatternTokenCardinality cardinalityOf(List<LogPattern> group) {
        PatternTokenCardinality cardinality =
                new PatternTokenCardinality(group.getFirst().tokens().length);
        group.forEach(pattern -> cardinality.add(pattern.tokens()));
        return cardinality;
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
        cardinality = null;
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
    Merge findMerge(LogPattern pattern) {
        if (pattern.isPinned() || patterns.lastIndexOf(pattern) < 0) {
            return null;
        }
        int[] tokens = pattern.tokens();
        long wordPositions = wordPositions(tokens);
        List<Neighbour> neighbours = findNeighbours(tokens, wordPositions);
        long[] differences = neighbours.stream().mapToLong(Neighbour::difference).toArray();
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
                    group.add(neighbours.get(i).pattern());
                }
            }
            if (varies(group, positions, Long.bitCount(wordPositions & ~positions))) {
                best = new Merge(group, positions);
            }
        }
        return best;
    }

    /** Those that can be in a merge with these tokens. The search among them takes quadratic time, so states are left out. */
    private List<Neighbour> findNeighbours(int[] tokens, long wordPositions) {
        PatternTokenCardinality.States states =
                cardinality == null ? PatternTokenCardinality.States.NONE : cardinality.states();
        long route = HttpRequestTokenizer.requestPositions(tokens);
        List<Neighbour> neighbours = new ArrayList<>();
        for (LogPattern pattern : patterns) {
            long difference = difference(tokens, pattern.tokens(), wordPositions, route, states);
            if (difference != TOO_DIFFERENT && !pattern.isPinned()) {
                neighbours.add(new Neighbour(pattern, difference));
            }
        }
        if (neighbours.size() >= CARDINALITY_PATTERNS_MIN) {
            // Unrelated patterns of this layout can hide the states.
            PatternTokenCardinality.States neighbourStates =
                    cardinalityOf(neighbours.stream().map(Neighbour::pattern).toList()).states();
            neighbours.removeIf(neighbour -> neighbourStates.preventsMerge(neighbour.difference()));
        }
        return neighbours;
    }

    private static boolean hasVariable(List<LogPattern> group, int position) {
        for (LogPattern pattern : group) {
            if (pattern.tokens()[position] == LogMessageTokens.VARIABLE
                    || pattern.tokens()[position] == LogMessageTokens.ANY) {
                return true;
            }
        }
        return false;
    }

    /** The number of distinct tokens at a position, up to a limit. */
    private static int distinctTokenCount(List<LogPattern> group, int position, int countMax) {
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

    private static long wordPositions(int[] tokens) {
        long wordPositions = 0;
        for (int i = 0; i < tokens.length; i++) {
            wordPositions |= LogMessageTokens.isWord(tokens[i]) ? 1L << i : 0;
        }
        return wordPositions;
    }

    /** The positions where they differ, unless these are states or more than the words that remain. */
    private static long difference(
            int[] one, int[] other, long wordPositions, long route, PatternTokenCardinality.States states) {
        long difference = 0;
        for (int from = 0; from < one.length; from += COMPARE_BATCH_TOKENS) {
            for (int i = from; i < Math.min(one.length, from + COMPARE_BATCH_TOKENS); i++) {
                // Without a branch, which states would make unpredictable.
                int bits = one[i] ^ other[i];
                difference |= (long) ((bits | -bits) >>> 31) << i;
            }
            if (states.preventsMerge(difference) || Long.bitCount(difference & ~route) > Long.bitCount(wordPositions & ~difference)) {
                return TOO_DIFFERENT;
            }
        }
        return difference;
    }

    private static boolean areParameters(List<LogPattern> group, long segments) {
        for (long rest = segments; rest != 0; rest &= rest - 1) {
            if (distinctTokenCount(group, Long.numberOfTrailingZeros(rest), DISTINCT_ROUTE_SEGMENTS_MIN) < DISTINCT_ROUTE_SEGMENTS_MIN) {
                return false;
            }
        }
        return true;
    }

    /** Whether each of the positions is known to be a variable, or has enough different words. */
    private static boolean varies(List<LogPattern> group, long positions, int constants) {
        int[] tokens = group.getFirst().tokens();
        long route = positions & HttpRequestTokenizer.requestPositions(tokens);
        if (route != 0) {
            return areParameters(group, route);
        }
        for (LogPattern pattern : group) {
            if ((pattern.roles().fixed() & positions) != 0 && group.size() < DISTINCT_WORDS_IF_ONE_CONSTANT_MIN) {
                return false;
            }
        }
        int unprovenPositions = 0;
        int fewest = Integer.MAX_VALUE;
        boolean isFirstUnproven = false;
        for (long rest = positions; rest != 0 && fewest >= DISTINCT_WORDS_MIN; rest &= rest - 1) {
            int position = Long.numberOfTrailingZeros(rest);
            boolean isVariable = hasVariable(group, position);
            if (!isVariable || constants < (position == 0 ? 3 : 2)) {
                unprovenPositions++;
                fewest = Math.min(fewest, distinctTokenCount(group, position, DISTINCT_WORDS_IF_ONE_CONSTANT_MIN));
                isFirstUnproven |= position == 0;
            }
        }
        return fewest
                >= (constants == 1 ? DISTINCT_WORDS_IF_ONE_CONSTANT_MIN : unprovenPositions > 1 || isFirstUnproven ? DISTINCT_WORDS_IF_AMBIGUOUS_MIN : DISTINCT_WORDS_MIN);
    }
}
