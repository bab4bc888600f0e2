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

/** Writes a reply of the Redis protocol as the result of a named command. Confined to one event loop. */
final class RespToJsonTranslator {
    private static final long EXACT_MAX = (1L << 53) - 1;

    private final ResultEncoder out;
    private final RespCommandMapping row;
    private final JsonToRespTranslator arguments;
    private final NativeByteString scratch;

    RespToJsonTranslator(
            ResultEncoder out, RespCommandMapping row, JsonToRespTranslator arguments, NativeByteString scratch) {
        this.out = out;
        this.row = row;
        this.arguments = arguments;
        this.scratch = scratch;
    }

    /** Writes an object with the row's results; only the value of the first if that has no name. */
    void write(RespReplyTree reply) {
        if (row.results().getFirst().name().isEmpty()) {
            write(row.results().getFirst(), reply);
            return;
        }
        out.beginObject();
        for (RespCommandMapping.Result result : row.results()) {
            out.name(result.name());
            write(result, result.element() < 0 ? reply : reply.at(result.element()));
        }
        out.endObject();
    }

    private void write(RespCommandMapping.Result result, RespReplyTree value) {
        switch (result.form()) {
            case GIVEN -> given(result.name());
            case TRUE -> out.flag(true);
            case FOUND -> out.flag(!value.isNull());
            case FLAG -> out.flag(value.integer() != 0);
            case FLAGS -> list(value, each -> out.flag(each.integer() != 0));
            case INTEGER, VALUE -> any(out, value);
            case SUM -> sum(result.name(), value.integer());
            case POSITION -> out.any(value.isNull() || value.integer() < 0 ? null : value.integer());
            case NUMBER -> number(out, value);
            case VALUES -> list(value, each -> any(out, each));
            case SIZE -> out.number(value.elements().size() / (value.type() == '%' ? 2 : 1));
            case OBJECT -> object(result.name(), value.elements());
            case ASKED -> asked(result.name(), value);
            case PAIRS -> pairs(value, "field", "value", each -> any(out, each));
            case SCORED -> pairs(value, "member", "score", each -> number(out, each));
            case PAGE -> page(value.text());
            case POINTS -> list(value, this::point);
            case PLACES -> list(value, this::place);
            case DIGEST -> out.text(sha1(arguments.of("script").getFirst()));
        }
    }

    /** Writes a reply as it is. A map is an object if all its names are text, and else a list of names and values. */
    static void any(ResultEncoder out, RespReplyTree value) {
        switch (value.type()) {
            case '_' -> out.nullValue();
            case ':' -> out.number(value.integer());
            case ',' -> number(out, value);
            case '#' -> out.flag(value.text().equals("t"));
            case '-' -> out.beginObject().name("error").text(value.text()).endObject();
            case '%', '*' -> elements(out, value);
            default -> ValueJsonCodec.bare(out, value.address(), value.length());
        }
    }

    private static void elements(ResultEncoder out, RespReplyTree value) {
        List<RespReplyTree> all = value.elements();
        boolean isObject = value.type() == '%';
        for (int i = 0; isObject && i < all.size(); i += 2) {
            isObject = isText(all.get(i));
        }
        if (!isObject) {
            out.beginArray();
            all.forEach(each -> any(out, each));
            out.endArray();
            return;
        }
        out.beginObject();
        for (int i = 0; i < all.size(); i += 2) {
            any(out.name(all.get(i).address(), all.get(i).length()), all.get(i + 1));
        }
        out.endObject();
    }

    private static boolean isText(RespReplyTree value) {
        return value.address() != 0 && Utf8.isValid(value.address(), value.length());
    }

    /** JSON has no infinite numbers, so they are text. */
    private static void number(ResultEncoder out, RespReplyTree value) {
        double number = value.isNull() ? 0 : DoubleTextCodec.parse(value.address(), value.length());
        if (value.isNull()) {
            out.nullValue();
        } else if (!Double.isFinite(number)) {
            out.text(value.text());
        } else if (number == Math.rint(number) && Math.abs(number) <= (double) EXACT_MAX) {
            out.number((long) number);
        } else {
            out.fraction(number);
        }
    }

    private void given(String name) {
        byte[] given = arguments.of(name).getFirst();
        if (row.fields().stream()
                .anyMatch(field -> field.name().equals(name) && field.type() == RespArgumentType.INTEGER)) {
            out.number(integer(given));
        } else {
            ValueJsonCodec.bareOrNull(out, scratch.set(given));
        }
    }

    private static long integer(byte[] digits) {
        return Long.parseLong(new String(digits, StandardCharsets.US_ASCII));
    }

    private void sum(String name, long sum) {
        out.number(sum);
        if (sum > EXACT_MAX || sum < -EXACT_MAX) {
            out.name(name + "_text").text(Long.toString(sum));
        }
    }

    private void list(RespReplyTree value, Consumer<RespReplyTree> writer) {
        out.beginArray();
        value.elements().forEach(writer);
        out.endArray();
    }

    private void pairs(RespReplyTree value, String first, String second, Consumer<RespReplyTree> writer) {
        List<RespReplyTree> all = value.pairs();
        out.beginArray();
        for (int i = 0; i < all.size(); i += 2) {
            any(out.beginObject().name(first), all.get(i));
            out.name(second);
            writer.accept(all.get(i + 1));
            out.endObject();
        }
        out.endArray();
    }

    private void asked(String name, RespReplyTree values) {
        List<byte[]> fields = arguments.of("fields");
        long at =
                scratch.reserve(fields.stream().mapToInt(field -> field.length).sum());
        Set<String> seen = new HashSet<>();
        List<RespReplyTree> pairs = new ArrayList<>();
        for (int i = 0; i < fields.size(); i++) {
            byte[] field = fields.get(i);
            if (seen.add(new String(field, StandardCharsets.ISO_8859_1))) {
                RawMemory.copy(field, 0, at, field.length);
                pairs.add(new RespReplyTree('$', at, field.length, List.of()));
                pairs.add(values.at(i));
                at += field.length;
            }
        }
        object(name, pairs);
    }

    private void object(String name, List<RespReplyTree> pairs) {
        List<Integer> binary = new ArrayList<>();
        out.beginObject();
        for (int i = 0; i < pairs.size(); i += 2) {
            if (isText(pairs.get(i))) {
                any(out.name(pairs.get(i).address(), pairs.get(i).length()), pairs.get(i + 1));
            } else {
                binary.add(i);
            }
        }
        out.endObject();
        if (binary.isEmpty()) {
            return;
        }
        if (name.isEmpty()) {
            throw JsonObjectReader.invalid(
                    "a field is not UTF-8, so this route cannot show it; use the command " + row.name());
        }
        out.name(name + "_base64").beginObject();
        binary.forEach(i ->
                any(out.name(Base64.getEncoder().encodeToString(pairs.get(i).bytes())), pairs.get(i + 1)));
        out.endObject();
    }

    private void page(String cursor) {
        out.beginObject().name("limit").number(integer(arguments.of("limit").getFirst()));
        out.name("cursor").any(cursor.equals("0") ? null : cursor).endObject();
    }

    private void point(RespReplyTree value) {
        if (value.isNull()) {
            out.nullValue();
            return;
        }
        number(out.beginObject().name("lon"), value.at(0));
        number(out.name("lat"), value.at(1));
        out.endObject();
    }

    private void place(RespReplyTree value) {
        any(out.beginObject().name("member"), value.at(0));
        number(out.name("distance"), value.at(1));
        out.name("hash").number(value.at(2).integer()).name("coord");
        point(value.at(3));
        out.endObject();
    }

    private static String sha1(byte[] script) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(script));
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("every Java platform has SHA-1", missing);
        }
    }
}
