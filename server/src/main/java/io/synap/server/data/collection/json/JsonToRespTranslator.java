package io.synap.server.data.collection.json;

import static io.synap.server.core.value.JsonArgumentParser.parseInteger;
import static io.synap.server.core.value.JsonArgumentParser.parseText;
import static io.synap.server.core.value.JsonArgumentParser.parseValue;
import static io.synap.server.core.value.JsonArgumentParser.plainText;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.table.RespArgumentType;
import io.synap.protocol.table.RespCommandMapping;
import io.synap.protocol.table.RespCommandMapping.Argument;
import io.synap.protocol.table.RespCommandMapping.Part;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ValueJsonCodec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Translates a JSON payload to one or more Redis commands, called steps, by filling in the argument templates of a
 * {@link RespCommandMapping}. Only key and value fields accept arbitrary text, so no field can inject a command option.
 * Confined to one event loop.
 */
final class JsonToRespTranslator {
    /** A Redis score or range bound: a decimal or inf, with a leading parenthesis if it is exclusive. */
    private static final Pattern NUMBER = Pattern.compile("\\(?[+-]?(?:inf|[\\d.]++(?:[eE][+-]?\\d++)?)");

    /** The descriptor cannot declare these, because with {@code scores} a member can be any object. */
    private static final Set<String> SCORED_MEMBER = Set.of("member", "score");

    private static final List<String> DISTANCE_UNITS = List.of("m", "km", "mi", "ft");

    private final JsonObjectReader payload;
    private final CommandLimits limits;
    private final NativeByteString scratch;
    /** The RESP arguments by field name: first from the payload, and then from the defaults. */
    private final Map<String, List<byte[]>> argumentsByField = new HashMap<>();

    private final List<List<byte[]>> steps = new ArrayList<>(1);
    private final List<byte[]> keys = new ArrayList<>(1);

    /**
     * Reads the mapping's fields from the payload, and builds the Redis commands.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    JsonToRespTranslator(
            RespCommandMapping mapping, JsonObjectReader payload, CommandLimits limits, NativeByteString scratch) {
        this.payload = payload;
        this.limits = limits;
        this.scratch = scratch;
        mapping.fields().forEach(this::readField);
        for (List<Part> parts : mapping.steps()) {
            List<byte[]> step = new ArrayList<>();
            expandTemplate(parts, step);
            if (mapping.redisName().equals("BITPOS") && canOmitBitposEnd()) {
                step.subList(step.size() - 2, step.size()).clear();
            }
            if (!step.isEmpty()) {
                steps.add(step);
            }
        }
    }

    /**
     * Whether the default end and unit can be dropped from BITPOS: the client gave no end, and the start means the same
     * without a unit (it is in bytes, or 0). This matters because only without an end does Redis treat the value as
     * padded with 0 bits.
     */
    private boolean canOmitBitposEnd() {
        return !payload.has("end") && (payload.has("unit") ? fieldEquals("unit", "byte") : fieldEquals("start", "0"));
    }

    private boolean fieldEquals(String field, String text) {
        return argumentsOf(field).stream()
                .anyMatch(item -> new String(item, StandardCharsets.US_ASCII).equalsIgnoreCase(text));
    }

    List<List<byte[]>> steps() {
        return steps;
    }

    List<byte[]> keys() {
        return keys;
    }

    /** The arguments of a field, or its default. */
    List<byte[]> argumentsOf(String field) {
        return argumentsByField.getOrDefault(field, List.of());
    }

    private void readField(Argument field) {
        List<byte[]> arguments = new ArrayList<>(1);
        // Two cases that the loop below would miss: a value sent as value_base64, and an explicit JSON null.
        if (field.type() == RespArgumentType.VALUE
                && field.name().equals("value")
                && (payload.has("value_base64") || (payload.find("value") != null && !payload.has("value")))) {
            ValueJsonCodec.read(payload, scratch);
            arguments.add(scratch.toArray());
        }
        for (String name : field.names()) {
            if (payload.has(name) && arguments.isEmpty()) {
                appendFieldArguments(field, name, payload.requireNode(name), arguments);
            }
        }
        if (!arguments.isEmpty()) {
            argumentsByField.put(field.name(), arguments);
        } else if (field.required()) {
            throw JsonObjectReader.invalid("field '" + field.name() + "' is missing or empty");
        }
        if (field.type() == RespArgumentType.KEY || field.type() == RespArgumentType.KEYS) {
            keys.addAll(arguments);
        }
    }

    /**
     * Expands a template into a command's arguments: a Word is a literal, a Length is a field's argument count, a Group
     * is optional, and a Modifier emits nothing.
     */
    private void expandTemplate(List<Part> parts, List<byte[]> step) {
        for (Part part : parts) {
            switch (part) {
                case RespCommandMapping.Word word -> step.add(ascii(word.text()));
                case RespCommandMapping.Length length ->
                    step.add(ascii(Integer.toString(argumentsOf(length.field()).size())));
                case RespCommandMapping.Modifier _, RespCommandMapping.Accepted _ -> {}
                case RespCommandMapping.OptionalGroup group ->
                    expandTemplate(isPresent(group) ? group.parts() : List.of(), step);
                case Argument field -> {
                    if (!field.defaultValue().isEmpty()) {
                        argumentsByField.putIfAbsent(field.name(), List.of(ascii(field.defaultValue())));
                    }
                    step.addAll(argumentsOf(field.name()));
                }
            }
        }
    }

    /** Whether the payload has a value for this part, or for any part of this optional group. Keys do not count. */
    private boolean isPresent(Part part) {
        return part instanceof RespCommandMapping.OptionalGroup group
                ? group.parts().stream().anyMatch(this::isPresent)
                : part instanceof Argument field
                        && field.type() != RespArgumentType.KEY
                        && argumentsByField.containsKey(field.name());
    }

    private void appendFieldArguments(Argument field, String name, JsonNode node, List<byte[]> target) {
        switch (field.type()) {
            case KEY, TEXT -> target.add(parseText(name, node, scratch));
            case VALUE -> target.add(parseValue(node, scratch));
            case INTEGER -> target.add(ascii(Long.toString(parseInteger(name, node))));
            case COUNT -> target.add(parseCount(name, node));
            case NUMBER -> target.add(parseNumber(name, node));
            case WORD -> target.add(ascii(parseKeyword(name, node, field.allowedKeywords())));
            case FLAG -> target.addAll(parseBoolean(name, node) ? List.of(ascii(name)) : List.of());
            case KEYS -> requireArray(name).forEach(item -> target.add(parseText(name, item, scratch)));
            case VALUES -> requireArray(name).forEach(item -> target.add(parseValue(item, scratch)));
            case OCTETS -> requireArray(name).forEach(item -> target.add(parseListElement(name, item)));
            case NUMBERS -> requireArray(name).forEach(item -> target.add(parseNumberOrUnit(name, item)));
            case PAIRS -> addPairs(name, node, target);
            case SCORED -> addScoredMembers(name, target);
            case LOCATIONS -> requireArray(name).forEach(item -> addLocation(payload.element(name, item), target));
            case OPERATIONS ->
                requireArray(name).forEach(item -> addBitFieldOperation(payload.element(name, item), target));
        }
    }

    /**
     * Converts a list element: to JSON text if the payload's {@code type} is json; otherwise an array becomes raw
     * bytes, and anything else a normal value.
     */
    private byte[] parseListElement(String name, JsonNode node) {
        if (payload.has("type") && plainText(payload.requireNode("type")).equalsIgnoreCase("json")) {
            ValueJsonCodec.readAsJson(node, scratch);
            return scratch.toArray();
        }
        return node.isArray() ? parseByteArray(name, node) : parseValue(node, scratch);
    }

    private JsonNode requireArray(String name) {
        return payload.array(name, limits.batchMax());
    }

    private byte[] parseCount(String name, JsonNode node) {
        long count = parseInteger(name, node);
        if (count > limits.listMax() || count < -limits.listMax()) {
            throw invalidField(name, "at most " + limits.listMax() + " (limits.scan_count_max)");
        }
        return ascii(Long.toString(count));
    }

    private static byte[] parseNumber(String name, JsonNode node) {
        String text = plainText(node);
        if (!NUMBER.matcher(text).matches()) {
            throw invalidField(name, "a number");
        }
        return ascii(text);
    }

    private static byte[] parseNumberOrUnit(String name, JsonNode node) {
        return DISTANCE_UNITS.contains(plainText(node)) ? ascii(plainText(node)) : parseNumber(name, node);
    }

    private static String parseKeyword(String name, JsonNode node, List<String> words) {
        // LINSERT's position can also be given as the boolean "before": true selects the first keyword, and false the
        // second.
        String word = name.equals("before")
                ? words.get(parseBoolean(name, node) ? 0 : 1)
                : plainText(node).toLowerCase(Locale.ROOT);
        if (!words.contains(word)) {
            throw invalidField(name, "one of " + words);
        }
        return word;
    }

    private static boolean parseBoolean(String name, JsonNode node) {
        if (!node.isBoolean()) {
            throw invalidField(name, "true or false");
        }
        return node.booleanValue();
    }

    private static byte[] parseByteArray(String name, JsonNode numbers) {
        byte[] bytes = new byte[numbers.size()];
        for (int i = 0; i < bytes.length; i++) {
            long item = parseInteger(name, numbers.get(i));
            if (item < 0 || item > 255) {
                throw invalidField(name, "bytes from 0 to 255");
            }
            bytes[i] = (byte) item;
        }
        return bytes;
    }

    private void addPairs(String name, JsonNode node, List<byte[]> target) {
        if (!node.isObject()) {
            for (JsonNode item : requireArray(name)) {
                JsonObjectReader pair = payload.element(name, item);
                target.add(parseValue(pair.requireNode("field"), scratch));
                target.add(parseValue(pair.requireNode("value"), scratch));
            }
        } else if (node.size() > limits.batchMax()) {
            throw JsonObjectReader.invalid("field '" + name + "' holds more than " + limits.batchMax() + " elements");
        } else {
            node.forEachEntry((field, value) -> {
                target.add(parseValue(TextNode.valueOf(field), scratch));
                target.add(parseValue(value, scratch));
            });
        }
    }

    /** Accepts a list of objects with member and score, or a list of members with a parallel list named scores. */
    private void addScoredMembers(String name, List<byte[]> target) {
        JsonNode members = requireArray(name);
        @Nullable JsonNode scores = payload.has("scores") ? requireArray("scores") : null;
        if (scores != null && scores.size() != members.size()) {
            throw invalidField("scores", "as long as '" + name + "'");
        }
        for (int i = 0; i < members.size(); i++) {
            JsonObjectReader pair =
                    scores == null ? payload.element(name, members.get(i)).allowOnly(SCORED_MEMBER) : payload;
            target.add(parseNumber("score", scores == null ? pair.requireNode("score") : scores.get(i)));
            target.add(parseValue(scores == null ? pair.requireNode("member") : members.get(i), scratch));
        }
    }

    private void addLocation(JsonObjectReader position, List<byte[]> target) {
        target.add(parseNumber("lon", position.requireNode("lon")));
        target.add(parseNumber("lat", position.requireNode("lat")));
        target.add(parseValue(position.requireNode("member"), scratch));
    }

    private static void addBitFieldOperation(JsonObjectReader fields, List<byte[]> target) {
        String verb = parseKeyword("operation", fields.requireNode("operation"), List.of("get", "set", "incrby"));
        target.add(ascii("OVERFLOW"));
        target.add(ascii(
                fields.has("overflow")
                        ? parseKeyword("overflow", fields.requireNode("overflow"), List.of("wrap", "sat", "fail"))
                        : "wrap"));
        target.add(ascii(verb));
        target.add(ascii((fields.flag("signed") ? "i" : "u") + fields.integer("width")));
        target.add(ascii(Long.toString(fields.integer("offset"))));
        if (!verb.equals("get")) {
            String name = verb.equals("set") ? "value" : "increment";
            target.add(ascii(Long.toString(parseInteger(name, fields.requireNode(name)))));
        }
    }

    static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static SynapException invalidField(String name, String expected) {
        return JsonObjectReader.invalid("field '" + name + "' must be " + expected);
    }
}
