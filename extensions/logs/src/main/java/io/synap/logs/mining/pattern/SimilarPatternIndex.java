package io.synap.logs.mining.pattern;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds patterns that can come from the same log statement, whatever their lengths. A pattern is listed under the first two words of
 * its statement. Confined to the miner's thread.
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

    private List<List<LogPattern>> bucketsOf(LogPattern pattern) {
        TokenRoles roles = pattern.roles();
        int fixed = 0;
        for (long rest = roles.fixed(); rest != 0; rest &= rest - 1) {
            fixed = 31 * fixed + LogMessageTokens.wordHash(pattern.tokens()[Long.numberOfTrailingZeros(rest)]);
        }
        long plain = roles.statementWords() & ~roles.names();
        List<List<LogPattern>> patternBuckets = new ArrayList<>(2);
        for (long rest = plain != 0 ? plain : roles.words(); rest != 0 && patternBuckets.size() < 2; rest &= rest - 1) {
            int word = pattern.tokens()[Long.numberOfTrailingZeros(rest)];
            patternBuckets.add(buckets.computeIfAbsent(Math.floorMod(fixed + word, BUCKETS), _ -> new ArrayList<>(2)));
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
     * The difference from a pattern of the same statement; null if there is none.
     *
     * @param isMessage whether it is a single message, which can also join a pinned pattern that need not change for it
     */
    @Nullable
    TemplateDiff find(LogPattern pattern, boolean isMessage, PatternVariableHints hints) {
        TemplateDiff best = null;
        long[] likelyHunkPositions = SmallHashSets.NONE;
        for (LogPattern candidate : candidates(pattern)) {
            if (differFirstInOpposites(candidate.tokens(), pattern.tokens())) {
                continue;
            }
            TemplateDiff diff = TemplateDiff.of(candidate, pattern, hints);
            if (diff.isCertain() && diff.isCovered() && (isMessage || !candidate.isPinned())) {
                return diff;
            }
            if (best == null && !candidate.isPinned() && (diff.isCertain() || diff.isLikely())) {
                best = diff.isCertain() || SmallHashSets.indexOf(likelyHunkPositions, diff.hunkPositions()) >= 0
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
        return first >= 0
                && WordClass.OPPOSITE.contains(one[first])
                && WordClass.OPPOSITE.contains(other[first])
                && !WordClass.LITERAL.contains(one[first]);
    }

    /** Returns up to {@link #DIFFS_MAX} patterns to compare, most similar first. */
    private List<LogPattern> candidates(LogPattern pattern) {
        TokenRoles patternRoles = pattern.roles();
        List<LogPattern> nearest = new ArrayList<>();
        int[] distances = new int[DIFFS_MAX + 1];
        for (List<LogPattern> bucket : bucketsOf(pattern)) {
            for (int i = bucket.size() - 1; i >= 0; i--) {
                LogPattern candidate = bucket.get(i);
                TokenRoles roles = candidate.roles();
                int missing = Math.max(
                        Long.bitCount(patternRoles.requiredWordsFilter() & ~roles.allWordsFilter()),
                        Long.bitCount(roles.requiredWordsFilter() & ~patternRoles.allWordsFilter()));
                if (missing > MISSING_WORDS_MAX
                        || missing > Long.bitCount(patternRoles.allWordsFilter() & roles.allWordsFilter()) / 2
                        || candidate == pattern) {
                    continue;
                }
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
