package io.synap.server.data.collection.json;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.protocol.table.RespArgumentType;
import io.synap.protocol.table.RespCommandMapping;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.Utf8;
import io.synap.server.core.value.ValueJsonCodec;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Converts a Redis reply to the result of a JSON or protobuf command, as its {@link RespCommandMapping} specifies.
 * Confined to one event loop.
 *
 * <p>A reply's type is its RESP3 prefix: {@code _} null, {@code :} integer, {@code ,} double, {@code #} boolean,
 * {@code -} error, {@code %} map, {@code *} array and {@code $} bulk string.
 */
final class RespToJsonTranslator {
    /** JavaScript's Number.MAX_SAFE_INTEGER. */
    private static final long SAFE_INTEGER_MAX = (1L << 53) - 1;

    private final ResultEncoder out;
    private final RespCommandMapping mapping;
    private final JsonToRespTranslator requestArguments;
    private final NativeByteString scratch;

    RespToJsonTranslator(
            ResultEncoder out,
            RespCommandMapping mapping,
            JsonToRespTranslator requestArguments,
            NativeByteString scratch) {
        this.out = out;
        this.mapping = mapping;
        this.requestArguments = requestArguments;
        this.scratch = scratch;
    }

    /** Writes an object with the mapping's results, or only the value of the first result if that has no name. */
    void write(RespReplyTree reply) {
        if (mapping.results().getFirst().name().isEmpty()) {
            writeResult(mapping.results().getFirst(), reply);
            return;
        }
        out.beginObject();
        for (RespCommandMapping.Result result : mapping.results()) {
            out.name(result.name());
            writeResult(result, result.element() < 0 ? reply : reply.at(result.element()));
        }
        out.endObject();
    }

    private void writeResult(RespCommandMapping.Result result, RespReplyTree value) {
        switch (result.conversion()) {
            case ECHO -> echoArgument(result.name());
            case TRUE -> out.flag(true);
            case FOUND -> out.flag(!value.isNull());
            case FLAG -> out.flag(value.integer() != 0);
            case FLAGS -> writeList(value, element -> out.flag(element.integer() != 0));
            case INTEGER, VALUE -> writeAny(out, value);
            case SUM -> writeExactInteger(result.name(), value.integer());
            case POSITION -> out.any(value.isNull() || value.integer() < 0 ? null : value.integer());
            case NUMBER -> writeNumber(out, value);
            case VALUES -> writeList(value, element -> writeAny(out, element));
            case SIZE -> out.number(value.elements().size() / (value.type() == '%' ? 2 : 1));
            case OBJECT -> writeObject(result.name(), value.elements());
            case REQUESTED_FIELDS -> writeRequestedFields(result.name(), value);
            case PAIRS -> writePairs(value, "field", "value", element -> writeAny(out, element));
            case SCORED -> writePairs(value, "member", "score", element -> writeNumber(out, element));
            case PAGE -> writePagination(value.text());
            case POINTS -> writeList(value, this::writeCoordinates);
            case PLACES -> writeList(value, this::writeGeoMatch);
            case DIGEST -> out.text(sha1(requestArguments.argumentsOf("script").getFirst()));
        }
    }

    /**
     * Writes a reply in its own structure. A map becomes an object if all its names are text, otherwise a list of names
     * and values.
     */
    static void writeAny(ResultEncoder out, RespReplyTree value) {
        switch (value.type()) {
            case '_' -> out.nullValue();
            case ':' -> out.number(value.integer());
            case ',' -> writeNumber(out, value);
            case '#' -> out.flag(value.text().equals("t"));
            case '-' -> out.beginObject().name("error").text(value.text()).endObject();
            case '%', '*' -> writeAggregate(out, value);
            default -> ValueJsonCodec.writeValue(out, value.address(), value.length());
        }
    }

    private static void writeAggregate(ResultEncoder out, RespReplyTree value) {
        List<RespReplyTree> children = value.elements();
        boolean isObject = value.type() == '%';
        for (int i = 0; isObject && i < children.size(); i += 2) {
            isObject = isText(children.get(i));
        }
        if (!isObject) {
            out.beginArray();
            children.forEach(element -> writeAny(out, element));
            out.endArray();
            return;
        }
        out.beginObject();
        for (int i = 0; i < children.size(); i += 2) {
            writeAny(out.name(children.get(i).address(), children.get(i).length()), children.get(i + 1));
        }
        out.endObject();
    }

    private static boolean isText(RespReplyTree value) {
        return value.address() != 0 && Utf8.isValid(value.address(), value.length());
    }

    /** JSON has no infinite numbers, so they are text. */
    private static void writeNumber(ResultEncoder out, RespReplyTree value) {
        double number = value.isNull() ? 0 : DoubleTextCodec.parse(value.address(), value.length());
        if (value.isNull()) {
            out.nullValue();
        } else if (!Double.isFinite(number)) {
            out.text(value.text());
        } else if (number == Math.rint(number) && Math.abs(number) <= (double) SAFE_INTEGER_MAX) {
            out.number((long) number);
        } else {
            out.fraction(number);
        }
    }

    private void echoArgument(String name) {
        byte[] argument = requestArguments.argumentsOf(name).getFirst();
        if (mapping.fields().stream()
                .anyMatch(field -> field.name().equals(name) && field.type() == RespArgumentType.INTEGER)) {
            out.number(parseInteger(argument));
        } else {
            ValueJsonCodec.writeValueOrNull(out, scratch.set(argument));
        }
    }

    private static long parseInteger(byte[] digits) {
        return Long.parseLong(new String(digits, StandardCharsets.US_ASCII));
    }

    /** Writes an integer. If JavaScript would round it, also writes it as text in the field {@code name_text}. */
    private void writeExactInteger(String name, long value) {
        out.number(value);
        if (value > SAFE_INTEGER_MAX || value < -SAFE_INTEGER_MAX) {
            out.name(name + "_text").text(Long.toString(value));
        }
    }

    private void writeList(RespReplyTree value, Consumer<RespReplyTree> writer) {
        out.beginArray();
        value.elements().forEach(writer);
        out.endArray();
    }

    private void writePairs(
            RespReplyTree value, String firstFieldName, String secondFieldName, Consumer<RespReplyTree> writer) {
        List<RespReplyTree> children = value.pairs();
        out.beginArray();
        for (int i = 0; i < children.size(); i += 2) {
            writeAny(out.beginObject().name(firstFieldName), children.get(i));
            out.name(secondFieldName);
            writer.accept(children.get(i + 1));
            out.endObject();
        }
        out.endArray();
    }

    /** Writes an HMGET reply as an object, by pairing each distinct requested field with its value. */
    private void writeRequestedFields(String name, RespReplyTree replyTree) {
        List<byte[]> fields = requestArguments.argumentsOf("fields");
        long address =
                scratch.reserve(fields.stream().mapToInt(field -> field.length).sum());
        Set<String> seen = new HashSet<>();
        List<RespReplyTree> pairs = new ArrayList<>();
        for (int i = 0; i < fields.size(); i++) {
            byte[] field = fields.get(i);
            if (seen.add(new String(field, StandardCharsets.ISO_8859_1))) {
                RawMemory.copy(field, 0, address, field.length);
                pairs.add(new RespReplyTree('$', address, field.length, List.of()));
                pairs.add(replyTree.at(i));
                address += field.length;
            }
        }
        writeObject(name, pairs);
    }

    /**
     * Writes alternating names and values as an object. Names that are not UTF-8 go into a second object,
     * {@code name_base64}.
     */
    private void writeObject(String name, List<RespReplyTree> pairs) {
        List<Integer> binaryNameIndexes = new ArrayList<>();
        out.beginObject();
        for (int i = 0; i < pairs.size(); i += 2) {
            if (isText(pairs.get(i))) {
                writeAny(out.name(pairs.get(i).address(), pairs.get(i).length()), pairs.get(i + 1));
            } else {
                binaryNameIndexes.add(i);
            }
        }
        out.endObject();
        if (binaryNameIndexes.isEmpty()) {
            return;
        }
        if (name.isEmpty()) {
            throw JsonObjectReader.invalid(
                    "a field is not UTF-8, so this route cannot show it; use the command " + mapping.name());
        }
        out.name(name + "_base64").beginObject();
        binaryNameIndexes.forEach(i -> writeAny(
                out.name(Base64.getEncoder().encodeToString(pairs.get(i).bytes())), pairs.get(i + 1)));
        out.endObject();
    }

    private void writePagination(String cursor) {
        out.beginObject()
                .name("limit")
                .number(parseInteger(requestArguments.argumentsOf("limit").getFirst()));
        out.name("cursor").any(cursor.equals("0") ? null : cursor).endObject();
    }

    private void writeCoordinates(RespReplyTree value) {
        if (value.isNull()) {
            out.nullValue();
            return;
        }
        writeNumber(out.beginObject().name("lon"), value.at(0));
        writeNumber(out.name("lat"), value.at(1));
        out.endObject();
    }

    private void writeGeoMatch(RespReplyTree value) {
        writeAny(out.beginObject().name("member"), value.at(0));
        writeNumber(out.name("distance"), value.at(1));
        out.name("hash").number(value.at(2).integer()).name("coord");
        writeCoordinates(value.at(3));
        out.endObject();
    }

    private static String sha1(byte[] script) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(script));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-1", e);
        }
    }
}
