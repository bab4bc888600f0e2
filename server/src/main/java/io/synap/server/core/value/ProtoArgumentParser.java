package io.synap.server.core.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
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

    private final ProtoReader in;
    private final DecodedStringCache cache;

    ProtoArgumentParser(ProtoReader in, DecodedStringCache cache) {
        this.in = in;
        this.cache = cache;
    }

    /**
     * Parses the arguments of the current request. The reader is then at its end.
     *
     * @throws io.synap.protocol.error.SynapException MALFORMED
     */
    ObjectNode payload() {
        ObjectNode payload = NODES.objectNode();
        while (in.hasMore()) {
            int tag = in.tag();
            if (tag == ProtoTags.REQUEST_PAYLOAD) {
                entry(payload, 1);
            } else {
                in.skip(tag);
            }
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
            if (tag == ProtoTags.NAME) {
                name = in.text(cache);
            } else if (tag == ProtoTags.VALUE) {
                value = value(depth);
            } else {
                in.skip(tag);
            }
        }
        in.leave(outer);
        if (object.replace(name, value) != null) {
            throw ProtoReader.malformed("a name comes twice in an object");
        }
    }

    private JsonNode value(int depth) {
        int outer = in.enter(in.length());
        JsonNode value = NODES.nullNode();
        while (in.hasMore()) {
            int tag = in.tag();
            if (tag == ProtoTags.TEXT) {
                value = NODES.textNode(in.text());
            } else if (tag == ProtoTags.OCTETS) {
                value = NODES.binaryNode(in.octets());
            } else if (tag == ProtoTags.INTEGER) {
                value = number(in.signed());
            } else if (tag == ProtoTags.FLAG) {
                value = NODES.booleanNode(in.varint() != 0);
            } else if (tag == ProtoTags.FRACTION) {
                value = fraction(in.fraction());
            } else if (tag == ProtoTags.OBJECT) {
                value = object(deeper(depth));
            } else if (tag == ProtoTags.LIST) {
                value = list(deeper(depth));
            } else if (tag == ProtoTags.JSON) {
                value = BoundedJsonParser.read(in.text().getBytes(StandardCharsets.UTF_8));
            } else {
                in.skip(tag);
            }
        }
        in.leave(outer);
        return value;
    }

    private ObjectNode object(int depth) {
        int outer = in.enter(in.length());
        ObjectNode object = NODES.objectNode();
        while (in.hasMore()) {
            int tag = in.tag();
            if (tag == ProtoTags.ELEMENT) {
                entry(object, depth);
            } else {
                in.skip(tag);
            }
        }
        in.leave(outer);
        return object;
    }

    private ArrayNode list(int depth) {
        int outer = in.enter(in.length());
        ArrayNode list = NODES.arrayNode();
        while (in.hasMore()) {
            int tag = in.tag();
            if (tag == ProtoTags.ELEMENT) {
                list.add(value(depth));
            } else {
                in.skip(tag);
            }
        }
        in.leave(outer);
        return list;
    }

    private static int deeper(int depth) {
        if (depth >= DEPTH_MAX) {
            throw ProtoReader.malformed("it is nested deeper than " + DEPTH_MAX);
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
            throw ProtoReader.malformed("a number is not finite");
        }
        return NODES.numberNode(value);
    }
}
