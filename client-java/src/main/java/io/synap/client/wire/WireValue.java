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
        int length = in.length();
        in.advance(length);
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
        int tag = in.tag();
        if (tag == ProtobufTags.TEXT || tag == ProtobufTags.OCTETS || tag == ProtobufTags.JSON) {
            return in.octets();
        }
        throw new BadFrameException("a value is not text");
    }

    /** A member of an object; {@link #NULL} if there is no such member. */
    public WireValue get(String name) {
        ProtobufReader in = inside(ProtobufTags.OBJECT, "object");
        while (in.find(ProtobufTags.ELEMENT)) {
            ProtobufReader member = in.message();
            boolean sought = name.isEmpty();
            WireValue value = NULL;
            while (member.hasMore()) {
                int part = member.tag();
                if (part == ProtobufTags.NAME) {
                    sought = member.text().equals(name);
                } else if (part == ProtobufTags.VALUE) {
                    value = read(member);
                } else {
                    member.skip(part);
                }
            }
            if (sought) {
                return value;
            }
        }
        return NULL;
    }

    /** The elements of a list. */
    public List<WireValue> elements() {
        List<WireValue> elements = new ArrayList<>();
        ProtobufReader in = inside(ProtobufTags.LIST, "list");
        while (in.find(ProtobufTags.ELEMENT)) {
            elements.add(read(in));
        }
        return elements;
    }

    private ProtobufReader inside(int kind, String name) {
        ProtobufReader in = new ProtobufReader(frame, from, to, Frames.POLICY);
        if (in.hasMore() && in.tag() == kind) {
            return in.message();
        }
        throw new BadFrameException("a value is not of type " + name);
    }

    /** A copy that stays valid. */
    public Value tree() {
        return tree(new ProtobufReader(frame, from, to, Frames.POLICY));
    }

    private static Value tree(ProtobufReader in) {
        Value value = Value.nothing();
        while (in.hasMore()) {
            int tag = in.tag();
            switch (tag) {
                case ProtobufTags.FLAG -> value = new Value.Flag(in.varint() != 0);
                case ProtobufTags.INTEGER -> value = new Value.Whole(in.signed());
                case ProtobufTags.FRACTION -> value = new Value.Fraction(in.fraction());
                case ProtobufTags.TEXT -> value = new Value.Text(in.text());
                case ProtobufTags.OCTETS -> value = new Value.Octets(in.octets());
                case ProtobufTags.OBJECT -> value = new Value.Structure(members(in.message(), ProtobufTags.ELEMENT));
                case ProtobufTags.LIST -> value = list(in.message());
                case ProtobufTags.JSON -> value = new Value.Json(new String(in.octets(), StandardCharsets.UTF_8));
                default -> in.skip(tag);
            }
        }
        return value;
    }

    private static Value list(ProtobufReader in) {
        List<Value> elements = new ArrayList<>();
        while (in.find(ProtobufTags.ELEMENT)) {
            elements.add(tree(in.message()));
        }
        return new Value.Sequence(List.copyOf(elements));
    }

    static Map<String, Value> members(ProtobufReader in, int elementTag) {
        SmallArrayMap few = new SmallArrayMap();
        Map<String, Value> many = Map.of();
        while (in.find(elementTag)) {
            ProtobufReader member = in.message();
            String name = "";
            Value value = Value.nothing();
            while (member.hasMore()) {
                int part = member.tag();
                switch (part) {
                    case ProtobufTags.NAME -> name = member.name();
                    case ProtobufTags.VALUE -> value = tree(member.message());
                    default -> member.skip(part);
                }
            }
            if (!many.isEmpty()) {
                many.put(name, value);
            } else if (!few.add(name, value)) {
                many = new LinkedHashMap<>(few);
                many.put(name, value);
            }
        }
        return many.isEmpty() ? few.built() : many;
    }
}
