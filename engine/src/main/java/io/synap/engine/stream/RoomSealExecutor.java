package io.synap.engine.stream;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.stream.StoredStreamEvent.SealedEventReference;
import io.synap.engine.tiering.RoomRuns;
import io.synap.engine.tiering.RunOutlineReader;
import io.synap.engine.tiering.RunOutlineWriter;
import io.synap.engine.tiering.SealedRun;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.StreamEventFieldFormat;
import io.synap.protocol.operation.StreamOperation.Reseal;
import io.synap.protocol.operation.StreamOperation.Seal;
import io.synap.protocol.operation.StreamOperationCodec;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Plans and executes the operations that seal and reseal events. Confined to its shard's lock. */
final class RoomSealExecutor {
    /** No chunk is added to a run of this size, whatever the operation says. */
    private static final long CONTENT_BYTES_MAX = 64 << 20;

    private static final int[] CAUSE_FIELDS = {
        StreamEventFieldFormat.CORRELATION_ID, StreamEventFieldFormat.CAUSATION_ID
    };

    private final ShardStreamStore space;
    private final StreamChunkAllocator chunks;
    private final ShardRunTable table;
    private final OperationBodyReader body = new OperationBodyReader();
    private final RunOutlineReader reader = new RunOutlineReader();
    private final StreamEventFieldCursor cursor = new StreamEventFieldCursor();

    RoomSealExecutor(ShardStreamStore space, StreamChunkAllocator chunks, ShardRunTable table) {
        this.space = space;
        this.chunks = chunks;
        this.table = table;
    }

    /** Whether a room has opted in, and has enough events for a run before its last chunk. */
    static boolean isSealable(StreamRoom room) {
        return room.config.memoryBytes() != 0
                && !room.config.compacted()
                && room.unsealedBytes() > ShardHistory.RUN_BYTES_MIN
                && room.unsealedBytes() - room.chunk(room.chunkCount() - 1).bytes >= ShardHistory.RUN_BYTES_MIN;
    }

    /** See {@link ShardHistory#nextSeal}. */
    static @Nullable Seal nextSeal(StreamRoom room, long keepBytes, RunId run) {
        long excess = room.unsealedBytes() - keepBytes;
        if (excess <= 0 || !isSealable(room)) {
            return null;
        }
        long bytes =
                Math.clamp(Math.max(excess, keepBytes / 2), ShardHistory.RUN_BYTES_MIN, ShardHistory.RUN_BYTES_MAX);
        List<StreamEventChunk> oldest = oldest(room, Long.MAX_VALUE, bytes);
        long lastOffset = StoredStreamEvent.offset(oldest.getLast().lastEvent());
        return new Seal(Bytes.of(room.name()), room.epoch, oldest.getFirst().baseOffset, lastOffset, run);
    }

    /** The oldest chunks in memory that fit into a run, without the last one. */
    private static List<StreamEventChunk> oldest(StreamRoom room, long lastOffset, long bytesMax) {
        List<StreamEventChunk> oldest = new ArrayList<>();
        long bytes = 0;
        int events = 0;
        for (int at = room.sealedChunks; at < room.chunkCount() - 1 && bytes < bytesMax; at++) {
            StreamEventChunk chunk = room.chunk(at);
            events += chunk.count();
            if (events > SealedRun.EVENTS_MAX
                    || oldest.size() == SealedRun.CHUNKS_MAX
                    || StoredStreamEvent.offset(chunk.lastEvent()) > lastOffset) {
                break;
            }
            oldest.add(chunk);
            bytes += chunk.bytes;
        }
        return oldest;
    }

    /** See {@link ShardHistory#nextReseal}. */
    static @Nullable Reseal nextReseal(StreamRoom room, long removedBefore, Predicate<RunId> isReadable, RunId target) {
        RoomRuns runs = room.runs;
        for (int at = 0; runs != null && at < runs.size(); at++) {
            SealedRun run = runs.get(at);
            if (run.removedAt() < removedBefore && isReadable.test(run.id())) {
                return new Reseal(Bytes.of(room.name()), room.epoch, run.baseOffset(), run.id(), target);
            }
        }
        RoomConsumerGroups groups = room.groups;
        long event = groups == null ? 0 : groups.kept().firstNotIsolated();
        if (event == 0) {
            return null;
        }
        long offset = StoredStreamEvent.offset(event);
        RunId source = SealedEventReference.run(event);
        return ShardRunTable.find(room, offset, source) != null || !isReadable.test(source)
                ? null
                : new Reseal(Bytes.of(room.name()), room.epoch, offset, source, target);
    }

    /** Executes {@link OperationType#ROOM_SEAL} or {@link OperationType#ROOM_RESEAL}. */
    void execute(long operation, OperationOutcome outcome) {
        StreamRoom room = space.find(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
        if (room == null || room.epoch != body.of(operation).getLong()) {
            outcome.rejected(ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        long firstOffset = body.getLong();
        boolean applied = EncodedOperation.type(operation) == OperationType.ROOM_SEAL
                ? seal(room, firstOffset, body.getLong(), StreamOperationCodec.readRun(body))
                : reseal(room, firstOffset, StreamOperationCodec.readRun(body), StreamOperationCodec.readRun(body));
        if (applied) {
            outcome.applied(room.epoch);
        }
    }

    private boolean seal(StreamRoom room, long firstOffset, long lastOffset, RunId id) {
        List<StreamEventChunk> oldest = oldest(room, lastOffset, CONTENT_BYTES_MAX);
        if (room.config.compacted()
                || oldest.isEmpty()
                || oldest.getFirst().baseOffset != firstOffset
                || table.references.has(id)) {
            return false;
        }
        SealedRun run = outline(oldest).finish(room, id, chunks.larges);
        table.references.store().add(id, run.contentLength(), target -> copyContent(oldest, target));
        for (int i = 0; i < oldest.size(); i++) {
            space.dropChunk(room, room.sealedChunks);
        }
        table.add(room, run);
        chunks.freeDropped(oldest.size(), run.count());
        return true;
    }

    private RunOutlineWriter outline(List<StreamEventChunk> oldest) {
        RunOutlineWriter outline = new RunOutlineWriter();
        for (StreamEventChunk chunk : oldest) {
            outline.addChunk(
                    chunk.baseOffset, StoredStreamEvent.idMillis(chunk.firstEvent()), chunk.count(), chunk.bytes);
            for (int at = 0; at < chunk.count(); at++) {
                add(chunk.event(at), outline);
            }
        }
        return outline;
    }

    private void add(long event, RunOutlineWriter outline) {
        boolean causal = StoredStreamEvent.has(event, StoredStreamEvent.CAUSAL);
        outline.addEvent(
                StoredStreamEvent.flags(event),
                StoredStreamEvent.offset(event),
                StoredStreamEvent.idMillis(event),
                StoredStreamEvent.idNumber(event),
                StoredStreamEvent.time(event),
                causal ? StoredStreamEvent.place(event) : 0,
                StoredStreamEvent.fieldsLength(event));
        for (int code : CAUSE_FIELDS) {
            if (causal && cursor.of(event).seek(code)) {
                outline.addCause(SealedRun.causeKey(code, cursor.valueHash(0)));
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
                    LargeValueAllocator.copy(StoredStreamEvent.pieces(event), 0, length, at);
                } else {
                    StoredStreamEvent.copyFields(event, at);
                }
                at += length;
            }
        }
    }

    private boolean reseal(StreamRoom room, long firstOffset, RunId source, RunId id) {
        SealedRun run = ShardRunTable.find(room, firstOffset, source);
        RoomConsumerGroups groups = room.groups;
        long from = run == null ? firstOffset : run.baseOffset();
        List<Long> letters = groups == null ? List.of() : groups.kept().sealedIn(source, from);
        if ((run == null && letters.isEmpty()) || table.references.has(id)) {
            return false;
        }
        // Dead letters were trimmed, so they are before the room's events.
        List<RunRange> erased = new ArrayList<>();
        int end = 0;
        for (long event : letters) {
            end = keep(erased, source, end, SealedEventReference.position(event), SealedEventReference.length(event));
        }
        for (int chunk = 0; run != null && chunk < run.chunkCount(); chunk++) {
            for (reader.of(run, chunk); reader.next(); ) {
                end = run.isRemoved(reader.index) ? end : keep(erased, source, end, reader.position, reader.length);
            }
        }
        int length = run != null ? run.contentLength() : SealedEventReference.contentLength(letters.getFirst());
        var _ = keep(erased, source, end, length, 0);
        table.references.store().addErased(id, source, length, erased);
        if (run != null) {
            table.rename(run, id);
        }
        if (groups != null) {
            groups.kept().moveTo(letters, id, run == null);
        }
        return true;
    }

    /** Erases everything between the last kept range and this one; returns the end of this one. */
    private static int keep(List<RunRange> erased, RunId source, int end, int position, int length) {
        if (position > end) {
            erased.add(new RunRange(source, end, position - end));
        }
        return position + length;
    }
}
