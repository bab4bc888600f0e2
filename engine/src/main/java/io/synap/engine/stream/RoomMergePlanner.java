package io.synap.engine.stream;

import io.synap.engine.tiering.HistoryMergePolicy;
import io.synap.engine.tiering.RoomHistoryFiles;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamOperation.Merge;
import io.synap.protocol.tiering.HistoryFileId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.function.Supplier;

/**
 * Finds the rooms of a shard whose small history files should be merged. Confined to its shard's lock, except
 * {@link #hasCandidates}. It is not part of the replicated state.
 *
 * <p>A room is a candidate from when it gets a small file until the policy finds nothing to merge in it. Each candidate
 * has the offset of its oldest file that has not been examined, so a plan does not visit the room's whole history.
 */
final class RoomMergePlanner {

    /** Decides whether a policy may merge a file of a room. */
    @FunctionalInterface
    interface SourceFilter {
        boolean accepts(HistoryMergePolicy policy, StreamRoom room, SealedHistoryFile file);
    }

    /** The limit of the rooms that one call examines. */
    private static final int ROOMS_PER_PLAN = 16;

    private final SequencedMap<StreamRoom, Long> candidates = new LinkedHashMap<>();

    /** The rooms in which only the eager policy finds a merge. */
    private final SequencedMap<StreamRoom, Long> deferred = new LinkedHashMap<>();

    private volatile boolean hasCandidates;
    private volatile boolean hasDeferred;

    boolean hasCandidates(HistoryMergePolicy policy) {
        return hasCandidates || (hasDeferred && policy == HistoryMergePolicy.EAGER);
    }

    /** Records that a file may be part of a merge. */
    void add(StreamRoom room, SealedHistoryFile file) {
        long from = Math.min(file.baseOffset(), Objects.requireNonNullElse(deferred.remove(room), Long.MAX_VALUE));
        candidates.merge(room, from, Math::min);
        publish();
    }

    /** Forgets a room that has no files any more. */
    void remove(StreamRoom room) {
        candidates.remove(room);
        deferred.remove(room);
        publish();
    }

    void clear() {
        candidates.clear();
        deferred.clear();
        publish();
    }

    private void publish() {
        hasCandidates = !candidates.isEmpty();
        hasDeferred = !deferred.isEmpty();
    }

    /** Plans at most one merge for each of the next candidates. A room with a plan moves to the end of the queue. */
    List<ShardHistory.PlannedMerge> plan(
            HistoryMergePolicy policy, SourceFilter filter, Supplier<HistoryFileId> fileIds) {
        while (policy == HistoryMergePolicy.EAGER && candidates.size() < ROOMS_PER_PLAN && !deferred.isEmpty()) {
            Map.Entry<StreamRoom, Long> next = deferred.pollFirstEntry();
            candidates.put(next.getKey(), next.getValue());
        }
        List<ShardHistory.PlannedMerge> plans = new ArrayList<>();
        for (int left = Math.min(ROOMS_PER_PLAN, candidates.size()); left > 0; left--) {
            Map.Entry<StreamRoom, Long> next = candidates.pollFirstEntry();
            StreamRoom room = next.getKey();
            List<SealedHistoryFile> sources = select(room, next.getValue(), policy, filter);
            if (sources.isEmpty()) {
                deferIfEagerFindsMerge(room, next.getValue(), filter);
                continue;
            }
            long firstOffset = sources.getFirst().baseOffset();
            candidates.put(room, firstOffset);
            List<HistoryFileId> ids =
                    sources.stream().map(SealedHistoryFile::id).toList();
            plans.add(new ShardHistory.PlannedMerge(
                    room.database(), new Merge(Bytes.of(room.name()), room.epoch, firstOffset, ids, fileIds.get())));
        }
        publish();
        return plans;
    }

    private void deferIfEagerFindsMerge(StreamRoom room, long fromOffset, SourceFilter filter) {
        List<SealedHistoryFile> sources = select(room, fromOffset, HistoryMergePolicy.EAGER, filter);
        if (!sources.isEmpty()) {
            deferred.put(room, sources.getFirst().baseOffset());
        }
    }

    private static List<SealedHistoryFile> select(
            StreamRoom room, long fromOffset, HistoryMergePolicy policy, SourceFilter filter) {
        RoomHistoryFiles files = Objects.requireNonNull(room.historyFiles);
        // The file at this offset can be the last one of a merge.
        int fromIndex = Math.max(0, files.fileIndexOf(fromOffset) - HistoryMergePolicy.SOURCES_MAX + 1);
        return policy.select(files, fromIndex, ShardHistory.FILE_BYTES_MIN, file -> filter.accepts(policy, room, file));
    }
}
