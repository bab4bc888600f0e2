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

/** An open-addressing hash set of 128-bit key fingerprints in a memory-mapped file. Confined to its owner. */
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
        if (count * SLOT_BYTES > table.byteSize() / 4 * 3) {
            grow();
        }
        hash.update((byte) database);
        ByteBuffer digest = ByteBuffer.wrap(hash.digest(name));
        boolean isAdded = put(digest.getLong() | 1, digest.getLong());
        count += isAdded ? 1 : 0;
        return isAdded;
    }

    /** Linear probing; a first half of 0 marks a free slot. */
    private boolean put(long first, long second) {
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

    private void grow() {
        MemorySegment old = table;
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
