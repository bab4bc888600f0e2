package io.synap.logs.ingest.shipper;

import static io.synap.logs.ingest.shipper.IngestTextDecoder.malformed;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;

/** Reads the fields of a message in protobuf's binary wire format. Confined to one thread. */
final class BinaryProtobufReader implements ProtobufFieldReader {
    private final byte[] bytes;
    private final int from;
    private final int to;
    private final CodedInputStream in;
    private long tag;
    /** The current field's numeric value, or the length of its content, which ends at the read position. */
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
        tag = readVarint();
        try {
            // Field number 0 is invalid, so it is mapped to the default case.
            value = switch (tag >>> 3 == 0 ? -1 : wireType()) {
                case WireFormat.WIRETYPE_VARINT -> readVarint();
                case WireFormat.WIRETYPE_FIXED64 -> in.readFixed64();
                case WireFormat.WIRETYPE_FIXED32 -> Integer.toUnsignedLong(in.readFixed32());
                case WireFormat.WIRETYPE_LENGTH_DELIMITED -> skip(readVarint());
                default -> throw malformed("protobuf: an invalid tag before byte " + position());
            };
        } catch (IOException e) {
            throw malformed("protobuf: the field at byte " + position() + " is longer than its message");
        }
        return true;
    }

    /**
     * Reads a 64-bit varint. Tags and lengths use it too, because the library's 32-bit methods ignore the upper bits.
     */
    private long readVarint() {
        try {
            long number = in.readRawVarint64();
            // The library's fast path accepts a tenth byte with the continuation bit set.
            if (bytes[position() - 1] < 0) {
                throw new InvalidProtocolBufferException("a varint has more than 10 bytes");
            }
            return number;
        } catch (IOException e) {
            throw malformed("protobuf: unterminated varint before byte " + position());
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
        // A tag holds the field number above its three wire type bits.
        return tag >>> 3 == number;
    }

    @Override
    public ProtobufFieldReader fromStart() {
        return new BinaryProtobufReader(bytes, from, to);
    }

    @Override
    public ProtobufFieldReader message() {
        return new BinaryProtobufReader(bytes, contentStart(), position());
    }

    @Override
    public String text() {
        return IngestTextDecoder.decode(bytes, contentStart(), position());
    }

    @Override
    public long integer() {
        requireWireType(wireType() != WireFormat.WIRETYPE_LENGTH_DELIMITED);
        return value;
    }

    @Override
    public double doubleValue() {
        return Double.longBitsToDouble(integer());
    }

    @Override
    public boolean booleanValue() {
        return integer() != 0;
    }

    @Override
    public String enumValue() {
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
        return Arrays.copyOfRange(
                bytes, contentStart(), contentStart() + IngestTextDecoder.checkLength(position() - contentStart()));
    }

    private int contentStart() {
        requireWireType(wireType() == WireFormat.WIRETYPE_LENGTH_DELIMITED);
        return position() - (int) value;
    }

    private void requireWireType(boolean hasType) {
        if (!hasType) {
            throw malformed("protobuf: field " + (tag >>> 3) + " before byte " + position() + " has the wrong type");
        }
    }
}
