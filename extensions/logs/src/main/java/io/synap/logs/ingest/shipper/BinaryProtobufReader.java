package io.synap.logs.ingest.shipper;

import static io.synap.logs.ingest.shipper.IngestTextDecoder.malformed;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;

/** The fields of a message in protobuf's binary form. Confined to one thread. */
final class BinaryProtobufReader implements ProtobufFieldReader {
    private final byte[] bytes;
    private final int from;
    private final int to;
    private final CodedInputStream in;
    private long tag;
    /** A number, or the length of the bytes that end at the position. */
    private long value;

    BinaryProtobufReader(byte[] bytes, int from, int to) {
        this.bytes = bytes;
        this.from = from;
        this.to = to;
        this.in = CodedInputStream.newInstance(bytes, from, to - from);
    }

    @Override
    public boolean next() {
        if (position() == to) {
            return false;
        }
        tag = varint();
        try {
            value = switch (tag >>> 3 == 0 ? -1 : wireType()) {
                case WireFormat.WIRETYPE_VARINT -> varint();
                case WireFormat.WIRETYPE_FIXED64 -> in.readFixed64();
                case WireFormat.WIRETYPE_FIXED32 -> Integer.toUnsignedLong(in.readFixed32());
                case WireFormat.WIRETYPE_LENGTH_DELIMITED -> skip(varint());
                default -> throw malformed("protobuf: an invalid tag before byte " + position());
            };
        } catch (IOException truncated) {
            throw malformed("protobuf: the field at byte " + position() + " is longer than its message");
        }
        return true;
    }

    /** Also for tags and lengths, whose upper bits the library's 32-bit methods would ignore. */
    private long varint() {
        try {
            long number = in.readRawVarint64();
            // The library's fast path accepts a tenth byte that announces an eleventh.
            if (bytes[position() - 1] < 0) {
                throw new InvalidProtocolBufferException("a varint has more than 10 bytes");
            }
            return number;
        } catch (IOException endless) {
            throw malformed("protobuf: a number does not end before byte " + position());
        }
    }

    private long skip(long length) throws IOException {
        in.skipRawBytes(Math.clamp(length, -1, Integer.MAX_VALUE));
        return length;
    }

    private int position() {
        return from + in.getTotalBytesRead();
    }

    private int wireType() {
        return WireFormat.getTagWireType((int) tag);
    }

    @Override
    public boolean is(int number, String name) {
        return tag >>> 3 == number;
    }

    @Override
    public ProtobufFieldReader again() {
        return new BinaryProtobufReader(bytes, from, to);
    }

    @Override
    public ProtobufFieldReader message() {
        return new BinaryProtobufReader(bytes, start(), position());
    }

    @Override
    public String text() {
        return IngestTextDecoder.decode(bytes, start(), position());
    }

    @Override
    public long integer() {
        require(wireType() != WireFormat.WIRETYPE_LENGTH_DELIMITED);
        return value;
    }

    @Override
    public double fraction() {
        return Double.longBitsToDouble(integer());
    }

    @Override
    public boolean flag() {
        return integer() != 0;
    }

    @Override
    public String constant() {
        return Long.toString(integer());
    }

    @Override
    public String hex() {
        return HexFormat.of().formatHex(content());
    }

    @Override
    public String base64() {
        return Base64.getEncoder().encodeToString(content());
    }

    private byte[] content() {
        return Arrays.copyOfRange(bytes, start(), Math.min(position(), start() + IngestTextDecoder.BYTES_MAX));
    }

    private int start() {
        require(wireType() == WireFormat.WIRETYPE_LENGTH_DELIMITED);
        return position() - (int) value;
    }

    private void require(boolean hasType) {
        if (!hasType) {
            throw malformed("protobuf: field " + (tag >>> 3) + " before byte " + position() + " has the wrong type");
        }
    }
}
