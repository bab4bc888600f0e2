package io.synap.logs.mining.pattern;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds patterns that may come from the same logging call in a program (a statement), even if their lengths differ.
 * Confined to the miner's thread.
 *
 * <p>A pattern is hashed into up to two buckets, one for each of its first two literal words. Both hashes include its
 * fixed tokens, such as exception classes, which must be equal for a merge. The patterns in these buckets are ranked by
 * 64-bit Bloom filters of their words, and only the closest are diffed.
 */
final class SimilarPatternIndex {
    private static final int BUCKETS = 512;
    private static final int BUCKET_BYTES = 100;

    // These bound the work for a message that was not seen before.
    private static final int BUCKET_PATTERNS_MAX = 128;
    private static final int DIFFS_MAX = 12;

    /** Templates that differ in more words of the statement are not compared. */
    private static final int MISSING_WORDS_MAX = 2;

    /** Each bucket is in LRU order; the most recently added or matched pattern is last. */
    private final Map<Integer, List<LogPattern>> buckets = new HashMap<>();

    /**
     * Returns the pattern's buckets, creating missing ones. The masks from {@link TokenRoles} have one bit per token
     * position.
     */
    private List<List<LogPattern>> bucketsOf(LogPattern pattern) {
        TokenRoles roles = pattern.roles();
        int fixedTokensHash = 0;
        for (long rest = roles.fixed(); rest != 0; rest &= rest - 1) {
            fixedTokensHash = 31 * fixedTokensHash
                    + LogMessageTokens.wordHash(pattern.tokens()[Long.numberOfTrailingZeros(rest)]);
        }
        // Literal words are the constant text of the logging call, excluding identifiers. A pattern without any is
        // hashed by its other words.
        long literalWordPositions = roles.statementWords() & ~roles.names();
        List<List<LogPattern>> patternBuckets = new ArrayList<>(2);
        for (long rest = literalWordPositions != 0 ? literalWordPositions : roles.words();
                rest != 0 && patternBuckets.size() < 2;
                rest &= rest - 1) {
            int word = pattern.tokens()[Long.numberOfTrailingZeros(rest)];
            patternBuckets.add(
                    buckets.computeIfAbsent(Math.floorMod(fixedTokensHash + word, BUCKETS), _ -> new ArrayList<>(2)));
        }
        return patternBuckets;
    }

    void add(LogPattern pattern) {
        for (List<LogPattern> bucket : bucketsOf(pattern)) {
            if (!bucket.remove(pattern) && bucket.size() == BUCKET_PATTERNS_MAX) {
                bucket.removeFirst();
            }
            bucket.add(pattern);
        }
    }

    /** Removes a pattern. Call this before its template changes. */
    void remove(LogPattern pattern) {
        bucketsOf(pattern).forEach(bucket -> bucket.remove(pattern));
    }

    void retain(Set<LogPattern> survivors) {
        buckets.values().forEach(bucket -> bucket.retainAll(survivors));
        buckets.values().removeIf(List::isEmpty);
    }

    long bytes() {
        return (long) buckets.size() * BUCKET_BYTES;
    }

    /**
     * Returns the diff against a pattern that this one can merge with, or null if there is none. A pattern whose
     * template already covers this one is preferred.
     *
     * @param isMessage whether {@code pattern} stands for a single message, which may also join a pinned (frozen)
     *     pattern that covers it
     */
    @Nullable
    TemplateDiff find(LogPattern pattern, boolean isMessage, PatternVariableHints hints) {
        TemplateDiff best = null;
        long[] likelyHunkPositions = SmallHashSets.NONE;
        for (LogPattern candidate : candidates(pattern, isMessage && pattern.isVersion1())) {
            if (differFirstInOpposites(candidate.tokens(), pattern.tokens())) {
                continue;
            }
            TemplateDiff diff = TemplateDiff.of(candidate, pattern, hints);
            // Certain means that the two templates alone justify a merge. Covered means that the candidate already has
            // a variable at every difference.
            if (diff.justifiesMergeAlone()
                    && diff.isCoveredByExistingTemplate()
                    && (isMessage || !candidate.isPinned())) {
                return diff;
            }
            if (best == null
                    && !candidate.isPinned()
                    && (diff.justifiesMergeAlone() || diff.justifiesMergeWithThirdTemplate())) {
                // A merge that is only likely needs confirmation: an earlier candidate must have differed at the same
                // positions.
                best = diff.justifiesMergeAlone()
                                || SmallHashSets.indexOf(likelyHunkPositions, diff.hunkPositions()) >= 0
                        ? diff
                        : null;
                likelyHunkPositions = SmallHashSets.with(likelyHunkPositions, diff.hunkPositions(), DIFFS_MAX);
            }
        }
        return best;
    }

    /**
     * Whether the first differing tokens are opposites, such as "start" and "stop". This skips aligning the many state
     * combinations of one message.
     */
    private static boolean differFirstInOpposites(int[] one, int[] other) {
        int first = one.length == other.length ? Arrays.mismatch(one, other) : -1;
        // Literals such as true and false are exempt, because they can be mere flag values.
        return first >= 0
                && WordClass.OPPOSITE.contains(one[first])
                && WordClass.OPPOSITE.contains(other[first])
                && !WordClass.LITERAL.contains(one[first]);
    }

    /** Returns up to {@link #DIFFS_MAX} patterns to compare, most similar first. */
    private List<LogPattern> candidates(LogPattern pattern, boolean isVersion1Only) {
        TokenRoles patternRoles = pattern.roles();
        List<LogPattern> nearest = new ArrayList<>();
        int[] distances = new int[DIFFS_MAX + 1];
        for (List<LogPattern> bucket : bucketsOf(pattern)) {
            for (int i = bucket.size() - 1; i >= 0; i--) {
                LogPattern candidate = bucket.get(i);
                TokenRoles roles = candidate.roles();
                // Estimate how many required words (those that every message of a statement contains) of one pattern
                // are absent from the other.
                int missing = Math.max(
                        Long.bitCount(patternRoles.requiredWordsFilter() & ~roles.allWordsFilter()),
                        Long.bitCount(roles.requiredWordsFilter() & ~patternRoles.allWordsFilter()));
                // Require at least two shared words for each required word that one side lacks.
                if (missing > MISSING_WORDS_MAX
                        || missing > Long.bitCount(patternRoles.allWordsFilter() & roles.allWordsFilter()) / 2
                        || !candidate.hasSeverity(pattern.severities())
                        || (isVersion1Only && !candidate.isVersion1())
                        || candidate == pattern) {
                    continue;
                }
                // Rank by missing required words, and break ties by the candidate's extra words.
                int distance =
                        missing * Long.SIZE + Long.bitCount(roles.allWordsFilter() & ~patternRoles.allWordsFilter());
                int insertIndex = nearest.size();
                while (insertIndex > 0 && distances[insertIndex - 1] > distance) {
                    insertIndex--;
                }
                if (insertIndex < DIFFS_MAX && !nearest.contains(candidate)) {
                    System.arraycopy(distances, insertIndex, distances, insertIndex + 1, DIFFS_MAX - insertIndex);
                    distances[insertIndex] = distance;
                    nearest.add(insertIndex, candidate);
                    nearest.subList(Math.min(nearest.size(), DIFFS_MAX), nearest.size())
                            .clear();
                }
            }
        }
        return nearest;
    }
}
