package io.synap.server.transport.http.header;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.text.UnknownNameMessages;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The query of a URI. Immutable. A name without a value has an empty one; a name may occur once, unless it ends with {@code []}: then its values are joined by NUL. */
public final class QueryString implements RequestParameters {
    /** The parameter of a client that accepts stale reads from a member of a cluster. */
    public static final String STALE = "stale";

    private static final int PARAMETERS_MAX = 64;
    private static final String ACCESS_TOKEN = "access_token";
    private static final QueryString EMPTY = new QueryString(Map.of(), null);
    private final Map<String, String> values;
    private final @Nullable String accessToken;

    private QueryString(Map<String, String> values, @Nullable String accessToken) {
        this.values = values;
        this.accessToken = accessToken;
    }

    public static QueryString parse(@Nullable String query) {
        if (query == null || query.isEmpty()) {
            return EMPTY;
        }
        Map<String, String> values = new LinkedHashMap<>(4);
        for (int from = 0; from <= query.length(); ) {
            int ampersand = query.indexOf('&', from);
            int to = ampersand < 0 ? query.length() : ampersand;
            int equals = query.indexOf('=', from, to);
            int nameEnd = equals < 0 ? to : equals;
            if (to > from) {
                String name = decode(query, from, nameEnd);
                String value = decode(query, Math.min(to, nameEnd + 1), to);
                if (name.endsWith("[]")) {
                    values.merge(name, value, (first, next) -> first + '\0' + next);
                } else if (values.put(name, value) != null) {
                    throw JsonObjectReader.invalid(
                            "query parameter '" + JsonObjectReader.shorten(name) + "' occurs twice");
                }
            }
            if (values.size() > PARAMETERS_MAX) {
                throw JsonObjectReader.invalid("more than " + PARAMETERS_MAX + " query parameters");
            }
            from = to + 1;
        }
        return new QueryString(values, values.remove(ACCESS_TOKEN));
    }

    /**
     * Returns the {@code access_token} parameter, which is hidden from the route's parameters; null if it is absent.
     */
    public @Nullable String accessToken() {
        return accessToken;
    }

    private static String decode(String query, int from, int to) {
        // Each character of the raw query is one byte, so unescaped UTF-8 decodes like percent-encoded UTF-8.
        String spaced = query.substring(from, to).replace('+', ' ');
        ByteBuffer bytes = ByteBuffer.allocate(spaced.length());
        for (int i = 0; i < spaced.length(); i++) {
            if (spaced.charAt(i) == '%') {
                bytes.put((byte) NativeByteString.decodePercentEscape(spaced, i, spaced.length()));
                i += 2;
            } else {
                bytes.put((byte) spaced.charAt(i));
            }
        }
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(bytes.flip()).toString();
        } catch (CharacterCodingException e) {
            throw JsonObjectReader.invalid("a query parameter is not UTF-8");
        }
    }

    /** Refuses parameters that are not in the schema. */
    public void check(FieldSchema schema) {
        for (String name : values.keySet()) {
            if (!schema.accepts(name) && !DurabilityRequirement.NAMES.contains(name) && !name.equals(STALE)) {
                throw JsonObjectReader.invalid(UnknownNameMessages.of("query parameter", "", name, schema.names()));
            }
        }
    }

    /** A copy with another value of one parameter. */
    public QueryString with(String name, String value) {
        Map<String, String> all = new LinkedHashMap<>(values);
        all.put(name, value);
        return new QueryString(all, accessToken);
    }

    /** A copy with these parameters instead of its own. */
    public QueryString withAll(Map<String, String> parameters) {
        return new QueryString(parameters, accessToken);
    }

    public void forEach(BiConsumer<String, String> action) {
        values.forEach(action);
    }

    @Override
    public JsonObjectReader fields() {
        ObjectNode object = JsonNodeFactory.instance.objectNode();
        forEach(object::put);
        return JsonObjectReader.of(object);
    }

    public boolean isEmpty() {
        return values.isEmpty();
    }

    @Override
    public boolean has(String name) {
        return values.containsKey(name);
    }

    @Override
    public @Nullable String textOrNull(String name) {
        return values.get(name);
    }

    /** True if the parameter is present without a value, or as true or 1. */
    @Override
    public boolean flag(String name) {
        String value = values.get(name);
        if (value == null) {
            return false;
        }
        return switch (value) {
            case "", "true", "1" -> true;
            case "false", "0" -> false;
            default -> throw JsonObjectReader.invalid("query parameter '" + name + "' must be true or false");
        };
    }

    @Override
    public long integer(String name, long defaultValue) {
        return has(name) ? integer(name) : defaultValue;
    }

    @Override
    public long integer(String name) {
        String value = values.get(name);
        if (value == null) {
            throw JsonObjectReader.invalid("query parameter '" + name + "' is missing");
        }
        try {
            return Long.parseLong(value);
        } catch (NumberFormatException e) {
            throw JsonObjectReader.invalid("query parameter '" + name + "' must be an integer of 64 bits");
        }
    }
}
