package io.synap.logs.ingest.shipper;

import static io.synap.logs.ingest.shipper.IngestTextDecoder.malformed;

import io.synap.protocol.error.SynapException;

/** Decompresses Snappy's block format: the length, then literals and copies of earlier output. Confined to one thread. */
final class SnappyDecompressor {
    private static final int LITERAL = 0;
    private static final int COPY_1_BYTE_OFFSET = 1;
    private static final int COPY_2_BYTE_OFFSET = 2;

    /** The maximum compression ratio: a three-byte copy element produces at most 64 bytes. */
    private static final int EXPANSION_MAX = 22;

    /**
     * The longest literal whose length fits in the tag. The values 61 to 64 mean that the length follows in 1 to 4
     * bytes.
     */
    private static final int SHORT_LITERAL_MAX = 60;

    private final byte[] in;
    private int position;

    private SnappyDecompressor(byte[] in) {
        this.in = in;
    }

    /**
     * @param payload limits the size of the result
     * @throws SynapException MALFORMED, BODY_TOO_LARGE
     */
    static byte[] decompress(byte[] compressed, CompressedRequestBody payload) {
        SnappyDecompressor snappy = new SnappyDecompressor(compressed);
        int length = payload.checkLength(snappy.readUncompressedLength());
        require(length <= (long) EXPANSION_MAX * compressed.length);
        byte[] out = payload.allocate(length);
        snappy.decompressInto(out);
        return out;
    }

    private long readUncompressedLength() {
        long length = 0;
        long next = 0x80;
        for (int shift = 0; next >= 0x80; shift += 7) {
            next = readLittleEndian(1);
            length |= (next & 0x7f) << shift;
            require(shift < Integer.SIZE);
        }
        return length;
    }

    private void decompressInto(byte[] out) {
        int size = 0;
        while (position < in.length) {
            int tag = (int) readLittleEndian(1);
            // The low two bits of the tag are the element type, and the upper six are the length minus 1. A copy with a
            // one-byte offset instead has the length minus 4 in bits 2 to 4, and the high offset bits in bits 5 to 7.
            int kind = tag & 3;
            long length = kind == COPY_1_BYTE_OFFSET ? 4 + (tag >> 2 & 7) : 1 + (tag >> 2);
            if (kind == LITERAL) {
                length = length > SHORT_LITERAL_MAX ? 1 + readLittleEndian((int) length - SHORT_LITERAL_MAX) : length;
                require(length <= in.length - position && length <= out.length - size);
                System.arraycopy(in, position, out, size, (int) length);
                position += (int) length;
                size += (int) length;
            } else {
                long distance = kind == COPY_1_BYTE_OFFSET
                        ? (tag >> 5) << 8 | readLittleEndian(1)
                        : readLittleEndian(kind == COPY_2_BYTE_OFFSET ? 2 : 4);
                require(distance > 0 && distance <= size && length <= out.length - size);
                // Copy byte by byte, because source and destination can overlap.
                for (int end = size + (int) length; size < end; size++) {
                    out[size] = out[size - (int) distance];
                }
            }
        }
        require(size == out.length);
    }

    private long readLittleEndian(int bytes) {
        require(bytes <= in.length - position);
        long number = 0;
        for (int i = 0; i < bytes; i++) {
            number |= (in[position++] & 0xffL) << (8 * i);
        }
        return number;
    }

    private static void require(boolean valid) {
        if (!valid) {
            throw malformed("the body is neither JSON nor in Snappy's block format");
        }
    }
}
