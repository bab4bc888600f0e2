package io.synap.protocol.rdb;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** The checksum of RDB: CRC-64 with Jones' polynomial, reflected, starting at 0. Stateless. */
public final class Crc64 {

    private static final long POLYNOMIAL = Long.reverse(0xad93_d235_94c9_35a9L);

    /** Lookup tables for slicing-by-8. Entry b of table k is the CRC of byte b followed by k zero bytes. */
    private static final long[] TABLES = new long[8 << 8];

    static {
        for (int i = 0; i < TABLES.length; i++) {
            long crc = i < 256 ? i : TABLES[i - 256];
            for (int bit = 0; bit < 8; bit++) {
                crc = crc >>> 1 ^ (-(crc & 1) & POLYNOMIAL);
            }
            TABLES[i] = crc;
        }
    }

    private Crc64() {}

    /** Continues a checksum with the remaining bytes of a buffer, and consumes them. */
    public static long update(long checksum, ByteBuffer bytes) {
        bytes.order(ByteOrder.LITTLE_ENDIAN);
        long crc = checksum;
        while (bytes.remaining() >= 8) {
            long word = crc ^ bytes.getLong();
            crc = 0;
            for (int i = 0; i < 8; i++) {
                crc ^= TABLES[((7 - i) << 8) + ((int) (word >>> (8 * i)) & 0xff)];
            }
        }
        while (bytes.hasRemaining()) {
            crc = crc >>> 8 ^ TABLES[((int) crc ^ bytes.get()) & 0xff];
        }
        return crc;
    }
}
