package io.synap.server.transport.http.canonical;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.Spelling;
import io.synap.protocol.command.Spelling.Format;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.transport.http.header.QueryString;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Translates a request from the canonical API (uniform field names, times in milliseconds) to the names and units that
 * the route's handler declares. It covers query parameters, filters such as {@code created_ms__gte}, {@code order_by}
 * and the body. Immutable.
 */
final class RequestTranslator {
    private static final Pattern WHOLE_SECONDS = Pattern.compile("\\d{1,15}000");

    private record Target(String name, Format format) {}

    /** The declared name and format of each field, keyed by its canonical name or alias. */
    private final Map<String, Target> targets = new HashMap<>();

    RequestTranslator(FieldSchema query, FieldSchema request) {
        FieldSchema all = query.and(request);
        for (Field field : all.fields()) {
            if (field.spelling() instanceof Spelling.Translated translated) {
                targets.put(translated.name(), new Target(field.name(), translated.declared()));
            }
            Field canonical = field.toCanonicalField();
            boolean isFilter = query.acceptsFilters() && field.type().equals(JsonType.ANY);
            if (isFilter && canonical != null && canonical.name().endsWith(TimeFilter.MILLIS_SUFFIX)) {
                Target target = targets.getOrDefault(canonical.name(), new Target(field.name(), Format.SAME));
                targets.put(TimeFilter.synonymOf(canonical.name()), target);
            }
        }
        // A name that the handler declares itself is never translated.
        targets.keySet().removeAll(all.names());
    }

    QueryString query(QueryString original) {
        if (targets.isEmpty()) {
            return original;
        }
        Map<String, String> values = new LinkedHashMap<>();
        original.forEach((name, value) -> {
            int split = name.lastIndexOf("__");
            String field = split < 0 ? name : name.substring(0, split);
            Target target = targets.get(field);
            if (target != null) {
                String declared = target.name() + name.substring(field.length());
                if (original.has(declared) || values.containsKey(declared)) {
                    throw conflict(name, declared);
                }
                values.put(
                        declared, convert(name, TextNode.valueOf(value), target).asText());
            } else {
                Target order = name.equals("order_by") ? targets.get(value) : null;
                values.put(name, order == null ? value : order.name());
            }
        });
        return original.withAll(values);
    }

    JsonNode body(JsonNode original) {
        if (targets.isEmpty() || !(original instanceof ObjectNode object)) {
            return original;
        }
        ObjectNode body = object.objectNode().setAll(object);
        targets.forEach((name, target) -> {
            JsonNode value = body.remove(name);
            if (value != null && !value.isNull()) {
                if (body.hasNonNull(target.name())) {
                    throw conflict(name, target.name());
                }
                body.set(target.name(), convert(name, value, target));
            }
        });
        return body;
    }

    private static SynapException conflict(String canonical, String declared) {
        return JsonObjectReader.invalid("'" + canonical + "' excludes '" + declared + "', which means the same");
    }

    private static JsonNode convert(String name, JsonNode value, Target target) {
        return switch (target.format()) {
            // ISO 8601 fields need no conversion, because their filters also accept milliseconds.
            case SAME, MILLIS_OR_TEXT, ISO_8601 -> value;
            case SECONDS -> LongNode.valueOf(seconds(name, value));
            case SECONDS_WITH_UNIT -> TextNode.valueOf(seconds(name, value) + "s");
            case MICROSECONDS -> throw new IllegalStateException("no argument is in microseconds: " + target.name());
        };
    }

    private static long seconds(String name, JsonNode millis) {
        if (!WHOLE_SECONDS.matcher(millis.asText()).matches()) {
            throw JsonObjectReader.invalid("'" + name + "' must be a positive multiple of 1000");
        }
        return Long.parseLong(millis.asText()) / 1000;
    }
}
