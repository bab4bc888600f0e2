package io.synap.engine.stream;

import io.synap.engine.family.UndoJournal;

/**
 * The fields of a room before its first change in a transaction. Confined to its shard's lock. The room's events, files
 * and groups have their own journal entries. Those are later ones, so they are restored before this one.
 */
final class RoomBeforeImage implements UndoJournal.Entry {
    /** The approximate size of the copied fields. */
    static final int BYTES = 112;

    private final StreamRoom room;
    private final StreamRoom.Config config;
    private final long expiresAt;
    private final long retentionDeadline;
    private final boolean isCompactionPending;
    private final long compactedFrom;
    private final long nextOffset;
    private final boolean skipPending;
    private final long lastIdMillis;
    private final long lastIdNumber;
    private final long maxDeletedIdMillis;
    private final long maxDeletedIdNumber;
    private final long entriesAdded;
    private final long trimmedTo;
    private final long length;
    private final long bytes;

    RoomBeforeImage(StreamRoom room) {
        this.room = room;
        this.config = room.config;
        this.expiresAt = room.expiresAt;
        this.retentionDeadline = room.retentionDeadline;
        this.isCompactionPending = room.isCompactionPending;
        this.compactedFrom = room.compactedFrom;
        this.nextOffset = room.nextOffset;
        this.skipPending = room.skipPending;
        this.lastIdMillis = room.lastIdMillis;
        this.lastIdNumber = room.lastIdNumber;
        this.maxDeletedIdMillis = room.maxDeletedIdMillis;
        this.maxDeletedIdNumber = room.maxDeletedIdNumber;
        this.entriesAdded = room.entriesAdded;
        this.trimmedTo = room.trimmedTo;
        this.length = room.length;
        this.bytes = room.bytes;
    }

    @Override
    public void rollBack() {
        room.config = config;
        room.compactedFrom = compactedFrom;
        room.nextOffset = nextOffset;
        room.skipPending = skipPending;
        room.lastIdMillis = lastIdMillis;
        room.lastIdNumber = lastIdNumber;
        room.maxDeletedIdMillis = maxDeletedIdMillis;
        room.maxDeletedIdNumber = maxDeletedIdNumber;
        room.entriesAdded = entriesAdded;
        room.trimmedTo = trimmedTo;
        room.length = length;
        room.bytes = bytes;
        ShardStreamStore store = room.store();
        store.roomIndex().expireAt(room, expiresAt);
        store.retention.scheduleAgeTrim(room, retentionDeadline);
        store.retention.compactor.setPending(room, isCompactionPending);
        store.historyFiles.candidates.onRoomChanged(room);
    }
}
