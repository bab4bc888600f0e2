package io.synap.engine;

import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.kv.BTreeImageWriter;
import io.synap.engine.kv.HashTableSegment;
import io.synap.engine.kv.KeyCopyOnWriteListener;
import io.synap.engine.kv.KeyHashTable;
import io.synap.engine.kv.KeySpace;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LazyFreedKeySpace;
import io.synap.engine.memory.OutOfOffHeapMemoryError;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.ShardImageOverrunException;
import io.synap.protocol.tiering.HistoryFileId;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A point-in-time snapshot (an image) of a shard at one log sequence number. It is read in small slices while the shard
 * continues to change. {@link #next} and {@link #close} are confined to one thread and take the shard's lock;
 * everything else is confined to that lock. The {@code long} values {@code entry} and {@code segment} are native
 * addresses.
 *
 * <p>The reader scans the hash table's segments in hash order. An unread entry is saved (copied) before it changes; its
 * replacement has a later version than the image, so the reader skips it. Entries can move within a partly read
 * segment, so the first change saves the rest of that segment and marks it as read. A split copies the mark to both
 * halves, and segments are not merged meanwhile. A rollback restores an entry with its old version, after it was saved.
 * The reader remembers that version, and skips the entry.
 *
 * <p>If the reader is so slow that the saved items reach their limit, the image fails with an overrun; the writer never
 * fails. When a database is flushed, its table is detached instead of copied, and the image reads it there if its size
 * is within that limit.
 *
 * <p>For a large collection, only the B-tree roots are captured under the lock. Its content is written in chunks
 * without the lock.
 *
 * <p>After the keys, the {@link CopyOnWriteUnit}s (separately copied parts) of queues, streams and other data types are
 * read in the same way.
 */
final class CopyOnWriteShardImage implements ShardImage, CopyOnWriteUnitRegistry.Reader {
    /**
     * The maximum number of a database's hash table segments scanned per slice, which bounds the time under the lock.
     */
    private static final int SLICE_SEGMENTS_MAX = 4;

    /** The default limit of saved, unread bytes. A shard may save half of its size if that is more. */
    static final long SAVED_BYTES_MAX = 64L << 20;

    /** The cap on that limit for large shards, because the memory budget does not count saved items. */
    private static final long SAVED_BYTES_CAP = 1L << 30;

    /**
     * The limit for retained large values, as a multiple of the base limit of saved bytes. Large values are not copied
     * but referenced, which keeps them in memory after their deletion. The image fails only if both the deleted values
     * that readers keep alive and the data that this image has saved exceed this limit. The saved data alone does not
     * decide, because most of it can still be live.
     */
    private static final int RETAINED_BYTES_FACTOR = 16;

    private static final int SLICE_BYTES = 192 << 10;
    private static final int SLICE_ENTRIES_MAX = 512;

    /** The approximate heap size of a restored entry's version in a set. */
    private static final int RESTORED_VERSION_BYTES = 64;

    /** The maximum size of one entry in a slice. */
    private static final int ITEM_BYTES_MAX = ShardImageBuffer.VERSION_BYTES
            + EncodedOperation.PREFIX_BYTES_MAX
            + EncodedOperation.KEY_BYTES_MAX
            + KeyValueEntry.INLINE_VALUE_BYTES_MAX
            + 1;

    private final Shard shard;
    private final ShardDatabases databases;
    private final List<DatabaseCursor> cursors = new ArrayList<>();
    private final CopyOnWriteUnitRegistry units;
    private final int unitReaderSlot;
    private final long savedBytesMax;
    private final long retainedBytesMax;
    private final long sequence;
    private final long time;

    /** The on-disk stream history files that the image refers to, with their content sizes. */
    private final Map<HistoryFileId, Integer> historyFiles;

    /**
     * The shard's count of changes that bypass copy-on-write, such as a reset, when the image was opened. The image
     * fails if that count changes.
     */
    private final long invalidationsAtOpen;

    private final ShardImageBuffer slice;
    private final BTreeImageWriter treeWriter = new BTreeImageWriter();

    /** The buffers of saved items. The last buffer is being filled. */
    private final Deque<ShardImageBuffer> savedBuffers = new ArrayDeque<>();

    private long savedBytes;
    private boolean isOverrun;
    /** The index of the next cursor to read. */
    private int cursorIndex;
    /** The next unit to read; -1 after the last one. */
    private int nextUnit;

    private boolean closed;

    /** Opens an image; the caller holds the lock. */
    CopyOnWriteShardImage(Shard shard, ShardDatabases databases, CopyOnWriteUnitRegistry units, long savedBytesMax) {
        this.shard = shard;
        this.databases = databases;
        this.savedBytesMax = scaledSaveLimit(savedBytesMax, shard.usedBytes());
        this.retainedBytesMax = RETAINED_BYTES_FACTOR * savedBytesMax;
        this.sequence = shard.sequence();
        this.time = shard.time();
        this.historyFiles = shard.streams().history().files();
        this.invalidationsAtOpen = shard.imageInvalidations;
        for (int number = 0; number < EncodedOperation.DATABASES; number++) {
            // Each cursor occupies one of its database's few listener slots. Database 0 gets a cursor even if it is
            // empty, so that its slots limit the number of open images.
            if (number == 0 || databases.keyCount(number) > 0) {
                cursors.add(new DatabaseCursor(databases.get(number).keys, number));
            }
        }
        this.slice = new ShardImageBuffer(SLICE_BYTES);
        this.units = units;
        cursors.forEach(cursor -> cursor.keys.images.add(cursor, cursor.listenerSlot));
        this.unitReaderSlot = units.open(this);
    }

    static long scaledSaveLimit(long bytesMin, long usedBytes) {
        return Math.max(bytesMin, Math.min(usedBytes / 2, SAVED_BYTES_CAP));
    }

    @Override
    public long sequence() {
        return sequence;
    }

    @Override
    public long time() {
        return time;
    }

    @Override
    public Map<HistoryFileId, Integer> historyFiles() {
        return historyFiles;
    }

    /** Passes the next batch of items to the sink. Returns false when the image is complete. */
    @Override
    public boolean next(Sink sink) throws IOException {
        @Nullable ShardImageBuffer savedBuffer;
        boolean writesTree;
        shard.lock();
        try {
            if (!isOverrun && (exceedsRetainedBytesLimit() || shard.imageInvalidations != invalidationsAtOpen)) {
                cancelAsOverrun();
            }
            if (isOverrun) {
                throw new ShardImageOverrunException("the image of shard " + shard.index() + " at sequence " + sequence
                        + " was cancelled: too much changed before it was read");
            }
            // Each call emits one buffer. Full buffers of saved items go first, to free their memory; then pending
            // B-trees, then the next slice of the scan, and finally the partly filled buffer.
            ShardImageBuffer oldestSavedBuffer = savedBuffers.peek();
            boolean hasNoBacklog =
                    oldestSavedBuffer == null || (savedBuffers.size() == 1 && !hasReachedSliceSize(oldestSavedBuffer));
            writesTree = hasNoBacklog && treeWriter.hasMore();
            boolean hasSlice = writesTree || (hasNoBacklog && fillSlice());
            savedBuffer = hasSlice ? null : savedBuffers.poll();
            if (!hasSlice && savedBuffer == null) {
                return treeWriter.hasMore();
            }
        } finally {
            shard.unlock();
        }
        if (writesTree) {
            treeWriter.write(slice);
        }
        if (savedBuffer == null) {
            slice.drain(sink);
            return true;
        }
        long savedBufferBytes = savedBuffer.bytes();
        try (savedBuffer) {
            savedBuffer.drain(sink);
        }
        shard.lock();
        savedBytes -= savedBufferBytes;
        shard.unlock();
        return true;
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        shard.lock();
        try {
            cursors.forEach(DatabaseCursor::close);
            units.close(unitReaderSlot);
            treeWriter.close();
            savedBuffers.forEach(ShardImageBuffer::close);
            savedBuffers.clear();
        } finally {
            shard.unlock();
        }
        slice.close();
    }

    private void cancelAsOverrun() {
        isOverrun = true;
        treeWriter.releaseQueued();
        savedBuffers.forEach(ShardImageBuffer::close);
        savedBuffers.clear();
    }

    /** Reads the next slice; false at the end. */
    private boolean fillSlice() {
        while (cursorIndex < cursors.size() && cursors.get(cursorIndex).scanIntoSlice()) {
            cursorIndex++;
        }
        boolean scanFinished = cursorIndex == cursors.size();
        if (scanFinished && nextUnit >= 0) {
            nextUnit = units.read(unitReaderSlot, nextUnit, slice, SLICE_BYTES);
        }
        return !scanFinished || nextUnit >= 0 || !slice.isEmpty();
    }

    @Override
    public void save(CopyOnWriteUnit unit) {
        ShardImageBuffer items = isOverrun ? null : reserveBufferOrCancel(units.bytesOf(unit));
        if (items != null) {
            units.write(unit, items);
        }
    }

    /**
     * Returns a buffer with capacity for this many bytes. If the limit is reached or memory is exhausted, it cancels
     * the image and returns null.
     */
    private @Nullable ShardImageBuffer reserveBufferOrCancel(long bytes) {
        ShardImageBuffer last = savedBuffers.peekLast();
        if (last != null && !hasReachedSliceSize(last) && last.bytes() - last.used() >= bytes) {
            return last;
        }
        ShardImageBuffer items = savedBytes + bytes > savedBytesMax || exceedsRetainedBytesLimit()
                ? null
                : tryAllocateBuffer(Math.max(bytes, SLICE_BYTES));
        if (items == null) {
            cancelAsOverrun();
            return null;
        }
        savedBuffers.add(items);
        savedBytes += items.bytes();
        return items;
    }

    /**
     * Whether a buffer's items, together with the large values that they reference, have reached the size of a slice.
     * Large values take little space in the buffer, but stay in memory until they are read.
     */
    private static boolean hasReachedSliceSize(ShardImageBuffer items) {
        return items.heldBytes() >= SLICE_BYTES;
    }

    /** Whether the image keeps too many deleted large values in memory; see {@link #RETAINED_BYTES_FACTOR}. */
    private boolean exceedsRetainedBytesLimit() {
        return databases.sum(keys -> keys.largeValues.retainedBytes()) > retainedBytesMax
                && savedBuffers.stream().mapToLong(ShardImageBuffer::heldBytes).sum() > retainedBytesMax;
    }

    private static @Nullable ShardImageBuffer tryAllocateBuffer(long bytes) {
        try {
            return new ShardImageBuffer(bytes);
        } catch (OutOfOffHeapMemoryError e) {
            return null;
        }
    }

    private boolean sliceHasCapacity() {
        return !hasReachedSliceSize(slice) && slice.bytes() - slice.used() >= ITEM_BYTES_MAX;
    }

    private static long itemBytes(long entry) {
        // A large value is only referenced. A packed collection needs one more byte for its encoding flags.
        return ShardImageBuffer.itemBytes(
                deadlineFlag(entry),
                KeyValueEntry.keyLength(entry),
                KeyValueEntry.isLarge(entry)
                        ? 0
                        : KeyValueEntry.valueLength(entry) + (KeyValueEntry.isString(entry) ? 0 : 1));
    }

    private static int deadlineFlag(long entry) {
        return KeyValueEntry.hasDeadline(entry) ? OperationFlags.HAS_DEADLINE : 0;
    }

    /** Reads the keys of one database, under the number that the database had when the image was opened. */
    private final class DatabaseCursor implements KeyCopyOnWriteListener {
        private final KeySpace keys;
        private final int database;

        /** The number that this cursor stores in a segment to record that the segment needs no further reading. */
        private final long readMarker;

        private final int listenerSlot;

        /** The first hash of the next segment to read. */
        private long nextSegmentHash;

        /** The next slot to read in the current segment; above 0 only while that segment is partly read. */
        private int nextSlot;

        private boolean scanFinished;
        /** The database's table, or a table that was detached. */
        private KeyHashTable table;

        /** The content of the database before it was flushed, retained for this cursor; null if there is none. */
        private @Nullable LazyFreedKeySpace detached;
        /** Whether this cursor is registered as a listener for changes. */
        private boolean isRegistered = true;

        /** The versions of the saved entries that a rollback has restored in unread segments. */
        private final Set<Long> restoredVersions = new HashSet<>();

        DatabaseCursor(KeySpace keys, int database) {
            this.keys = keys;
            this.database = database;
            this.table = keys.table;
            this.readMarker = keys.images.newMark();
            this.listenerSlot = keys.images.findFreeSlot();
        }

        /**
         * Saves the entries that the image still needs from a segment in which an entry is about to be replaced, or added
         * if {@code entry} is 0.
         */
        @Override
        public void beforeChange(long segment, long entry) {
            if (scanFinished || isOverrun || isSegmentRead(segment)) {
                return;
            }
            if (nextSlot > 0 && HashTableSegment.start(segment) == nextSegmentHash) {
                for (int slotIndex = nextSlot; slotIndex < HashTableSegment.SLOTS && !isOverrun; slotIndex++) {
                    long slot = HashTableSegment.slot(segment, slotIndex);
                    if (slot != 0) {
                        save(HashTableSegment.entry(slot));
                    }
                }
                HashTableSegment.setMark(segment, listenerSlot, readMarker);
            } else if (entry != 0) {
                save(entry);
            }
        }

        /**
         * Called when the database's whole content, of this size in bytes, was detached. Later changes no longer affect
         * this cursor. If the size is within the limit, the old content is kept until the image has read it.
         */
        @Override
        public void onDetached(LazyFreedKeySpace old, long bytes) {
            isRegistered = false;
            if (scanFinished || isOverrun) {
                return;
            }
            if (savedBytes + bytes > savedBytesMax) {
                cancelAsOverrun();
                return;
            }
            old.retain();
            detached = old;
            table = old.table;
        }

        @Override
        public void onReattached() {
            isRegistered = true;
            table = keys.table;
            if (detached != null) {
                detached.release();
                detached = null;
            }
        }

        @Override
        public void onRestored(long segment, long entry) {
            if (scanFinished || isOverrun || isSegmentRead(segment) || !isInImage(entry)) {
                return;
            }
            restoredVersions.add(KeyValueEntry.version(entry));
            savedBytes += RESTORED_VERSION_BYTES;
            if (savedBytes > savedBytesMax) {
                cancelAsOverrun();
            }
        }

        /** Whether an entry has never changed since the image's sequence. */
        private boolean isInImage(long entry) {
            long version = KeyValueEntry.version(entry);
            return version <= sequence && (restoredVersions.isEmpty() || !restoredVersions.contains(version));
        }

        private boolean isSegmentRead(long segment) {
            return Long.compareUnsigned(HashTableSegment.start(segment), nextSegmentHash) < 0
                    || HashTableSegment.mark(segment, listenerSlot) == readMarker;
        }

        /** Adds the next keys to the slice. Returns whether all keys are read. */
        boolean scanIntoSlice() {
            int entries = 0;
            int segments = 0;
            while (!scanFinished
                    && entries < SLICE_ENTRIES_MAX
                    && segments < SLICE_SEGMENTS_MAX
                    && sliceHasCapacity()) {
                long segment = table.segment(nextSegmentHash);
                if (HashTableSegment.mark(segment, listenerSlot) == readMarker) {
                    nextSlot = HashTableSegment.SLOTS;
                }
                while (nextSlot < HashTableSegment.SLOTS && entries < SLICE_ENTRIES_MAX && sliceHasCapacity()) {
                    long slot = HashTableSegment.slot(segment, nextSlot++);
                    if (slot != 0 && isInImage(HashTableSegment.entry(slot))) {
                        writeEntry(slice, HashTableSegment.entry(slot));
                        entries++;
                    }
                }
                if (nextSlot == HashTableSegment.SLOTS) {
                    nextSlot = 0;
                    segments++;
                    nextSegmentHash = HashTableSegment.end(segment);
                    // The hash position wraps around to 0 after the last segment.
                    scanFinished = nextSegmentHash == 0;
                }
            }
            return scanFinished;
        }

        private void save(long entry) {
            if (isInImage(entry) && KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.TREES)) {
                treeWriter.add(keys.pages, entry, database);
                if (savedBytes + treeWriter.bytes() > savedBytesMax) {
                    cancelAsOverrun();
                }
            } else if (isInImage(entry)) {
                ShardImageBuffer items = reserveBufferOrCancel(itemBytes(entry));
                if (items != null) {
                    writeEntry(items, entry);
                }
            }
        }

        private void writeEntry(ShardImageBuffer items, long entry) {
            if (KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.TREES)) {
                treeWriter.add(keys.pages, entry, database);
                return;
            }
            byte type = KeyValueEntry.isString(entry) ? OperationType.SET : OperationType.PACKED_ITEM;
            int keyLength = KeyValueEntry.keyLength(entry);
            boolean large = KeyValueEntry.isLarge(entry);
            int bytes = keyLength + (large ? 0 : KeyValueEntry.valueLength(entry));
            // The value length is passed as 0 here, and is filled in when the item is completed below.
            long address = items.begin(
                    KeyValueEntry.version(entry),
                    type,
                    deadlineFlag(entry),
                    keyLength,
                    0,
                    KeyValueEntry.deadline(entry),
                    0);
            items.database(database);
            RawMemory.copy(KeyValueEntry.key(entry), address, bytes);
            if (large) {
                items.endWithLarge(address + bytes, keys.largeValues, KeyValueEntry.largeValueAddress(entry));
            } else if (type == OperationType.PACKED_ITEM) {
                RawMemory.putByte(address + bytes, (byte) KeyValueEntry.encodingFlags(entry));
                items.end(address + bytes + 1);
            } else {
                items.end(address + bytes);
            }
        }

        void close() {
            if (isRegistered) {
                keys.images.remove(listenerSlot);
            }
            if (detached != null) {
                detached.release();
            }
        }
    }
}
