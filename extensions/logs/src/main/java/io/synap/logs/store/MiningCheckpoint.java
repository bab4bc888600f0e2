package io.synap.logs.store;

import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * The position of a project's stored patterns and counts. It is written atomically with them. Immutable.
 *
 * @param number counts the checkpoints of the project
 * @param inputOffset the committed offset: the first event of the input that is not counted
 * @param controlOffset of the last {@link MiningControlMessage} event that is applied, such as an edit of a pattern
 * @param remineOffset the next event of the records while they are mined again; else -1
 * @param remineEnd the stream id before which the records are mined again
 * @param lines of all sources, also of those that are deleted
 * @param problems how many of them had each {@link IngestProblem}, by its text
 * @param patterns how many are stored
 * @param evictedPatterns how many were evicted so far
 * @param earlierSources the offsets of the sources that have not changed, so that they are found among many patterns
 * @param changedSources how many sources stand just before this checkpoint
 * @param obsolete the start and the end of each range of offsets whose patterns and sources no longer exist, in ascending
 *     order; the worker removes these events afterwards
 * @param refusals why the latest edits were refused, by their offset in the input
 */
public record MiningCheckpoint(
        long number,
        long inputOffset,
        long controlOffset,
        long remineOffset,
        String remineEnd,
        long lines,
        long entries,
        long bytes,
        Map<String, Long> problems,
        long patterns,
        long evictedPatterns,
        List<Long> earlierSources,
        int changedSources,
        List<Long> obsolete,
        Map<Long, Refusal> refusals) {
    /** Before the first one. */
    public static final MiningCheckpoint NONE =
            new MiningCheckpoint(0, 0, 0, -1, "", 0, 0, 0, Map.of(), 0, 0, List.of(), 0, List.of(), Map.of());

    /** @param code the name of an error */
    public record Refusal(String code, String message) {}

    public boolean isObsolete(long offset) {
        int found = Collections.binarySearch(obsolete, offset);
        int boundsAtOrBelow = found >= 0 ? found + 1 : -found - 1;
        return boundsAtOrBelow % 2 == 1;
    }
}
