package io.synap.server.core.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.wire.ProtobufReader;
import io.synap.protocol.wire.ProtobufTags;
import java.nio.charset.StandardCharsets;

/**
 * Parses the arguments of a request to the same tree as JSON, with binary nodes for bytes. Confined to its owner.
 *
 * <p>The size of a request limits the memory of its tree: the nesting depth has the same limit as in JSON, and each
 * value needs at least two bytes.
 */
final class ProtoArgumentParser {
    private static final int DEPTH_MAX = 64;
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    private final ProtobufReader in;

    ProtoArgumentParser(ProtobufReader in) {
        this.in = in;
    }

    /**
     * Parses the arguments of the current request. The reader is then at its end.
     *
     * @throws io.synap.protocol.error.SynapException MALFORMED
     */
    ObjectNode payload() {
        ObjectNode payload = NODES.objectNode();
        while (in.find(ProtobufTags.REQUEST_PAYLOAD)) {
            entry(payload, 1);
        }
        return payload;
    }

    /** Reads one entry of a map into an object. */
    private void entry(ObjectNode object, int depth) {
        int outer = in.enter(in.length());
        String name = "";
        JsonNode value = NODES.nullNode();
        while (in.hasMore()) {
            int tag = in.tag();
            switch (tag) {
                case ProtobufTags.NAME -> name = in.name();
                case ProtobufTags.VALUE -> value = value(depth);
                default -> in.skip(tag);
            }
        }
        in.leave(outer);
        if (object.replace(name, value) != null) {
            throw ProtoFrame.malformed("a name comes twice in an object");
        }
    }

    private JsonNode value(int depth) {
        int outer = in.enter(in.length());
        JsonNode value = NODES.nullNode();
        while (in.hasMore()) {
            int tag = in.tag();
            switch (tag) {
                case ProtobufTags.TEXT -> value = NODES.textNode(in.text());
                case ProtobufTags.OCTETS -> value = NODES.binaryNode(in.octets());
                case ProtobufTags.INTEGER -> value = number(in.signed());
                case ProtobufTags.FLAG -> value = NODES.booleanNode(in.varint() != 0);
                case ProtobufTags.FRACTION -> value = fraction(in.fraction());
                case ProtobufTags.OBJECT -> value = object(deeper(depth));
                case ProtobufTags.LIST -> value = list(deeper(depth));
                case ProtobufTags.JSON ->
                    value = BoundedJsonParser.read(in.text().getBytes(StandardCharsets.UTF_8));
                default -> in.skip(tag);
            }
        }
        in.leave(outer);
        return value;
    }

    private ObjectNode object(int depth) {
        int outer = in.enter(in.length());
        ObjectNode object = NODES.objectNode();
        while (in.find(ProtobufTags.ELEMENT)) {
            entry(object, depth);
        }
        in.leave(outer);
        return object;
    }

    private ArrayNode list(int depth) {
        int outer = in.enter(in.length());
        ArrayNode list = NODES.arrayNode();
        while (in.find(ProtobufTags.ELEMENT)) {
            list.add(value(depth));
        }
        in.leave(outer);
        return list;
    }

    private static int deeper(int depth) {
        if (depth >= DEPTH_MAX) {
            throw ProtoFrame.malformed("it is nested deeper than " + DEPTH_MAX);
        }
        return depth + 1;
    }

    /** The same type of node that the JSON parser creates for this number. */
    private static JsonNode number(long number) {
        int small = (int) number;
        return small == number ? NODES.numberNode(small) : NODES.numberNode(number);
    }

    private static JsonNode fraction(double value) {
        if (!Double.isFinite(value)) {
            throw ProtoFrame.malformed("a number is not finite");
        }
        return NODES.numberNode(value);
    }
}
