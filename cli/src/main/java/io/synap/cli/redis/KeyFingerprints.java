package io.synap.cli.redis;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.security.MessageDigest;

/**
 * Remembers which keys an export has written, without using heap memory. It is an open-addressing hash set in a
 * memory-mapped temporary file. Each slot holds a fingerprint: 128 bits of the SHA-256 of the database number and key
 * name. Confined to its owner.
 */
final class KeyFingerprints implements AutoCloseable {

    private static final long SLOTS_MIN = 1 << 10;
    private static final int SLOT_BYTES = 16;

    private final Path folder;
    private final MessageDigest hash = ValueDigest.sha256();
    private Arena arena = Arena.ofConfined();
    private MemorySegment table;
    private long count;

    KeyFingerprints(Path folder) {
        this.folder = folder;
        table = map(SLOTS_MIN * SLOT_BYTES);
    }

    private MemorySegment map(long bytes) {
        try (FileChannel file = ReplicationSpool.temporaryFile(folder)) {
            // Preallocates the file, so that a full disk causes an exception here instead of a fault on a mapped write.
            ByteBuffer zeros = ByteBuffer.allocate((int) SLOTS_MIN * SLOT_BYTES);
            while (file.position() < bytes) {
                file.write(zeros.clear());
            }
            return file.map(FileChannel.MapMode.READ_WRITE, 0, bytes, arena);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Adds a key. Returns false if it was already present. */
    boolean add(long database, byte[] name) {
        // Keeps the load factor at about 75% or less.
        if (count * SLOT_BYTES > table.byteSize() / 4 * 3) {
            grow();
        }
        hash.update((byte) database);
        ByteBuffer digest = ByteBuffer.wrap(hash.digest(name));
        // Setting the lowest bit keeps the first half from being 0, which marks a free slot.
        boolean isAdded = put(digest.getLong() | 1, digest.getLong());
        count += isAdded ? 1 : 0;
        return isAdded;
    }

    /**
     * Inserts the two halves of a fingerprint with linear probing. Returns false if it was already present. A slot is
     * free if its first half is 0.
     */
    private boolean put(long first, long second) {
        // Both sizes are powers of two, so this mask wraps an offset around and aligns it to a slot.
        long mask = table.byteSize() - SLOT_BYTES;
        for (long slotOffset = second & mask; ; slotOffset = (slotOffset + SLOT_BYTES) & mask) {
            long present = table.get(ValueLayout.JAVA_LONG, slotOffset);
            if (present == 0) {
                table.set(ValueLayout.JAVA_LONG, slotOffset, first);
                table.set(ValueLayout.JAVA_LONG, slotOffset + Long.BYTES, second);
                return true;
            }
            if (present == first && table.get(ValueLayout.JAVA_LONG, slotOffset + Long.BYTES) == second) {
                return false;
            }
        }
    }

    @SuppressWarnings("MustBeClosed") // The arena is closed by the next growth, or by close().
    private void grow() {
        MemorySegment old = table;
        // Closing the previous arena unmaps the old table after its entries are copied.
        try (Arena _ = arena) {
            arena = Arena.ofConfined();
            table = map(2 * old.byteSize());
            for (long slotOffset = 0; slotOffset < old.byteSize(); slotOffset += SLOT_BYTES) {
                long first = old.get(ValueLayout.JAVA_LONG, slotOffset);
                if (first != 0) {
                    var _ = put(first, old.get(ValueLayout.JAVA_LONG, slotOffset + Long.BYTES));
                }
            }
        }
    }

    @Override
    public void close() {
        arena.close();
    }
}
