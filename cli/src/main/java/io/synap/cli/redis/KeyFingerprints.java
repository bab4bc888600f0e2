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

/** A set of keys, as fingerprints of 128 bits in a mapped file. Confined to its owner. */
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
            // With the space allocated, a full disk is an exception here and not a fault in the mapping.
            ByteBuffer zeros = ByteBuffer.allocate((int) SLOTS_MIN * SLOT_BYTES);
            while (file.position() < bytes) {
                file.write(zeros.clear());
            }
            return file.map(FileChannel.MapMode.READ_WRITE, 0, bytes, arena);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns false if the set has the key. */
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
        for (long at = second & mask; ; at = (at + SLOT_BYTES) & mask) {
            long present = table.get(ValueLayout.JAVA_LONG, at);
            if (present == 0) {
                table.set(ValueLayout.JAVA_LONG, at, first);
                table.set(ValueLayout.JAVA_LONG, at + Long.BYTES, second);
                return true;
            }
            if (present == first && table.get(ValueLayout.JAVA_LONG, at + Long.BYTES) == second) {
                return false;
            }
        }
    }

    private void grow() {
        MemorySegment old = table;
        try (Arena _ = arena) {
            arena = Arena.ofConfined();
            table = map(2 * old.byteSize());
            for (long at = 0; at < old.byteSize(); at += SLOT_BYTES) {
                long first = old.get(ValueLayout.JAVA_LONG, at);
                if (first != 0) {
                    var _ = put(first, old.get(ValueLayout.JAVA_LONG, at + Long.BYTES));
                }
            }
        }
    }

    @Override
    public void close() {
        arena.close();
    }
}
