package io.synap.engine.stream;

import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.memory.PagePool;
import io.synap.engine.tiering.HistoryFileReferences;
import io.synap.engine.tiering.RoomHistoryFiles;
import io.synap.engine.tiering.SealCandidates;
import io.synap.engine.tiering.SealedCauseIndex;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.tiering.HistoryFileId;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the history files of a shard's rooms: adds and removes files and their events, and maintains the counters and
 * indexes. Confined to its shard's lock, except the counters.
 *
 * <p>A history file holds the fields of old (<em>sealed</em>) events on disk, and its <em>outline</em> describes them
 * in memory. A <em>reseal</em> rewrites a file to erase removed events.
 */
final class ShardHistoryFileTable {
    private static final int FREED_PER_SLICE = 64;

    /** The reference counts of the files, which rooms, their copies and retained dead letters can share. */
    final HistoryFileReferences references;

    final SealedFieldReader fieldReader;
    final DecodedChunkCache decodedChunks;

    /** The index of sealed events by correlation_id and causation_id. It covers only database 0. */
    final SealedCauseIndex<StreamRoom> causes = new SealedCauseIndex<>(room -> room.database() == 0);

    /** The rooms that may need a seal or reseal. */
    final SealCandidates<StreamRoom> candidates =
            new SealCandidates<>(this::sealableBytes, RoomSealExecutor::fillsRegularFile, this::isAboveLimit);

    /** The rooms that may have small files to merge. */
    final RoomMergePlanner merges = new RoomMergePlanner();

    final SingleWriterCounter fileCount = new SingleWriterCounter();
    final SingleWriterCounter events = new SingleWriterCounter();
    final SingleWriterCounter bytes = new SingleWriterCounter();
    final SingleWriterCounter outlineBytes = new SingleWriterCounter();

    private final ShardStreamStore store;
    private final StreamChunkAllocator chunks;
    private final CopyOnWriteUnitRegistry units;
    private final UndoJournal journal;
    /** Removed files whose outlines an open shard image has yet to read. */
    private final ArrayDeque<SealedHistoryFile> retiredFiles = new ArrayDeque<>();

    /** The time of the current operation. */
    long now;

    /** The {@code memoryBytes} of a room that has none. It affects only which seals are planned, never the state. */
    ToLongFunction<StreamRoom> defaultMemoryBytes = _ -> 0;

    ShardHistoryFileTable(ShardStreamStore store, StreamChunkAllocator chunks, PagePool pool) {
        this.store = store;
        this.chunks = chunks;
        this.units = chunks.units;
        this.journal = chunks.journal;
        this.references = new HistoryFileReferences(units, journal);
        this.fieldReader = new SealedFieldReader(references, chunks.largeValues);
        this.decodedChunks = new DecodedChunkCache(pool);
    }

    long memoryBytes(StreamRoom room) {
        if (room.config.compacted()) {
            return 0;
        }
        return room.config.memoryBytes() != 0 ? room.config.memoryBytes() : defaultMemoryBytes.applyAsLong(room);
    }

    private long sealableBytes(StreamRoom room) {
        long unsealed = room.unsealedBytes();
        return unsealed < ShardHistory.SMALL_FILE_BYTES_MIN || memoryBytes(room) == 0 ? 0 : unsealed;
    }

    private boolean isAboveLimit(StreamRoom room) {
        long limit = memoryBytes(room);
        return limit != 0 && room.unsealedBytes() > limit && RoomSealExecutor.fillsRegularFile(room);
    }

    /** Appends a history file to its room. */
    void add(StreamRoom room, SealedHistoryFile file) {
        RoomHistoryFiles files = room.historyFiles == null ? new RoomHistoryFiles() : room.historyFiles;
        room.historyFiles = files;
        files.add(file);
        retain(file);
        index(room, file);
        if (journal.isOpen()) {
            journal.add(() -> {
                unlink(room, files, file);
                retire(file);
            });
        }
    }

    /** Replaces this many consecutive files of a room, from an index on, with the result of their merge. */
    void replace(StreamRoom room, int index, int count, SealedHistoryFile merged) {
        RoomHistoryFiles files = Objects.requireNonNull(room.historyFiles);
        List<SealedHistoryFile> sources =
                IntStream.range(index, index + count).mapToObj(files::get).toList();
        files.replace(index, count, merged);
        for (SealedHistoryFile source : sources) {
            unindex(room, source);
            release(room, source);
            retire(source);
        }
        retain(merged);
        index(room, merged);
        merges.add(room, merged);
    }

    private void retain(SealedHistoryFile file) {
        references.retain(file.id(), file.contentLength());
        units.add(file);
    }

    /** Adds a file of a room to the totals and the indexes, and to the candidates for a reseal or a merge. */
    private void index(StreamRoom room, SealedHistoryFile file) {
        causes.add(room, file);
        updateCounters(room, file, 1);
        if (file.erasurePendingSince() != SealedHistoryFile.NEVER) {
            candidates.markResealable(room);
        }
        if (file.bytes() < ShardHistory.FILE_BYTES_MIN) {
            merges.add(room, file);
        }
    }

    private void unindex(StreamRoom room, SealedHistoryFile file) {
        causes.remove(file);
        updateCounters(room, file, -1);
    }

    /** Removes a room's first history file with its events, or any file without events. */
    void remove(StreamRoom room, SealedHistoryFile file) {
        RoomHistoryFiles files = Objects.requireNonNull(room.historyFiles);
        unlink(room, files, file);
        release(room, file);
        if (!journal.isOpen()) {
            retire(file);
            return;
        }
        journal.add(new UndoJournal.Entry() {
            @Override
            public void rollBack() {
                room.historyFiles = files;
                files.reinsert(file);
                index(room, file);
            }

            @Override
            public void commit() {
                retire(file);
            }
        });
    }

    private void unlink(StreamRoom room, RoomHistoryFiles files, SealedHistoryFile file) {
        files.remove(file);
        if (files.size() == 0) {
            room.historyFiles = null;
            merges.remove(room);
        }
        unindex(room, file);
    }

    private void release(StreamRoom room, SealedHistoryFile file) {
        references.release(file.id());
        // The file is still referenced, for example by dead letters, so the removed events may need erasing.
        if (references.has(file.id())) {
            candidates.markResealable(room);
        }
    }

    /** Frees the outline of a removed file, after the open images have read it. */
    private void retire(SealedHistoryFile file) {
        units.detach(file);
        if (units.isNeeded(file)) {
            retiredFiles.add(file);
        } else {
            free(file);
        }
    }

    /** Adds a file to the room's and the shard's totals ({@code sign} 1), or subtracts it (-1). */
    private void updateCounters(StreamRoom room, SealedHistoryFile file, int sign) {
        countEvents(room, (long) sign * file.count(), sign * file.bytes());
        room.sealedChunks += sign * file.chunkCount();
        fileCount.add(sign);
        outlineBytes.add(sign * file.usedBytes());
        store.addUsedBytes(sign * file.usedBytes());
    }

    private void countEvents(StreamRoom room, long count, long eventBytes) {
        room.length += count;
        room.bytes += eventBytes;
        events.add(count);
        bytes.add(eventBytes);
    }

    private void free(SealedHistoryFile file) {
        units.remove(file);
        chunks.largeValues.disown(file.outline());
    }

    /** Removes consecutive events of a decoded chunk. A chunk or history file that becomes empty is removed too. */
    void removeEvents(StreamEventChunk chunk, int index, int count) {
        StreamRoom room = chunk.room;
        SealedHistoryFile file = Objects.requireNonNull(chunk.historyFile);
        units.beforeChange(file);
        int chunkIndex = file.chunkOf(chunk.baseOffset);
        long bytesBefore = file.bytes();
        for (int i = 0; i < count; i++) {
            long event = chunk.event(index);
            int eventIndex = SealedEventReference.index(event);
            long eventBytes = StoredStreamEvent.bytes(event);
            if (journal.isOpen()) {
                journal.add(file.removalBeforeImage(chunkIndex, eventIndex, eventBytes));
            }
            file.remove(chunkIndex, eventIndex, eventBytes, now);
            decodedChunks.remove(chunk, index);
        }
        long removedBytes = bytesBefore - file.bytes();
        int removedChunks = chunk.count() == 0 ? 1 : 0;
        onFileChanged(room, file, -count, -removedBytes, -removedChunks);
        if (journal.isOpen()) {
            journal.add(() -> {
                onFileChanged(room, file, count, removedBytes, removedChunks);
                decodedChunks.clear();
            });
        }
        if (file.count() == 0) {
            remove(room, file);
        } else {
            candidates.markResealable(room);
        }
    }

    /** Adds the changes of a file's events, bytes and chunks to the totals. */
    private void onFileChanged(StreamRoom room, SealedHistoryFile file, int count, long eventBytes, int chunkCount) {
        RoomHistoryFiles files = Objects.requireNonNull(room.historyFiles);
        files.onEventsChanged(count, eventBytes);
        countEvents(room, count, eventBytes);
        if (chunkCount != 0) {
            files.onChunksChanged(file, chunkCount);
            room.sealedChunks += chunkCount;
        }
    }

    /** Returns the room's history file that covers the offset, or null if there is none or it has another id. */
    static @Nullable SealedHistoryFile find(StreamRoom room, long offset, HistoryFileId id) {
        RoomHistoryFiles files = room.historyFiles;
        int fileIndex = files == null ? -1 : files.fileIndexOf(offset);
        return files != null && fileIndex >= 0 && files.get(fileIndex).id().equals(id) ? files.get(fileIndex) : null;
    }

    /** Switches a history file to the id of its resealed copy, in which removed events are erased. */
    void rename(SealedHistoryFile file, HistoryFileId id) {
        units.beforeChange(file);
        references.retain(id, file.contentLength());
        references.release(file.id());
        file.markResealed(id);
        decodedChunks.clear();
    }

    /** Does a small part of the housekeeping; returns true if there is more to do. */
    boolean reclaimMemory() {
        fieldReader.free();
        if (fileCount.get() == 0) {
            decodedChunks.clear();
        }
        int freed = 0;
        for (; freed < FREED_PER_SLICE && !retiredFiles.isEmpty() && !units.isNeeded(retiredFiles.element()); freed++) {
            free(retiredFiles.remove());
        }
        return references.releaseUnused() || freed == FREED_PER_SLICE;
    }

    /** Removes everything. Must be called before the large values are freed. */
    void reset() {
        fieldReader.free();
        decodedChunks.clear();
        references.clear();
        causes.clear();
        candidates.clear();
        merges.clear();
        retiredFiles.clear();
        fileCount.reset();
        events.reset();
        bytes.reset();
        outlineBytes.reset();
    }
}
