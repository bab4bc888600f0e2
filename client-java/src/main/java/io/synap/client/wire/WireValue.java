package io.synap.client.wire;

import io.synap.protocol.wire.ProtobufReader;
import io.synap.protocol.wire.ProtobufTags;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A value inside a frame, which is decoded when it is read. It is valid until the decoder that received it returns.
 * Confined to its owner.
 */
public final class WireValue {
    /** The null value. */
    public static final WireValue NULL = new WireValue(new byte[0], 0, 0);

    private final byte[] frame;
    private final int from;
    private final int to;

    WireValue(byte[] frame, int from, int to) {
        this.frame = frame;
        this.from = from;
        this.to = to;
    }

    /** Takes the next field of a reader, without decoding it. */
    static WireValue read(ProtobufReader in) {
        int length = in.readLength();
        in.skipBytes(length);
        return new WireValue(in.array(), in.position() - length, in.position());
    }

    public boolean isNull() {
        return from == to;
    }

    /** Bytes, or a text as UTF-8; null for null. */
    public byte @Nullable [] bytesOrNull() {
        if (from == to) {
            return null;
        }
        ProtobufReader in = new ProtobufReader(frame, from, to, Frames.POLICY);
        int tag = in.readTag();
        if (tag == ProtobufTags.TEXT || tag == ProtobufTags.OCTETS || tag == ProtobufTags.JSON) {
            return in.readBytes();
        }
        throw new BadFrameException("a value is not text");
    }

    /** A member of an object; {@link #NULL} if there is no such member. */
    public WireValue get(String name) {
        ProtobufReader in = inside(ProtobufTags.OBJECT, "object");
        while (in.skipToField(ProtobufTags.ELEMENT)) {
            ProtobufReader member = in.readMessage();
            boolean isMatch = name.isEmpty();
            WireValue value = NULL;
            while (member.hasMore()) {
                int part = member.readTag();
                if (part == ProtobufTags.NAME) {
                    isMatch = member.readString().equals(name);
                } else if (part == ProtobufTags.VALUE) {
                    value = read(member);
                } else {
                    member.skipField(part);
                }
            }
            if (isMatch) {
                return value;
            }
        }
        return NULL;
    }

    /** The elements of a list. */
    public List<WireValue> elements() {
        List<WireValue> elements = new ArrayList<>();
        ProtobufReader in = inside(ProtobufTags.LIST, "list");
        while (in.skipToField(ProtobufTags.ELEMENT)) {
            elements.add(read(in));
        }
        return elements;
    }

    private ProtobufReader inside(int kind, String name) {
        ProtobufReader in = new ProtobufReader(frame, from, to, Frames.POLICY);
        if (in.hasMore() && in.readTag() == kind) {
            return in.readMessage();
        }
        throw new BadFrameException("a value is not of type " + name);
    }

    /** Decodes the whole value into a copy that outlives the frame. */
    public Value tree() {
        return tree(new ProtobufReader(frame, from, to, Frames.POLICY));
    }

    private static Value tree(ProtobufReader in) {
        Value value = Value.nothing();
        while (in.hasMore()) {
            int tag = in.readTag();
            switch (tag) {
                case ProtobufTags.FLAG -> value = new Value.Flag(in.readVarint() != 0);
                case ProtobufTags.INTEGER -> value = new Value.Whole(in.readZigZag());
                case ProtobufTags.FRACTION -> value = new Value.Fraction(in.readDouble());
                case ProtobufTags.TEXT -> value = new Value.Text(in.readString());
                case ProtobufTags.OCTETS -> value = new Value.Octets(in.readBytes());
                case ProtobufTags.OBJECT ->
                    value = new Value.Structure(members(in.readMessage(), ProtobufTags.ELEMENT));
                case ProtobufTags.LIST -> value = list(in.readMessage());
                case ProtobufTags.JSON -> value = new Value.Json(new String(in.readBytes(), StandardCharsets.UTF_8));
                default -> in.skipField(tag);
            }
        }
        return value;
    }

    private static Value list(ProtobufReader in) {
        List<Value> elements = new ArrayList<>();
        while (in.skipToField(ProtobufTags.ELEMENT)) {
            elements.add(tree(in.readMessage()));
        }
        return new Value.Sequence(List.copyOf(elements));
    }

    static Map<String, Value> members(ProtobufReader in, int elementTag) {
        SmallArrayMap smallMap = new SmallArrayMap();
        Map<String, Value> largeMap = Map.of();
        while (in.skipToField(elementTag)) {
            ProtobufReader member = in.readMessage();
            String name = "";
            Value value = Value.nothing();
            while (member.hasMore()) {
                int part = member.readTag();
                switch (part) {
                    case ProtobufTags.NAME -> name = member.readCachedString();
                    case ProtobufTags.VALUE -> value = tree(member.readMessage());
                    default -> member.skipField(part);
                }
            }
            if (!largeMap.isEmpty()) {
                largeMap.put(name, value);
            } else if (!smallMap.add(name, value)) {
                largeMap = new LinkedHashMap<>(smallMap);
                largeMap.put(name, value);
            }
        }
        return largeMap.isEmpty() ? smallMap.build() : largeMap;
    }
}
