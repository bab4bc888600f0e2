package io.synap.logs.ingest.shipper;

import static io.synap.logs.ingest.shipper.IngestTextDecoder.malformed;

import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;

/** The fields of a message in protobuf's binary form. Confined to one thread. */
final class BinaryProtobufReader implements ProtobufFieldReader {
    private static final int VARINT = 0;
    private static final int FIXED_64 = 1;
    private static final int BYTES = 2;
    private static final int FIXED_32 = 5;

    private final byte[] bytes;
    private final int from;
    private final int to;
    private int at;
    private long tag;
    /** A number, or the length of the bytes that end at the position. */
    private long value;

    BinaryProtobufReader(byte[] bytes, int from, int to) {
        this.bytes = bytes;
        this.from = from;
        this.to = to;
        this.at = from;
    }

    @Override
    public boolean next() {
        if (at == to) {
            return false;
        }
        tag = varint();
        value = switch (tag >>> 3 == 0 ? -1 : (int) tag & 7) {
            case VARINT -> varint();
            case FIXED_64 -> fixed(Long.BYTES);
            case FIXED_32 -> fixed(Integer.BYTES);
            case BYTES -> skip(varint());
            default -> throw malformed("protobuf: an invalid tag before byte " + at);
        };
        return true;
    }

    private long varint() {
        long number = 0;
        for (int shift = 0; shift < Long.SIZE && at < to; shift += 7) {
            number |= (bytes[at] & 0x7fL) << shift;
            if (bytes[at++] >= 0) {
                return number;
            }
        }
        throw malformed("protobuf: a number does not end before byte " + at);
    }

    private long fixed(int length) {
        skip(length);
        long number = 0;
        for (int i = 1; i <= length; i++) {
            number = number << 8 | (bytes[at - i] & 0xff);
        }
        return number;
    }

    private long skip(long length) {
        if (length < 0 || length > to - at) {
            throw malformed("protobuf: the field at byte " + at + " is longer than its message");
        }
        at += (int) length;
        return length;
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
        return new BinaryProtobufReader(bytes, start(), at);
    }

    @Override
    public String text() {
        return IngestTextDecoder.decode(bytes, start(), at);
    }

    @Override
    public long integer() {
        require((tag & 7) != BYTES);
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
        return Arrays.copyOfRange(bytes, start(), Math.min(at, start() + IngestTextDecoder.BYTES_MAX));
    }

    private int start() {
        require((tag & 7) == BYTES);
        return at - (int) value;
    }

    private void require(boolean hasType) {
        if (!hasType) {
            throw malformed("protobuf: field " + (tag >>> 3) + " before byte " + at + " has the wrong type");
        }
    }
}
