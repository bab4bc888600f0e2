package io.synap.protocol.rdb;

import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The payload format of DUMP and FUNCTION DUMP: the content, the RDB version (u16), and a checksum of both (u64).
 * {@link DumpPayloadWriter} writes the payload of a value. Stateless.
 */
public final class RdbDumpPayload {

    /** The RDB version of Redis 7.0, which every later server can read. */
    static final int VERSION = 10;

    /** The RDB version of Valkey 9. */
    static final int VALKEY_VERSION = 80;

    /** The RDB version of Redis 8.8. */
    private static final int VERSION_MAX = 14;

    static final int FOOTER_BYTES = 10;

    private RdbDumpPayload() {}

    static boolean isSupportedVersion(long version) {
        return (version >= 0 && version <= VERSION_MAX) || version == VALKEY_VERSION;
    }

    /** Returns whether a payload contains a hash in an encoding with field TTLs. */
    public static boolean hasFieldDeadlines(byte[] payload) {
        return payload[0] == RdbTypes.VALKEY_HASH
                || payload[0] == RdbTypes.HASH_WITH_DEADLINES
                || payload[0] == RdbTypes.HASH_LISTPACK_WITH_DEADLINES;
    }

    /** Whether the remaining bytes end with a known version and the right checksum. */
    public static boolean isIntact(ByteBuffer payload) {
        ByteBuffer bytes = payload.slice().order(ByteOrder.LITTLE_ENDIAN);
        int length = bytes.remaining();
        return length >= FOOTER_BYTES
                && isSupportedVersion(bytes.getShort(length - FOOTER_BYTES))
                && bytes.getLong(length - Long.BYTES) == Crc64.update(0, bytes.slice(0, length - Long.BYTES));
    }

    /**
     * Reads the value of a payload. The checksum is verified last, after all items were emitted.
     *
     * @param length the payload length; no more bytes are read from the stream
     * @param stringBytesMax a value with a larger string is reported as {@link RdbValueElement.Unsupported}
     * @throws RdbException if the payload is invalid
     */
    public static void readValue(
            InputStream payload, long length, int stringBytesMax, Consumer<RdbValueElement> items) {
        readValue(new RdbInput(payload, length, stringBytesMax), items);
    }

    private static void readValue(RdbInput in, Consumer<RdbValueElement> items) {
        new RdbValueReader(in, items).read(in.readUnsignedByte());
        verifyFooter(in);
    }

    /**
     * Reads a value like {@link #readValue(InputStream, long, int, Consumer)}, but from native memory.
     *
     * @throws io.synap.protocol.error.SynapException LIMIT_REACHED if the decompressed size exceeds
     *     {@code decompressedBytesMax}
     */
    public static void readValue(
            NativeRange payload, int stringBytesMax, long decompressedBytesMax, Consumer<RdbValueElement> items) {
        ByteBuffer bytes =
                RawMemory.segment(payload.address(), payload.length()).asByteBuffer();
        InputStream stream = new InputStream() {
            @Override
            public int read() {
                return bytes.get() & 0xff;
            }

            @Override
            public int read(byte[] target, int offset, int length) {
                bytes.get(target, offset, length);
                return length;
            }
        };
        readValue(
                new RdbInput(stream, payload.length(), stringBytesMax).withDecompressionLimit(decompressedBytesMax),
                items);
    }

    /**
     * The code of the libraries in a payload of FUNCTION DUMP.
     *
     * @throws RdbException if it is not such a payload, or the libraries together are larger than the limit
     */
    public static List<byte[]> readLibraries(byte[] payload, int bytesMax) {
        RdbInput in = new RdbInput(new ByteArrayInputStream(payload), payload.length, bytesMax);
        List<byte[]> libraries = new ArrayList<>();
        long bytes = 0;
        while (in.position() < payload.length - FOOTER_BYTES) {
            if (in.readUnsignedByte() != RdbTypes.LIBRARY) {
                throw new RdbException("given type is not a function");
            }
            libraries.add(in.readString());
            bytes += RdbValueElement.OVERHEAD_BYTES + libraries.getLast().length;
            if (bytes > bytesMax) {
                throw new RdbException("the libraries have more than " + bytesMax + " bytes");
            }
        }
        verifyFooter(in);
        return libraries;
    }

    /** The payload of FUNCTION DUMP for the code of some libraries. */
    public static byte[] ofLibraries(Iterable<byte[]> libraries) {
        RdbOutput out = new RdbOutput();
        for (byte[] code : libraries) {
            out.write(RdbTypes.LIBRARY);
            out.writeString(code);
        }
        return out.finishPayload(VERSION);
    }

    private static void verifyFooter(RdbInput in) {
        long version = in.readLittleEndian(2);
        if (!isSupportedVersion(version) || in.checksum() != in.readLittleEndian(8) || in.hasMore()) {
            throw RdbException.damaged("the version or the checksum is wrong");
        }
    }
}
