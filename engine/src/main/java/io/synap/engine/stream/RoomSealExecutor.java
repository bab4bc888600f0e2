package io.synap.engine.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.tiering.HistoryFileOutlineReader;
import io.synap.engine.tiering.HistoryFileOutlineWriter;
import io.synap.engine.tiering.RoomHistoryFiles;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation.Merge;
import io.synap.protocol.oplog.StreamOperation.Reseal;
import io.synap.protocol.oplog.StreamOperation.Seal;
import io.synap.protocol.oplog.StreamOperationCodec;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Plans and executes the tiering of rooms (streams) to disk. A <em>seal</em> moves the fields of a room's oldest chunks
 * into a history file; only an <em>outline</em> with each event's offset, id and size stays in memory. A
 * <em>reseal</em> replaces a history file with a copy in which the fields of removed events are erased. Confined to its
 * shard's lock.
 */
final class RoomSealExecutor {
    /** No chunk is added to a history file of this size, even if the operation requests it. */
    static final long CONTENT_BYTES_MAX = 64 << 20;

    /** The fields whose hashes an outline keeps, so that sealed events can still be found by them. */
    private static final int[] CAUSE_FIELDS = {
        StreamEventFieldFormat.CORRELATION_ID, StreamEventFieldFormat.CAUSATION_ID
    };

    private final ShardStreamStore store;
    private final StreamChunkAllocator chunks;
    private final ShardHistoryFileTable fileTable;
    private final OperationBodyReader body = new OperationBodyReader();
    private final HistoryFileOutlineReader outlineReader = new HistoryFileOutlineReader();
    private final StreamEventFieldCursor cursor = new StreamEventFieldCursor();

    RoomSealExecutor(ShardStreamStore store, StreamChunkAllocator chunks, ShardHistoryFileTable fileTable) {
        this.store = store;
        this.chunks = chunks;
        this.fileTable = fileTable;
    }

    /** Whether a room has enough events before its last chunk for a history file of regular size. */
    static boolean fillsRegularFile(StreamRoom room) {
        return room.unsealedBytes() > ShardHistory.FILE_BYTES_MIN
                && room.unsealedBytes() - room.chunk(room.chunkCount() - 1).bytes >= ShardHistory.FILE_BYTES_MIN;
    }

    /**
     * Plans the seal of a room's oldest chunks into the given file. Returns null if the room has at most
     * {@code keepBytes} in memory, or too little for a file.
     */
    static @Nullable Seal planSeal(StreamRoom room, long keepBytes, HistoryFileId fileId) {
        long excess = room.unsealedBytes() - keepBytes;
        if (excess <= 0 || !fillsRegularFile(room)) {
            return null;
        }
        // Seal the excess, but at least half of the memory allowance, within the size limits of a file.
        long bytes =
                Math.clamp(Math.max(excess, keepBytes / 2), ShardHistory.FILE_BYTES_MIN, ShardHistory.FILE_BYTES_MAX);
        return planOldestChunks(room, bytes, fileId, /* includesLastChunk= */ false);
    }

    /** Plans the seal of about this many bytes of a room that has a chunk to seal. */
    static Seal planOldestChunks(StreamRoom room, long bytes, HistoryFileId fileId, boolean includesLastChunk) {
        List<StreamEventChunk> oldestChunks = oldestChunks(room, Long.MAX_VALUE, bytes, includesLastChunk);
        long lastOffset = StoredStreamEvent.offset(oldestChunks.getLast().lastEvent());
        return new Seal(
                Bytes.of(room.name()),
                room.epoch,
                oldestChunks.getFirst().baseOffset,
                lastOffset,
                fileId,
                includesLastChunk);
    }

    /** Returns the oldest in-memory chunks that fit into one history file. */
    private static List<StreamEventChunk> oldestChunks(
            StreamRoom room, long lastOffset, long bytesMax, boolean includesLastChunk) {
        List<StreamEventChunk> oldestChunks = new ArrayList<>();
        long bytes = 0;
        int events = 0;
        int end = room.chunkCount() - (includesLastChunk ? 0 : 1);
        for (int at = room.sealedChunks; at < end && bytes < bytesMax; at++) {
            StreamEventChunk chunk = room.chunk(at);
            events += chunk.count();
            if (events > SealedHistoryFile.EVENTS_MAX
                    || oldestChunks.size() == SealedHistoryFile.CHUNKS_MAX
                    || StoredStreamEvent.offset(chunk.lastEvent()) > lastOffset) {
                break;
            }
            oldestChunks.add(chunk);
            bytes += chunk.bytes;
        }
        return oldestChunks;
    }

    /**
     * Plans the room's next reseal, or returns null if none is due.
     *
     * @param isDue selects among the files that have both removed and live events
     * @param target the id for the rewritten file
     */
    static @Nullable Reseal planReseal(
            StreamRoom room,
            Predicate<SealedHistoryFile> isDue,
            Predicate<HistoryFileId> isReadable,
            HistoryFileId target) {
        RoomHistoryFiles files = room.historyFiles;
        for (int at = 0; files != null && at < files.size(); at++) {
            SealedHistoryFile file = files.get(at);
            if (file.erasurePendingSince() != SealedHistoryFile.NEVER
                    && isDue.test(file)
                    && isReadable.test(file.id())) {
                return new Reseal(Bytes.of(room.name()), room.epoch, file.baseOffset(), file.id(), target);
            }
        }
        RoomConsumerGroups groups = room.groups;
        // No file of the room is due. Dead letters can be retained after they are trimmed, and keep their file alive.
        // Looks for one whose file may still contain other events (it is not isolated).
        long event = groups == null ? 0 : groups.retainedEvents().firstNotIsolated(isReadable);
        if (event == 0) {
            return null;
        }
        long offset = StoredStreamEvent.offset(event);
        HistoryFileId source = SealedEventReference.fileId(event);
        return ShardHistoryFileTable.find(room, offset, source) != null
                ? null
                : new Reseal(Bytes.of(room.name()), room.epoch, offset, source, target);
    }

    /** Executes {@link OperationType#ROOM_SEAL} or {@link OperationType#ROOM_RESEAL}. */
    void execute(long operation, OperationOutcome outcome) {
        if (store.journal.isOpen()) {
            throw new IllegalStateException("a seal, reseal or merge cannot be rolled back");
        }
        StreamRoom room = store.find(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        // A different epoch means that the room was recreated after the operation was planned.
        if (room == null || room.epoch != body.wrap(operation).getLong()) {
            outcome.markRejected(ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        if (tryExecute(room, operation)) {
            outcome.markApplied(room.epoch);
        }
    }

    /** Executes an operation whose epoch has been read. */
    private boolean tryExecute(StreamRoom room, long operation) {
        // A seal continues with its offsets and file id; a reseal with its offset and the source and target file ids.
        if (EncodedOperation.type(operation) == OperationType.ROOM_SEAL) {
            return trySeal(room, body.getLong(), body.getLong(), StreamOperationCodec.readFileId(body));
        }
        if (StreamOperationCodec.mergesFiles(operation)) {
            Merge merge = StreamOperationCodec.readMerge(Bytes.of(room.name()), body.wrap(operation));
            return RoomMergeExecutor.tryMerge(room, merge, fileTable, chunks.largeValues);
        }
        return tryReseal(
                room, body.getLong(), StreamOperationCodec.readFileId(body), StreamOperationCodec.readFileId(body));
    }

    /**
     * Moves the chunks in an offset range to a history file. Returns false if the plan no longer matches the room, or
     * the file id is in use.
     */
    private boolean trySeal(StreamRoom room, long encodedFirstOffset, long lastOffset, HistoryFileId id) {
        boolean includesLastChunk = encodedFirstOffset < 0;
        long firstOffset = includesLastChunk ? ~encodedFirstOffset : encodedFirstOffset;
        List<StreamEventChunk> oldestChunks = oldestChunks(room, lastOffset, CONTENT_BYTES_MAX, includesLastChunk);
        if (room.config.compacted()
                || oldestChunks.isEmpty()
                || oldestChunks.getFirst().baseOffset != firstOffset
                || fileTable.references.has(id)) {
            return false;
        }
        SealedHistoryFile file = buildOutline(oldestChunks).finish(room, id, chunks.largeValues);
        fileTable.references.store().add(id, file.contentLength(), target -> copyContent(oldestChunks, target));
        for (int i = 0; i < oldestChunks.size(); i++) {
            store.dropChunk(room, room.sealedChunks);
        }
        fileTable.add(room, file);
        fileTable.candidates.onRoomChanged(room);
        chunks.freeDropped(oldestChunks.size(), file.count());
        return true;
    }

    private HistoryFileOutlineWriter buildOutline(List<StreamEventChunk> oldestChunks) {
        HistoryFileOutlineWriter outline = new HistoryFileOutlineWriter();
        for (StreamEventChunk chunk : oldestChunks) {
            outline.addChunk(
                    chunk.baseOffset, StoredStreamEvent.idMillis(chunk.firstEvent()), chunk.count(), chunk.bytes);
            for (int at = 0; at < chunk.count(); at++) {
                addToOutline(chunk.event(at), outline);
            }
        }
        return outline;
    }

    private void addToOutline(long event, HistoryFileOutlineWriter outline) {
        boolean causal = StoredStreamEvent.hasAnyFlag(event, StoredStreamEvent.CAUSAL);
        outline.addEvent(
                StoredStreamEvent.flags(event),
                StoredStreamEvent.offset(event),
                StoredStreamEvent.idMillis(event),
                StoredStreamEvent.idNumber(event),
                StoredStreamEvent.appendTimeMillis(event),
                causal ? StoredStreamEvent.appendPosition(event) : 0,
                StoredStreamEvent.fieldsLength(event));
        for (int code : CAUSE_FIELDS) {
            if (causal && cursor.of(event).seek(code)) {
                outline.addCause(SealedHistoryFile.causeKey(code, cursor.valueHash(0)));
            }
        }
    }

    /** Copies the fields of the chunks' events, one after another. */
    private static void copyContent(List<StreamEventChunk> chunks, long target) {
        long at = target;
        for (StreamEventChunk chunk : chunks) {
            for (int i = 0; i < chunk.count(); i++) {
                long event = chunk.event(i);
                int length = StoredStreamEvent.fieldsLength(event);
                if (StoredStreamEvent.isLarge(event)) {
                    LargeValueAllocator.copy(StoredStreamEvent.largeValue(event), 0, length, at);
                } else {
                    StoredStreamEvent.copyFields(event, at);
                }
                at += length;
            }
        }
    }

    /**
     * Replaces the file {@code source} with an erased copy named {@code id}. Returns false if the room no longer uses
     * the source, or the id is in use.
     */
    private boolean tryReseal(StreamRoom room, long firstOffset, HistoryFileId source, HistoryFileId id) {
        SealedHistoryFile file = ShardHistoryFileTable.find(room, firstOffset, source);
        RoomConsumerGroups groups = room.groups;
        long from = file == null ? firstOffset : file.baseOffset();
        List<Long> deadLetters =
                groups == null ? List.of() : groups.retainedEvents().eventsSealedIn(source, from);
        if ((file == null && deadLetters.isEmpty()) || fileTable.references.has(id)) {
            return false;
        }
        // Walk the live ranges in file order and erase the gaps. Retained dead letters come first, because they were
        // trimmed from the start of the room.
        List<HistoryFileRange> erasedRanges = new ArrayList<>();
        int liveEnd = 0;
        for (long event : deadLetters) {
            liveEnd = markGapForErasure(
                    erasedRanges,
                    source,
                    liveEnd,
                    SealedEventReference.position(event),
                    SealedEventReference.length(event));
        }
        for (int chunk = 0; file != null && chunk < file.chunkCount(); chunk++) {
            for (outlineReader.of(file, chunk); outlineReader.next(); ) {
                liveEnd = file.isRemoved(outlineReader.index)
                        ? liveEnd
                        : markGapForErasure(
                                erasedRanges, source, liveEnd, outlineReader.position, outlineReader.length);
            }
        }
        int length = file != null ? file.contentLength() : SealedEventReference.contentLength(deadLetters.getFirst());
        var _ = markGapForErasure(erasedRanges, source, liveEnd, length, 0);
        fileTable.references.store().addCopyWithErasedRanges(id, source, length, erasedRanges);
        if (file != null) {
            fileTable.rename(file, id);
        }
        if (groups != null) {
            groups.retainedEvents().repointToFile(deadLetters, id, file == null);
        }
        return true;
    }

    /** Marks the gap between the previous live range and this range for erasure. Returns the end of this range. */
    private static int markGapForErasure(
            List<HistoryFileRange> erasedRanges, HistoryFileId source, int liveEnd, int position, int length) {
        if (position > liveEnd) {
            erasedRanges.add(new HistoryFileRange(source, liveEnd, position - liveEnd));
        }
        return position + length;
    }
}
