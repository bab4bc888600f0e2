package io.synap.replication.files;

import io.synap.protocol.memory.RawMemory;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * CRC32C (RFC 3720, appendix B.4) of native memory. Confined to one thread. It allocates nothing for ranges within its
 * window.
 */
public final class Crc32cChecksum {
    private static final long CHUNK_BYTES = 1 << 30;

    private final CRC32C crc = new CRC32C();
    private final long base;
    private final ByteBuffer window;

    /** Creates a checksum whose window is the memory region that will contain most ranges. The window may be empty. */
    public Crc32cChecksum(long base, long bytes) {
        this.base = base;
        this.window = RawMemory.segment(base, Math.min(bytes, CHUNK_BYTES)).asByteBuffer();
    }

    public int of(long address, long length) {
        crc.reset();
        long offset = address - base;
        if (offset >= 0 && offset + length <= window.capacity()) {
            window.clear().position((int) offset).limit((int) (offset + length));
            crc.update(window);
        } else {
            for (long done = 0; done < length; done += CHUNK_BYTES) {
                long chunkBytes = Math.min(CHUNK_BYTES, length - done);
                crc.update(RawMemory.segment(address + done, chunkBytes).asByteBuffer());
            }
        }
        return (int) crc.getValue();
    }
}
