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
    ObjectNode parsePayload() {
        ObjectNode payload = NODES.objectNode();
        while (in.skipToField(ProtobufTags.REQUEST_PAYLOAD)) {
            readEntry(payload, 1);
        }
        return payload;
    }

    /** Reads one entry of a map into an object. */
    private void readEntry(ObjectNode object, int depth) {
        int outerLimit = in.enterMessage(in.readLength());
        String name = "";
        JsonNode value = NODES.nullNode();
        while (in.hasMore()) {
            int tag = in.readTag();
            switch (tag) {
                case ProtobufTags.NAME -> name = in.readCachedString();
                case ProtobufTags.VALUE -> value = readValue(depth);
                default -> in.skipField(tag);
            }
        }
        in.leaveMessage(outerLimit);
        if (object.replace(name, value) != null) {
            throw ProtoFrame.malformed("a name comes twice in an object");
        }
    }

    private JsonNode readValue(int depth) {
        int outerLimit = in.enterMessage(in.readLength());
        JsonNode value = NODES.nullNode();
        while (in.hasMore()) {
            int tag = in.readTag();
            switch (tag) {
                case ProtobufTags.TEXT -> value = NODES.textNode(in.readString());
                case ProtobufTags.OCTETS -> value = NODES.binaryNode(in.readBytes());
                case ProtobufTags.INTEGER -> value = number(in.readZigZag());
                case ProtobufTags.FLAG -> value = NODES.booleanNode(in.readVarint() != 0);
                case ProtobufTags.FRACTION -> value = doubleNode(in.readDouble());
                case ProtobufTags.OBJECT -> value = readObject(nextDepth(depth));
                case ProtobufTags.LIST -> value = readList(nextDepth(depth));
                case ProtobufTags.JSON ->
                    value = BoundedJsonParser.read(in.readString().getBytes(StandardCharsets.UTF_8));
                default -> in.skipField(tag);
            }
        }
        in.leaveMessage(outerLimit);
        return value;
    }

    private ObjectNode readObject(int depth) {
        int outerLimit = in.enterMessage(in.readLength());
        ObjectNode object = NODES.objectNode();
        while (in.skipToField(ProtobufTags.ELEMENT)) {
            readEntry(object, depth);
        }
        in.leaveMessage(outerLimit);
        return object;
    }

    private ArrayNode readList(int depth) {
        int outerLimit = in.enterMessage(in.readLength());
        ArrayNode list = NODES.arrayNode();
        while (in.skipToField(ProtobufTags.ELEMENT)) {
            list.add(readValue(depth));
        }
        in.leaveMessage(outerLimit);
        return list;
    }

    private static int nextDepth(int depth) {
        if (depth >= DEPTH_MAX) {
            throw ProtoFrame.malformed("it is nested deeper than " + DEPTH_MAX);
        }
        return depth + 1;
    }

    /** The same type of node that the JSON parser creates for this number. */
    private static JsonNode number(long number) {
        int intValue = (int) number;
        return intValue == number ? NODES.numberNode(intValue) : NODES.numberNode(number);
    }

    private static JsonNode doubleNode(double value) {
        if (!Double.isFinite(value)) {
            throw ProtoFrame.malformed("a number is not finite");
        }
        return NODES.numberNode(value);
    }
}
