package io.synap.replication.tiering;

import static io.synap.replication.tiering.HistoryFileFormat.BLOCK_BYTES;

import io.synap.protocol.memory.MallocAllocator;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import java.util.BitSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache of uncompressed blocks in native memory. Thread-safe; its lock is never held during I/O.
 *
 * <p>Pinned blocks can exceed the capacity, up to {@link #pinnedBytesMax}. Otherwise an event larger than the cache could not be read,
 * and requests that load more while they hold a pin could wait for each other.
 */
final class BlockCache {
    record Key(HistoryFileId fileId, int block) {}

    /** A cached block. Guarded by the cache's lock. */
    static final class Block {
        private final long address;
        private final int length;
        private int pins;

        /** The positions of the bytes that a merge could not read in its sources; null if there are none. */
        private @Nullable BitSet lostBytes;

        private Block(long address, int length) {
            this.address = address;
            this.length = length;
        }

        private boolean has(int offset, int bytes) {
            int lost = lostBytes == null ? -1 : lostBytes.nextSetBit(offset);
            return offset + bytes <= length && (lost < 0 || lost >= offset + bytes);
        }
    }

    private static final long PINNED_BYTES_MAX = 256L << 20;

    private final Map<Key, Block> blocks = new LinkedHashMap<>(16, 0.75f, true);
    private long capacityBytes;
    private long bytes;
    private long pinnedBytes;

    BlockCache(long capacityBytes) {
        this.capacityBytes = capacityBytes;
    }

    /** Copies a range if all its bytes are present. */
    synchronized boolean read(HistoryFileId fileId, int position, int length, long target) {
        for (int copiedBytes = 0; copiedBytes < length; ) {
            Block block = blocks.get(new Key(fileId, (position + copiedBytes) / BLOCK_BYTES));
            int offset = (position + copiedBytes) % BLOCK_BYTES;
            int chunkBytes = Math.min(length - copiedBytes, BLOCK_BYTES - offset);
            if (block == null || !block.has(offset, chunkBytes)) {
                return false;
            }
            RawMemory.copy(block.address + offset, target + copiedBytes, chunkBytes);
            copiedBytes += chunkBytes;
        }
        return true;
    }

    synchronized boolean contains(Key key) {
        return blocks.containsKey(key);
    }

    /**
     * Pins a cached block, so that it is not evicted. Returns null if the block is absent. A block with lost bytes
     * counts as absent, because its file may have been repaired.
     */
    synchronized @Nullable Block pin(Key key) {
        Block block = blocks.get(key);
        return block == null || block.lostBytes != null ? null : addPin(block);
    }

    private Block addPin(Block block) {
        if (block.pins++ == 0) {
            pinnedBytes += block.length;
        }
        return block;
    }

    synchronized void unpin(Block block) {
        if (--block.pins == 0) {
            pinnedBytes -= block.length;
            shrink();
        }
    }

    /**
     * Allocates memory for a block, reusing the least recently used block if the cache is full. The caller must insert
     * or free it.
     */
    long allocate(int length) {
        long address;
        synchronized (this) {
            address = bytes + length > capacityBytes ? evict() : 0;
        }
        return MallocAllocator.resize(address, length);
    }

    /** Takes over the memory from {@link #allocate}; returns the block, pinned. */
    synchronized Block insert(Key key, long address, int length, BitSet lostBytes) {
        Block existing = blocks.get(key);
        if (existing != null) {
            if (existing.lostBytes != null && lostBytes.isEmpty()) {
                RawMemory.copy(address, existing.address, length);
                existing.lostBytes = null;
            }
            MallocAllocator.free(address);
            return addPin(existing);
        }
        Block block = addPin(new Block(address, length));
        block.lostBytes = lostBytes.isEmpty() ? null : lostBytes;
        bytes += length;
        blocks.put(key, block);
        shrink();
        return block;
    }

    synchronized long bytes() {
        return bytes;
    }

    synchronized long capacityBytes() {
        return capacityBytes;
    }

    synchronized long pinnedBytes() {
        return pinnedBytes;
    }

    synchronized long pinnedBytesMax() {
        return Math.max(capacityBytes, PINNED_BYTES_MAX);
    }

    /** Sets the capacity. With a capacity of 0, each block is freed as soon as it is unpinned. */
    synchronized void resize(long newCapacityBytes) {
        capacityBytes = newCapacityBytes;
        shrink();
    }

    private void shrink() {
        while (bytes() > capacityBytes && bytes > pinnedBytes) {
            MallocAllocator.free(evict());
        }
    }

    /** Removes the least recently used block that is not pinned; returns its memory, or 0. */
    private long evict() {
        if (bytes > pinnedBytes) {
            for (Iterator<Block> iterator = blocks.values().iterator(); iterator.hasNext(); ) {
                Block block = iterator.next();
                if (block.pins == 0) {
                    iterator.remove();
                    bytes -= block.length;
                    return block.address;
                }
            }
        }
        return 0;
    }
}
