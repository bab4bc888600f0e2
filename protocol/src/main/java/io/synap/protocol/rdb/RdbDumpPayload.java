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
 * The payload of DUMP and of FUNCTION DUMP: the content, the version of the format (u16), and the checksum of both (u64).
 * {@link DumpPayloadWriter} writes that of a value. Stateless.
 */
public final class RdbDumpPayload {

    /** That of Redis 7.0. Every later server reads it. */
    static final int VERSION = 10;

    /** That of Valkey 9. */
    static final int VERSION_OF_VALKEY = 80;

    /** That of Redis 8.8. */
    private static final int VERSION_MAX = 14;

    static final int END_BYTES = 10;

    private RdbDumpPayload() {}

    static boolean isKnown(long version) {
        return (version >= 0 && version <= VERSION_MAX) || version == VERSION_OF_VALKEY;
    }

    /** Whether a payload has a hash in a format with deadlines of fields. */
    public static boolean hasFieldDeadlines(byte[] payload) {
        return payload[0] == RdbTypes.HASH_OF_VALKEY
                || payload[0] == RdbTypes.HASH_WITH_DEADLINES
                || payload[0] == RdbTypes.HASH_LISTPACK_WITH_DEADLINES;
    }

    /** Whether the remaining bytes end with a known version and the right checksum. */
    public static boolean isIntact(ByteBuffer payload) {
        ByteBuffer all = payload.slice().order(ByteOrder.LITTLE_ENDIAN);
        int length = all.remaining();
        return length >= END_BYTES
                && isKnown(all.getShort(length - END_BYTES))
                && all.getLong(length - Long.BYTES) == Crc64.update(0, all.slice(0, length - Long.BYTES));
    }

    /**
     * Reads the value of a payload. The checksum is checked last, after all items.
     *
     * @param length of the payload; no more is taken from the stream
     * @param stringBytesMax a value with a larger string is {@link RdbValueElement.Unsupported}
     * @throws RdbException if it is not a valid payload
     */
    public static void readValue(
            InputStream payload, long length, int stringBytesMax, Consumer<RdbValueElement> items) {
        readValue(new RdbInput(payload, length, stringBytesMax), items);
    }

    private static void readValue(RdbInput in, Consumer<RdbValueElement> items) {
        new RdbValueReader(in, items).read(in.unsignedByte());
        end(in);
    }

    /**
     * As {@link #readValue(InputStream, long, int, Consumer)}, from native memory.
     *
     * @throws io.synap.protocol.error.SynapException LIMIT_REACHED if decompression gives more than {@code expandedBytesMax}
     */
    public static void readValue(
            NativeRange payload, int stringBytesMax, long expandedBytesMax, Consumer<RdbValueElement> items) {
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
        readValue(new RdbInput(stream, payload.length(), stringBytesMax).expandingAtMost(expandedBytesMax), items);
    }

    /**
     * The code of the libraries in a payload of FUNCTION DUMP.
     *
     * @throws RdbException if it is not such a payload, or the libraries together are larger than the limit
     */
    public static List<byte[]> libraries(byte[] payload, int bytesMax) {
        RdbInput in = new RdbInput(new ByteArrayInputStream(payload), payload.length, bytesMax);
        List<byte[]> libraries = new ArrayList<>();
        long bytes = 0;
        while (in.position() < payload.length - END_BYTES) {
            if (in.unsignedByte() != RdbTypes.LIBRARY) {
                throw new RdbException("given type is not a function");
            }
            libraries.add(in.string());
            bytes += RdbValueElement.OVERHEAD_BYTES + libraries.getLast().length;
            if (bytes > bytesMax) {
                throw new RdbException("the libraries have more than " + bytesMax + " bytes");
            }
        }
        end(in);
        return libraries;
    }

    /** The payload of FUNCTION DUMP for the code of some libraries. */
    public static byte[] ofLibraries(Iterable<byte[]> libraries) {
        RdbOutput out = new RdbOutput();
        for (byte[] code : libraries) {
            out.write(RdbTypes.LIBRARY);
            out.string(code);
        }
        return out.sealed(VERSION);
    }

    private static void end(RdbInput in) {
        long version = in.littleEndian(2);
        if (!isKnown(version) || in.checksum() != in.littleEndian(8) || in.hasMore()) {
            throw RdbException.damaged("the version or the checksum is wrong");
        }
    }
}
