package io.synap.logs.store;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * A project's mining checkpoint, written atomically with its patterns and counts. Immutable.
 *
 * @param number the checkpoint's sequence number
 * @param inputOffset the committed offset: the first input event not yet counted
 * @param controlOffset the offset of the last applied {@link MiningControlMessage}, such as a pattern edit
 * @param remineOffset during re-mining, the patterns do not count the records from this offset to {@code remineEnd};
 *     otherwise -1
 * @param remineEnd the exclusive stream id at which re-mining ends
 * @param remineSubtracts whether re-mining is in its first phase, which moves the offset backwards
 * @param nextRemineEnd the end of the re-mining that follows this one; empty if none
 * @param purgedPatterns the edited patterns that may come from a purged source. Those without entries are removed at
 *     the end of re-mining
 * @param purgeOffset while the message at {@code inputOffset} purges a source, its records before this offset can be removed
 *     without a subtraction; otherwise 0
 * @param lines the total over all sources, including deleted ones
 * @param problems the line count per {@link IngestProblem} name
 * @param patterns the number of stored patterns
 * @param evictedPatterns the number of patterns evicted so far
 * @param earlierSources the offsets of unchanged sources, so that they are found without scanning the patterns
 * @param changedSources the number of source events directly before this checkpoint
 * @param obsolete ascending start and end offsets of the ranges of deleted patterns and sources, which the worker
 *     removes afterwards
 * @param refusals why recent edits were rejected, by input offset
 */
public record MiningCheckpoint(
        long number,
        long inputOffset,
        long controlOffset,
        long remineOffset,
        String remineEnd,
        boolean remineSubtracts,
        String nextRemineEnd,
        Set<Long> purgedPatterns,
        long purgeOffset,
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
    /** The state before the first checkpoint. */
    public static final MiningCheckpoint NONE = new MiningCheckpoint(
            0, 0, 0, -1, "", false, "", Set.of(), 0, 0, 0, 0, Map.of(), 0, 0, List.of(), 0, List.of(), Map.of());

    public MiningCheckpoint {
        // Checkpoints of earlier versions lack these fields.
        nextRemineEnd = Objects.requireNonNullElse(nextRemineEnd, "");
        purgedPatterns = Objects.requireNonNullElse(purgedPatterns, Set.of());
    }

    /** @param code the name of an error */
    public record Refusal(String code, String message) {}

    /**
     * Whether an offset of the state room is in an obsolete range. Starts and ends alternate, so an odd number of
     * bounds at or below the offset means that it is.
     */
    public boolean isObsolete(long offset) {
        int searchResult = Collections.binarySearch(obsolete, offset);
        int boundsAtOrBelow = searchResult >= 0 ? searchResult + 1 : -searchResult - 1;
        return boundsAtOrBelow % 2 == 1;
    }
}
