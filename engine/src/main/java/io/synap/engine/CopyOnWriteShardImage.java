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
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.ShardImageOverrunException;
import io.synap.protocol.tiering.RunId;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The content of a shard at one sequence, read while the shard continues to change. {@link #next} and {@link #close}
 * are confined to one thread and take the shard's lock; everything else is confined to that lock.
 *
 * <p>The reader visits the segments in the order of hashes. An entry that it has not read yet is saved before it
 * changes; the entry that replaces it has a later version than the image, so the reader skips it. In a segment that is
 * partly read, entries may change places, so the first change saves the rest of the segment and marks it as read. A
 * split copies the mark to both halves, and segments are not merged meanwhile. If the reader is so slow that the saved
 * items reach their limit, the image fails, never the writer. If everything is removed at once, it is not saved but set
 * aside, and the image reads it there; it counts as saved.
 *
 * <p>Of a large collection only the roots are taken, read or saved. It is written in parts, without the lock.
 *
 * <p>After the keys, the units of the other families are read in the same way.
 */
final class CopyOnWriteShardImage implements ShardImage, CopyOnWriteUnitRegistry.Reader {
    /** The limit of saved, unread bytes; or half of the shard's size if that is more. */
    static final long SAVED_BYTES_MAX = 64L << 20;

    /** The limit for large shards, because the memory budget does not count saved items. */
    private static final long HALF_BYTES_MAX = 1L << 30;

    /**
     * An image that has saved large values fails when readers hold deleted data of this many times its lowest limit.
     * Half of the shard's size is not used as the limit here, because most of the data saved with a page of messages
     * still exists.
     */
    private static final int LEFT_LIMITS = 16;

    private static final int SLICE_BYTES = 192 << 10;
    private static final int SLICE_ENTRIES_MAX = 512;
    /** The maximum size of one entry in a slice. */
    private static final int ITEM_BYTES_MAX = ShardImageBuffer.VERSION_BYTES
            + EncodedOperation.PREFIX_BYTES_MAX
            + EncodedOperation.KEY_BYTES_MAX
            + KeyValueEntry.INLINE_VALUE_BYTES_MAX
            + 1;

    private final Shard shard;
    private final ShardDatabases databases;
    private final List<Part> parts = new ArrayList<>();
    private final CopyOnWriteUnitRegistry units;
    private final int unitPlace;
    private final long savedBytesMax;
    private final long leftBytesMax;
    private final long sequence;
    private final long time;
    private final Map<RunId, Integer> runs;
    private final long replacements;
    private final ShardImageBuffer slice;
    private final BTreeImageWriter trees = new BTreeImageWriter();

    /** The last one is being filled. */
    private final Deque<ShardImageBuffer> saved = new ArrayDeque<>();

    private long savedBytes;
    private boolean overrun;
    /** The next part to read. */
    private int partAt;
    /** The next unit to read; -1 after the last one. */
    private int unitAt;

    private boolean closed;

    /** Opens an image; the caller holds the lock. */
    CopyOnWriteShardImage(Shard shard, ShardDatabases databases, CopyOnWriteUnitRegistry units, long savedBytesMax) {
        this.shard = shard;
        this.databases = databases;
        this.savedBytesMax = savedBytesMax(savedBytesMax, shard.usedBytes());
        this.leftBytesMax = LEFT_LIMITS * savedBytesMax;
        this.sequence = shard.sequence();
        this.time = shard.time();
        this.runs = shard.streams().history().runs();
        this.replacements = shard.replacements;
        for (int number = 0; number < EncodedOperation.DATABASES; number++) {
            // Database 0 is always a part, so that it limits the number of images.
            if (number == 0 || databases.keyCount(number) > 0) {
                parts.add(new Part(databases.get(number).keys, number));
            }
        }
        this.slice = new ShardImageBuffer(SLICE_BYTES);
        this.units = units;
        parts.forEach(part -> part.keys.images.add(part, part.place));
        this.unitPlace = units.open(this);
    }

    static long savedBytesMax(long least, long usedBytes) {
        return Math.max(least, Math.min(usedBytes / 2, HALF_BYTES_MAX));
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
    public Map<RunId, Integer> runs() {
        return runs;
    }

    @Override
    public boolean next(Sink sink) throws IOException {
        @Nullable ShardImageBuffer earlier;
        boolean ofTree;
        shard.lock();
        try {
            if (!overrun && (holdsTooMuch() || shard.replacements != replacements)) {
                overrun();
            }
            if (overrun) {
                throw new ShardImageOverrunException("the image of shard " + shard.index() + " at sequence " + sequence
                        + " was cancelled: too much changed before it was read");
            }
            ShardImageBuffer first = saved.peek();
            boolean isAhead = first == null || (saved.size() == 1 && !isFull(first));
            ofTree = isAhead && trees.hasMore();
            boolean read = ofTree || (isAhead && readSlice());
            earlier = read ? null : saved.poll();
            if (!read && earlier == null) {
                return trees.hasMore();
            }
        } finally {
            shard.unlock();
        }
        if (ofTree) {
            trees.write(slice);
        }
        if (earlier == null) {
            slice.drain(sink);
            return true;
        }
        long earlierBytes = earlier.bytes();
        try (earlier) {
            earlier.drain(sink);
        }
        shard.lock();
        savedBytes -= earlierBytes;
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
            parts.forEach(Part::close);
            units.close(unitPlace);
            trees.close();
            saved.forEach(ShardImageBuffer::close);
            saved.clear();
        } finally {
            shard.unlock();
        }
        slice.close();
    }

    private void overrun() {
        overrun = true;
        trees.dropWaiting();
        saved.forEach(ShardImageBuffer::close);
        saved.clear();
    }

    /** Reads the next slice; false at the end. */
    private boolean readSlice() {
        while (partAt < parts.size() && parts.get(partAt).read()) {
            partAt++;
        }
        boolean walked = partAt == parts.size();
        if (walked && unitAt >= 0) {
            unitAt = units.read(unitPlace, unitAt, slice, SLICE_BYTES);
        }
        return !walked || unitAt >= 0 || !slice.isEmpty();
    }

    @Override
    public void save(CopyOnWriteUnit unit) {
        ShardImageBuffer items = overrun ? null : bufferFor(units.bytesOf(unit));
        if (items != null) {
            units.write(unit, items);
        }
    }

    /**
     * Items with capacity for this many bytes; null if the limit is reached or there is no memory, and then the image
     * is cancelled.
     */
    private @Nullable ShardImageBuffer bufferFor(long bytes) {
        ShardImageBuffer last = saved.peekLast();
        if (last != null && !isFull(last) && last.bytes() - last.used() >= bytes) {
            return last;
        }
        ShardImageBuffer items =
                savedBytes + bytes > savedBytesMax || holdsTooMuch() ? null : itemsFor(Math.max(bytes, SLICE_BYTES));
        if (items == null) {
            overrun();
            return null;
        }
        saved.add(items);
        savedBytes += items.bytes();
        return items;
    }

    /** Large values take little space among the items, but stay in memory until they are read. */
    private static boolean isFull(ShardImageBuffer items) {
        return items.heldBytes() >= SLICE_BYTES;
    }

    private boolean holdsTooMuch() {
        return databases.sum(keys -> keys.largeValues.leftBytes()) > leftBytesMax
                && saved.stream().mapToLong(ShardImageBuffer::heldBytes).sum() > leftBytesMax;
    }

    private static @Nullable ShardImageBuffer itemsFor(long bytes) {
        try {
            return new ShardImageBuffer(bytes);
        } catch (OutOfOffHeapMemoryError e) {
            return null;
        }
    }

    /** Whether an entry is unchanged since the image's sequence. */
    private boolean isPart(long entry) {
        return KeyValueEntry.version(entry) <= sequence;
    }

    private boolean hasCapacity() {
        return !isFull(slice) && slice.bytes() - slice.used() >= ITEM_BYTES_MAX;
    }

    private static long itemBytes(long entry) {
        return ShardImageBuffer.itemBytes(
                flags(entry),
                KeyValueEntry.keyLength(entry),
                KeyValueEntry.isLarge(entry)
                        ? 0
                        : KeyValueEntry.valueLength(entry) + (KeyValueEntry.isString(entry) ? 0 : 1));
    }

    private static int flags(long entry) {
        return KeyValueEntry.hasDeadline(entry) ? OperationFlags.HAS_DEADLINE : 0;
    }

    /** The keys of one database, with the number that it had when the image was opened. */
    private final class Part implements KeyCopyOnWriteListener {
        private final KeySpace keys;
        private final int database;
        private final long mark;
        private final int place;

        /** The start of the next segment, and its first slot that is not read yet. */
        private long position;

        private int slotAt;
        private boolean walked;
        /** The database's table, or a table that was detached. */
        private KeyHashTable table;

        private @Nullable LazyFreedKeySpace retired;
        /** Whether it is registered, so that it is notified of changes. */
        private boolean placed = true;

        Part(KeySpace keys, int database) {
            this.keys = keys;
            this.database = database;
            this.table = keys.table;
            this.mark = keys.images.newMark();
            this.place = keys.images.freePlace();
        }

        /**
         * Saves the entries that the image still needs from a segment in which an entry is about to be replaced, or added
         * if {@code entry} is 0.
         */
        @Override
        public void beforeChange(long segment, long entry) {
            if (walked || overrun || isRead(segment)) {
                return;
            }
            if (slotAt > 0 && HashTableSegment.start(segment) == position) {
                for (int at = slotAt; at < HashTableSegment.SLOTS && !overrun; at++) {
                    long slot = HashTableSegment.slot(segment, at);
                    if (slot != 0) {
                        save(HashTableSegment.entry(slot));
                    }
                }
                HashTableSegment.setMark(segment, place, mark);
            } else if (entry != 0) {
                save(entry);
            }
        }

        /**
         * The shard's whole content, of this size in bytes, was detached. Changes of the shard no longer affect this
         * image. If the size is within the limit, the old content is kept until the image has read it.
         */
        @Override
        public void retire(LazyFreedKeySpace old, long bytes) {
            placed = false;
            if (walked || overrun) {
                return;
            }
            if (savedBytes + bytes > savedBytesMax) {
                overrun();
                return;
            }
            old.retain();
            retired = old;
            table = old.table;
        }

        private boolean isRead(long segment) {
            return Long.compareUnsigned(HashTableSegment.start(segment), position) < 0
                    || HashTableSegment.mark(segment, place) == mark;
        }

        /** Adds to the slice; returns whether all keys are read. */
        boolean read() {
            int entries = 0;
            int segments = 0;
            while (!walked && entries < SLICE_ENTRIES_MAX && segments < 4 && hasCapacity()) {
                long segment = table.segment(position);
                if (HashTableSegment.mark(segment, place) == mark) {
                    slotAt = HashTableSegment.SLOTS;
                }
                while (slotAt < HashTableSegment.SLOTS && entries < SLICE_ENTRIES_MAX && hasCapacity()) {
                    long slot = HashTableSegment.slot(segment, slotAt++);
                    if (slot != 0 && isPart(HashTableSegment.entry(slot))) {
                        add(slice, HashTableSegment.entry(slot));
                        entries++;
                    }
                }
                if (slotAt == HashTableSegment.SLOTS) {
                    slotAt = 0;
                    segments++;
                    position = HashTableSegment.end(segment);
                    walked = position == 0;
                }
            }
            return walked;
        }

        private void save(long entry) {
            if (isPart(entry) && KeyValueEntry.has(entry, KeyValueEntry.TREES)) {
                trees.add(keys.pages, entry, database);
                if (savedBytes + trees.bytes() > savedBytesMax) {
                    overrun();
                }
            } else if (isPart(entry)) {
                ShardImageBuffer items = bufferFor(itemBytes(entry));
                if (items != null) {
                    add(items, entry);
                }
            }
        }

        private void add(ShardImageBuffer items, long entry) {
            if (KeyValueEntry.has(entry, KeyValueEntry.TREES)) {
                trees.add(keys.pages, entry, database);
                return;
            }
            byte type = KeyValueEntry.isString(entry) ? OperationType.SET : OperationType.PACKED_ITEM;
            int keyLength = KeyValueEntry.keyLength(entry);
            boolean large = KeyValueEntry.isLarge(entry);
            int bytes = keyLength + (large ? 0 : KeyValueEntry.valueLength(entry));
            long at = items.begin(
                    KeyValueEntry.version(entry), type, flags(entry), keyLength, 0, KeyValueEntry.deadline(entry), 0);
            items.database(database);
            RawMemory.copy(KeyValueEntry.key(entry), at, bytes);
            if (large) {
                items.endWithLarge(at + bytes, keys.largeValues, KeyValueEntry.pieces(entry));
            } else if (type == OperationType.PACKED_ITEM) {
                RawMemory.putByte(at + bytes, (byte) KeyValueEntry.form(entry));
                items.end(at + bytes + 1);
            } else {
                items.end(at + bytes);
            }
        }

        void close() {
            if (placed) {
                keys.images.remove(place);
            }
            if (retired != null) {
                retired.release();
            }
        }
    }
}
