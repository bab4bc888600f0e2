package io.synap.client.wire;

import io.synap.protocol.wire.ProtobufReader;
import io.synap.protocol.wire.ProtobufTags;
import java.util.Collection;
import java.util.Map;
import java.util.OptionalLong;

/**
 * A command's named arguments. Each one is encoded as a protobuf name-value entry when it is added, and each name may
 * be added only once. Text with an unpaired surrogate is refused with INVALID_ARGUMENT. Not thread-safe.
 */
public final class Arguments {
    private final WireWriter out = new WireWriter(64);

    public static Arguments none() {
        return new Arguments();
    }

    public Arguments text(String name, String value) {
        return addLengthDelimited(name, ProtobufTags.TEXT, Utf8Text.encode(value));
    }

    /** Adds bytes. The server accepts them for texts and for values that it only stores. */
    public Arguments bytes(String name, byte[] value) {
        return addLengthDelimited(name, ProtobufTags.OCTETS, value);
    }

    /** Adds a JSON document, which is stored unchanged. */
    public Arguments json(String name, String document) {
        return addLengthDelimited(name, ProtobufTags.JSON, Utf8Text.encode(document));
    }

    public Arguments integer(String name, long value) {
        long zigzag = (value << 1) ^ (value >> 63);
        writeEntryHeader(name, 1 + WireWriter.varintBytes(zigzag));
        out.octet(ProtobufTags.INTEGER);
        out.varint(zigzag);
        return this;
    }

    /** Adds an integer, or an explicit null. */
    public Arguments integerOrNull(String name, OptionalLong value) {
        if (value.isPresent()) {
            return integer(name, value.getAsLong());
        }
        writeEntryHeader(name, 0);
        return this;
    }

    public Arguments flag(String name, boolean value) {
        writeEntryHeader(name, 2);
        out.octet(ProtobufTags.FLAG);
        out.octet(value ? 1 : 0);
        return this;
    }

    public Arguments fraction(String name, double value) {
        // The value is a tag byte and an 8-byte double.
        writeEntryHeader(name, 9);
        out.octet(ProtobufTags.FRACTION);
        out.fixed64(Double.doubleToRawLongBits(value));
        return this;
    }

    public Arguments texts(String name, Collection<String> values) {
        WireWriter list = new WireWriter(16 * values.size() + 16);
        for (String value : values) {
            byte[] text = Utf8Text.encode(value);
            list.head(ProtobufTags.ELEMENT, WireWriter.fieldBytes(text.length));
            list.field(ProtobufTags.TEXT, text);
        }
        return addLengthDelimited(name, ProtobufTags.LIST, list.toArray());
    }

    public Arguments integers(String name, Collection<Long> values) {
        WireWriter list = new WireWriter(12 * values.size() + 16);
        for (long value : values) {
            long zigzag = (value << 1) ^ (value >> 63);
            list.head(ProtobufTags.ELEMENT, 1 + WireWriter.varintBytes(zigzag));
            list.octet(ProtobufTags.INTEGER);
            list.varint(zigzag);
        }
        return addLengthDelimited(name, ProtobufTags.LIST, list.toArray());
    }

    public Arguments bytesList(String name, Collection<byte[]> values) {
        WireWriter list = new WireWriter(64);
        for (byte[] value : values) {
            list.head(ProtobufTags.ELEMENT, WireWriter.fieldBytes(value.length));
            list.field(ProtobufTags.OCTETS, value);
        }
        return addLengthDelimited(name, ProtobufTags.LIST, list.toArray());
    }

    /** Adds a list of objects. */
    public Arguments objects(String name, Collection<Arguments> values) {
        WireWriter list = new WireWriter(64);
        for (Arguments value : values) {
            byte[] members = value.members();
            list.head(ProtobufTags.ELEMENT, WireWriter.fieldBytes(members.length));
            list.field(ProtobufTags.OBJECT, members);
        }
        return addLengthDelimited(name, ProtobufTags.LIST, list.toArray());
    }

    public Arguments object(String name, Arguments value) {
        return addLengthDelimited(name, ProtobufTags.OBJECT, value.members());
    }

    public Arguments textMap(String name, Map<String, String> values) {
        Arguments members = new Arguments();
        values.forEach(members::text);
        return object(name, members);
    }

    /** Appends another command's arguments. */
    public Arguments and(Arguments others) {
        out.raw(others.out.array(), 0, others.out.size());
        return this;
    }

    /** A copy, which can be extended without changing this object. */
    public Arguments copy() {
        return new Arguments().and(this);
    }

    /** A copy that lacks the argument with this name. */
    public Arguments without(String name) {
        Arguments rest = new Arguments();
        ProtobufReader in = new ProtobufReader(out.array(), 0, out.size(), Frames.POLICY);
        while (in.hasMore()) {
            int start = in.position();
            in.readTag();
            int length = in.readLength();
            int end = in.position() + length;
            // An entry starts with its name.
            in.readTag();
            if (!in.readString().equals(name)) {
                rest.out.raw(out.array(), start, end - start);
            }
            in.skipBytes(end - in.position());
        }
        return rest;
    }

    /** The argument with this name; {@link Value#nothing} if there is none. */
    public Value get(String name) {
        // Wraps the arguments as a response payload, to reuse the response decoder.
        WireWriter envelope = new WireWriter(out.size() + 32);
        byte[] members = members();
        envelope.head(ProtobufTags.ANSWER_PAYLOAD, WireWriter.fieldBytes(members.length));
        envelope.field(ProtobufTags.OBJECT, members);
        return Frames.payload(envelope.array(), envelope.size()).get(name).tree();
    }

    public int size() {
        return out.size();
    }

    /** The encoded arguments, in the first {@link #size} bytes. The array must not be modified. */
    public byte[] array() {
        return out.array();
    }

    /** Writes the arguments as repeated entries of {@code Request.payload}. */
    void writeTo(WireWriter target) {
        target.raw(out.array(), 0, out.size());
    }

    /**
     * Re-encodes the arguments as a nested object (the protobuf message {@code Members}). Only the field tag of each
     * entry differs.
     */
    private byte[] members() {
        WireWriter target = new WireWriter(out.size() + 16);
        ProtobufReader in = new ProtobufReader(out.array(), 0, out.size(), Frames.POLICY);
        while (in.hasMore()) {
            int unused = in.readTag();
            assert unused == ProtobufTags.REQUEST_PAYLOAD;
            int length = in.readLength();
            target.head(ProtobufTags.ELEMENT, length);
            target.raw(out.array(), in.position(), length);
            in.skipBytes(length);
        }
        return target.toArray();
    }

    private Arguments addLengthDelimited(String name, int valueTag, byte[] value) {
        writeEntryHeader(name, WireWriter.fieldBytes(value.length));
        out.field(valueTag, value);
        return this;
    }

    /** Writes the part of an entry before its value. */
    private void writeEntryHeader(String name, int valueBytes) {
        byte[] nameBytes = Utf8Text.encode(name);
        out.head(
                ProtobufTags.REQUEST_PAYLOAD,
                WireWriter.fieldBytes(nameBytes.length) + WireWriter.fieldBytes(valueBytes));
        out.field(ProtobufTags.NAME, nameBytes);
        out.head(ProtobufTags.VALUE, valueBytes);
    }
}
