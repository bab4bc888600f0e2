package io.synap.replication.files;

import io.synap.protocol.memory.RawMemory;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * CRC32C (RFC 3720, appendix B.4) of native memory. Confined to one thread. It allocates nothing for ranges within its
 * window.
 */
public final class Crc32cChecksum {
    private static final long PIECE_BYTES = 1 << 30;

    private final CRC32C crc = new CRC32C();
    private final long base;
    private final ByteBuffer window;

    /** The window is the memory that contains most ranges; it may be empty. */
    public Crc32cChecksum(long base, long bytes) {
        this.base = base;
        this.window = RawMemory.segment(base, Math.min(bytes, PIECE_BYTES)).asByteBuffer();
    }

    public int of(long address, long length) {
        crc.reset();
        long offset = address - base;
        if (offset >= 0 && offset + length <= window.capacity()) {
            window.clear().position((int) offset).limit((int) (offset + length));
            crc.update(window);
        } else {
            for (long done = 0; done < length; done += PIECE_BYTES) {
                long piece = Math.min(PIECE_BYTES, length - done);
                crc.update(RawMemory.segment(address + done, piece).asByteBuffer());
            }
        }
        return (int) crc.getValue();
    }
}
