package io.synap.logs.mining.pattern;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The patterns that share a layout (token count and punctuation), and so are candidates for merging. A position with
 * few distinct words holds a state, such as true or false, and keeps patterns apart. A position with many distinct
 * words is a variable, and its patterns merge. Confined to the miner's thread.
 */
final class PatternMergeCandidates {
    /** The patterns to merge, and a bit mask of the positions where they differ. */
    record Merge(List<LogPattern> patterns, long positions) {}

    /** A candidate pattern, with a bit mask of the positions at which it differs from the pattern being merged. */
    private record Neighbour(LogPattern pattern, long difference) {}

    /** Bounds the work for a message that was not seen before. */
    private static final int PATTERNS_MAX = 256;

    /** The pattern count at which a {@link PatternTokenCardinality} saves more time than it costs. */
    private static final int CARDINALITY_PATTERNS_MIN = 32;

    private static final int WILDCARD_MASKS_MAX = 1_024;

    /** The number of tokens compared between two early-exit checks. */
    private static final int COMPARE_BATCH_TOKENS = 16;

    private static final long TOO_DIFFERENT = -1;

    /** The number of distinct words that makes a position a variable. */
    static final int DISTINCT_WORDS_MIN = 4;

    /**
     * The distinct-word threshold for the first word, which often names the event, and for several positions at once.
     */
    static final int DISTINCT_WORDS_IF_AMBIGUOUS_MIN = 8;

    /** The distinct-word threshold if only one constant word would remain. */
    private static final int DISTINCT_WORDS_IF_ONE_CONSTANT_MIN = 16;

    /** The distinct-word threshold for a route segment, and for half or more of a statement in brackets. */
    private static final int MANY_VALUES_MIN = 32;

    /** The candidates in LRU order; the most recently added or matched is last. */
    private final List<LogPattern> patterns = new ArrayList<>(2);

    /**
     * The distinct bit masks of {@link LogMessageTokens#ANY} positions, including those of patterns dropped from the
     * list.
     */
    private long[] wildcardMasks = SmallHashSets.NONE;

    /** The token cardinality of current and former candidates; null while there are few. */
    private @Nullable PatternTokenCardinality cardinality;

    /** Hashes the token count and punctuation, so that mergeable token sequences get the same hash. */
    static long layoutHash(int[] tokens) {
        int[] marks = new int[tokens.length];
        for (int i = 0; i < tokens.length; i++) {
            marks[i] = LogMessageTokens.isPunctuationOrKeyword(tokens[i]) ? tokens[i] : LogMessageTokens.ANY;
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

    void addWildcardMask(long positions) {
        wildcardMasks = SmallHashSets.with(wildcardMasks, positions, WILDCARD_MASKS_MAX);
    }

    /** Keeps only the given patterns, clears the wildcard masks, and returns whether any pattern remains. */
    boolean retainAndResetMasks(Set<LogPattern> survivors) {
        wildcardMasks = SmallHashSets.NONE;
        cardinality = null;
        patterns.retainAll(survivors);
        return !patterns.isEmpty();
    }

    /**
     * Returns the matching pattern with the fewest wildcards, the oldest on a tie, or null. Applies each known wildcard
     * mask to the tokens and looks up the result. The match becomes the most recently used candidate.
     *
     * @param byTokens the wildcard patterns, keyed by token hash, salted with the severity class
     */
    @Nullable
    LogPattern matchAndMarkUsed(int[] tokens, int severity, Map<Long, LogPattern> byTokens) {
        LogPattern best = null;
        int fewestWildcards = Integer.MAX_VALUE;
        int[] maskedTokens = new int[tokens.length];
        for (long positions : wildcardMasks) {
            int count = Long.bitCount(positions);
            if (count > fewestWildcards) {
                continue;
            }
            Arrays.setAll(maskedTokens, i -> (positions >>> i & 1) == 0 ? tokens[i] : LogMessageTokens.ANY);
            LogPattern candidate = byTokens.get(
                    SeverityClasses.salt(LogMessageTokens.hash(maskedTokens, maskedTokens.length), severity));
            if (candidate != null && (best == null || count < fewestWildcards || candidate.number() < best.number())) {
                best = candidate;
                fewestWildcards = count;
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
        // A pinned pattern (edited by a user, or stored under the legacy mining rules) never merges.
        if (pattern.isPinned() || patterns.lastIndexOf(pattern) < 0) {
            return null;
        }
        int[] tokens = pattern.tokens();
        long wordPositions = wordPositions(tokens);
        List<Neighbour> neighbours = findNeighbours(tokens, wordPositions, pattern.severities());
        long[] differences =
                neighbours.stream().mapToLong(Neighbour::difference).toArray();
        Merge best = null;
        for (int candidate = 0; candidate < differences.length; candidate++) {
            long positions = differences[candidate];
            int count = Long.bitCount(positions);
            // Skip the pattern itself, masks that cannot beat the best merge, and masks that were already tried.
            if (count == 0
                    || (best != null && count >= Long.bitCount(best.positions()))
                    || SmallHashSets.indexOf(differences, positions) < candidate) {
                continue;
            }
            List<LogPattern> group = new ArrayList<>();
            for (int i = 0; i < differences.length; i++) {
                // Group the neighbours that differ only within these positions.
                if ((differences[i] & ~positions) == 0) {
                    group.add(neighbours.get(i).pattern());
                }
            }
            if (areVariablePositions(group, positions, Long.bitCount(wordPositions & ~positions))) {
                best = new Merge(group, positions);
            }
        }
        return best;
    }

    /**
     * Finds the patterns that could merge with these tokens. Patterns that differ in a state are excluded, because the
     * merge search is quadratic.
     */
    private List<Neighbour> findNeighbours(int[] tokens, long wordPositions, int severities) {
        PatternTokenCardinality.States states =
                cardinality == null ? PatternTokenCardinality.States.NONE : cardinality.states();
        // In an access log line, these positions hold the HTTP method, path and status. Differences there do not count
        // against the common words.
        long routePositions = HttpRequestTokenizer.requestPositions(tokens);
        List<Neighbour> neighbours = new ArrayList<>();
        for (LogPattern pattern : patterns) {
            long difference = differingPositions(tokens, pattern.tokens(), wordPositions, routePositions, states);
            if (difference != TOO_DIFFERENT && !pattern.isPinned() && pattern.hasSeverity(severities)) {
                neighbours.add(new Neighbour(pattern, difference));
            }
        }
        if (neighbours.size() >= CARDINALITY_PATTERNS_MIN) {
            // Count distinct words again among the neighbours only. Unrelated patterns of the same layout inflate the
            // counts, which makes state positions look like variables.
            PatternTokenCardinality.States neighbourStates = cardinalityOf(
                            neighbours.stream().map(Neighbour::pattern).toList())
                    .states();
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
            // The token acts as a sentinel: the search reaches this slot only if the token was not seen before.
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

    /**
     * Returns a bit mask of the differing positions, or {@link #TOO_DIFFERENT} if they hold states or outnumber the
     * common words.
     */
    private static long differingPositions(
            int[] one, int[] other, long wordPositions, long routePositions, PatternTokenCardinality.States states) {
        long difference = 0;
        for (int from = 0; from < one.length; from += COMPARE_BATCH_TOKENS) {
            for (int i = from; i < Math.min(one.length, from + COMPARE_BATCH_TOKENS); i++) {
                // Set bit i if the tokens differ: the sign bit of (x | -x) is set for any nonzero x. A branch here
                // would often be mispredicted.
                int bits = one[i] ^ other[i];
                difference |= (long) ((bits | -bits) >>> 31) << i;
            }
            if (states.preventsMerge(difference)
                    || Long.bitCount(difference & ~routePositions) > Long.bitCount(wordPositions & ~difference)) {
                return TOO_DIFFERENT;
            }
        }
        return difference;
    }

    private static boolean haveManyValues(List<LogPattern> group, long positions) {
        for (long rest = positions; rest != 0; rest &= rest - 1) {
            if (distinctTokenCount(group, Long.numberOfTrailingZeros(rest), MANY_VALUES_MIN) < MANY_VALUES_MIN) {
                return false;
            }
        }
        return true;
    }

    /**
     * Whether each of the positions is known to be a variable, or has enough distinct words.
     *
     * @param constantWordCount the number of words that would remain constant after the merge
     */
    private static boolean areVariablePositions(List<LogPattern> group, long positions, int constantWordCount) {
        int[] tokens = group.getFirst().tokens();
        long routePositions = positions & HttpRequestTokenizer.requestPositions(tokens);
        if (routePositions != 0) {
            return haveManyValues(group, routePositions);
        }
        for (LogPattern pattern : group) {
            // Common words outside the brackets are no evidence if the statement is inside them.
            long statement =
                    pattern.roles().enclosed().statement() & pattern.roles().words();
            if (Long.bitCount(statement & positions) >= Math.max(1, Long.bitCount(statement & ~positions))) {
                return haveManyValues(group, statement & positions);
            }
            // Tokens that identify the event, such as exception classes, may vary only in a large group.
            if ((pattern.roles().fixed() & positions) != 0 && group.size() < DISTINCT_WORDS_IF_ONE_CONSTANT_MIN) {
                return false;
            }
        }
        int unprovenPositions = 0;
        int fewestDistinctWords = Integer.MAX_VALUE;
        boolean isFirstUnproven = false;
        for (long rest = positions; rest != 0 && fewestDistinctWords >= DISTINCT_WORDS_MIN; rest &= rest - 1) {
            int position = Long.numberOfTrailingZeros(rest);
            boolean isVariable = hasVariable(group, position);
            // A variable in one pattern proves the position variable only if two constant words remain (three for the
            // first position). Other positions need enough distinct words.
            if (!isVariable || constantWordCount < (position == 0 ? 3 : 2)) {
                unprovenPositions++;
                fewestDistinctWords = Math.min(
                        fewestDistinctWords, distinctTokenCount(group, position, DISTINCT_WORDS_IF_ONE_CONSTANT_MIN));
                isFirstUnproven |= position == 0;
            }
        }
        return fewestDistinctWords
                >= (constantWordCount == 1
                        ? DISTINCT_WORDS_IF_ONE_CONSTANT_MIN
                        : unprovenPositions > 1 || isFirstUnproven
                                ? DISTINCT_WORDS_IF_AMBIGUOUS_MIN
                                : DISTINCT_WORDS_MIN);
    }
}
