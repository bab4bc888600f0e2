package io.synap.engine.tiering;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Selects the history files of a room to merge, in the manner of size-tiered compaction. Only the leader plans merges,
 * so the policy is not part of the replicated state. Immutable.
 *
 * <p>The merged file must be larger than its largest source by a fixed factor, which bounds the write amplification.
 * Let the potential of a byte be log2 of the size of its file. A merge raises the mean potential of the bytes that it
 * writes by the entropy of the sources' shares. That is at least 1 if no share exceeds a half, and 0.72 if none exceeds
 * four fifths. From the smallest file to {@link #MERGED_BYTES_MAX}, the potential rises by 11.4. A removed byte
 * also lowers the potential of the rest of its file, by up to 1.45 in all. So merges write at most 13 times the sealed
 * bytes if they are lazy, and 18 times if they are eager. A copy of a room counts as sealed again.
 */
public enum HistoryMergePolicy {
    /** Writes less, and leaves a room up to about ten small files. */
    LAZY(/* sourcesMin= */ 4, /* largestPercentMax= */ 50),

    /** Leaves a room about four small files. For a server whose outlines take much of its memory. */
    EAGER(/* sourcesMin= */ 3, /* largestPercentMax= */ 80);

    /** The limit of the files in one merge. */
    public static final int SOURCES_MAX = 32;

    /** A file of this size is not merged again. Its overhead in memory is less than a two-thousandth of it. */
    private static final long SOURCE_BYTES_MAX = 1 << 20;

    private static final long MERGED_BYTES_MAX = 2 << 20;

    private final int sourcesMin;
    private final int largestPercentMax;

    HistoryMergePolicy(int sourcesMin, int largestPercentMax) {
        this.sourcesMin = sourcesMin;
        this.largestPercentMax = largestPercentMax;
    }

    /** Whether it merges the files that a room shares with its copies. That frees memory, but takes disk space. */
    public boolean mergesSharedFiles() {
        return this == EAGER;
    }

    /**
     * Returns the oldest consecutive files to merge, from an index on; none if no merge is due. The last of them is
     * smaller than {@code smallBytes}, so the files of a room that seals only regular files are never rewritten.
     */
    public List<SealedHistoryFile> select(
            RoomHistoryFiles files, int fromIndex, long smallBytes, Predicate<SealedHistoryFile> isEligible) {
        for (int first = fromIndex; first + sourcesMin <= files.size(); first++) {
            int count = longestMerge(files, first, smallBytes, isEligible);
            if (count >= sourcesMin) {
                return IntStream.range(first, first + count)
                        .mapToObj(files::get)
                        .toList();
            }
        }
        return List.of();
    }

    private int longestMerge(
            RoomHistoryFiles files, int first, long smallBytes, Predicate<SealedHistoryFile> isEligible) {
        int longest = 0;
        long bytes = 0;
        long largest = 0;
        int events = 0;
        int chunks = 0;
        for (int at = first; at < Math.min(files.size(), first + SOURCES_MAX); at++) {
            SealedHistoryFile file = files.get(at);
            bytes += file.bytes;
            largest = Math.max(largest, file.bytes);
            events += file.count;
            chunks += file.chunkCount;
            if (largest >= SOURCE_BYTES_MAX
                    || bytes > MERGED_BYTES_MAX
                    || !SealedHistoryFile.canMerge(events, chunks)
                    || !isEligible.test(file)) {
                break;
            }
            if (file.bytes < smallBytes && 100 * largest <= largestPercentMax * bytes) {
                longest = at - first + 1;
            }
        }
        return longest;
    }
}
