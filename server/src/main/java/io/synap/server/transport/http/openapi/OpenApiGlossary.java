package io.synap.server.transport.http.openapi;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.command.CommandCatalogue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Makes JSON Schemas of the fields that the catalogue and the routes declare. It adds their descriptions, limits and inner
 * types from a glossary, whose format is described in {@code openapi/fields.txt}. Not changed after its construction.
 */
final class OpenApiGlossary {
    private static final List<String> FILES = List.of("fields");
    private static final String EVERYWHERE = "*";
    private static final String ANY = "any";

    /** Where a field stands. */
    enum Place {
        PATH("/"),
        REQUEST(">"),
        RESPONSE("<");

        private final String mark;

        Place(String mark) {
            this.mark = mark;
        }
    }

    private record Entry(String type, String description) {}

    private record Named(FieldSchema fields, Place place, List<String> scopes) {}

    /** By the scope, a space, and the name with its mark. */
    private final Map<String, List<Entry>> entries = new HashMap<>();

    private final Map<String, Named> types = new LinkedHashMap<>();

    OpenApiGlossary() {
        FILES.stream().flatMap(file -> OpenApiTextSection.read(file).stream()).forEach(section -> {
            List<String> scopes = List.of(section.heading().split(" ", -1));
            for (String line : section.lines()) {
                String[] parts = line.split(" ", 3);
                if (parts[1].equals("=")) {
                    declare(parts[0], parts[2], scopes);
                } else {
                    add(parts[0], new Entry(parts[1], parts[2]), scopes);
                }
            }
        });
    }

    private void add(String names, Entry entry, List<String> scopes) {
        for (String scope : scopes) {
            for (String name : names.split(",", -1)) {
                entries.computeIfAbsent(scope + " " + name, _ -> new ArrayList<>())
                        .add(entry);
            }
        }
    }

    private void declare(String marked, String parts, List<String> scopes) {
        Place place = marked.startsWith(Place.REQUEST.mark) ? Place.REQUEST : Place.RESPONSE;
        String name = place == Place.REQUEST ? marked.substring(1) : marked;
        List<String> within = new ArrayList<>(List.of(name));
        FieldSchema fields = FieldSchema.NONE;
        for (String part : parts.split(" ", -1)) {
            Named included = types.get(part);
            if (included != null) {
                fields = fields.and(included.fields());
                within.add(part);
            } else if (part.startsWith("@")) {
                var command = CommandCatalogue.get(part.substring(1));
                fields = fields.and(place == Place.REQUEST ? command.takes() : command.answers());
                within.add(command.name());
            } else {
                fields = fields.and(FieldSchema.of(part + ":" + ANY));
            }
        }
        within.addAll(scopes);
        within.add(EVERYWHERE);
        types.put(name, new Named(fields, place, within));
    }

    /** The schemas to which the others refer. */
    ObjectNode named() {
        ObjectNode all = JsonNodeFactory.instance.objectNode();
        types.forEach((name, type) -> all.set(name, object(type.fields(), type.place(), type.scopes())));
        ArrayNode codes = all.putObject("ErrorCode").put("type", "string").putArray("enum");
        Stream.of(ErrorCode.values()).forEach(code -> codes.add(code.name()));
        return all;
    }

    /** The body of a request or response of this command; a reference if a named type has the same fields. */
    ObjectNode body(FieldSchema fields, Place place, String command) {
        if (fields.isEmpty()) {
            return find(new Field("", JsonType.ANY, "", true), place, scopes(command))
                    .map(entry -> described(entry, place))
                    .orElseGet(() -> object(fields, place, List.of()));
        }
        return types.entrySet().stream()
                .filter(type -> place == Place.RESPONSE
                        && type.getValue().fields().fields().equals(fields.fields()))
                .findFirst()
                .map(type -> reference(type.getKey()))
                .orElseGet(() -> object(fields, place, scopes(command)));
    }

    /** A field of this command. */
    ObjectNode field(Field field, Place place, String command) {
        return field(field, place, scopes(command));
    }

    static ObjectNode reference(String type) {
        return JsonNodeFactory.instance.objectNode().put("$ref", "#/components/schemas/" + type);
    }

    private static List<String> scopes(String command) {
        return List.of(command, command.split("\\.", 2)[0], EVERYWHERE);
    }

    private ObjectNode object(FieldSchema fields, Place place, List<String> scopes) {
        ObjectNode schema = JsonNodeFactory.instance.objectNode().put("type", "object");
        ObjectNode properties = schema.putObject("properties");
        for (Field field : fields.fields()) {
            properties.set(field.name(), field(field, place, scopes));
            if (field.required()) {
                schema.withArrayProperty("required").add(field.name());
            }
        }
        return schema;
    }

    private ObjectNode field(Field field, Place place, List<String> scopes) {
        return find(field, place, scopes)
                .map(entry -> described(entry, place))
                .orElseGet(() -> schema(field.type().kind(), false));
    }

    /** The entry of the narrowest scope whose type agrees with the declared one. */
    private Optional<Entry> find(Field field, Place place, List<String> scopes) {
        return scopes.stream()
                .flatMap(scope -> Stream.of(scope + " " + place.mark + field.name(), scope + " " + field.name()))
                .flatMap(key -> entries.getOrDefault(key, List.of()).stream())
                .filter(entry ->
                        field.type().kind().equals(ANY) || field.type().kind().equals(kind(entry.type())))
                .findFirst();
    }

    private static String kind(String type) {
        if (type.startsWith("[")) {
            return "array";
        }
        return Character.isLowerCase(type.charAt(0)) ? type.split("[(|]", 2)[0] : "object";
    }

    private static ObjectNode described(Entry entry, Place place) {
        return schema(entry.type(), place != Place.RESPONSE).put("description", entry.description());
    }

    /** @param bounded false for a response, which can also show values that no request may have */
    private static ObjectNode schema(String type, boolean bounded) {
        ObjectNode schema = JsonNodeFactory.instance.objectNode();
        if (type.matches("[a-z]+\\|null")) {
            schema = schema(kind(type), bounded);
            schema.putArray("type").add(kind(type)).add("null");
        } else if (type.contains("|")) {
            ArrayNode alternatives = schema.putArray("anyOf");
            Stream.of(type.split("\\|", -1)).forEach(each -> alternatives.add(schema(each, bounded)));
        } else if (type.startsWith("[")) {
            schema.put("type", "array").set("items", inner(type, bounded));
        } else if (type.startsWith("{")) {
            schema.put("type", "object").set("additionalProperties", inner(type, bounded));
        } else if (Character.isUpperCase(type.charAt(0))) {
            schema = reference(type);
        } else if (!type.equals(ANY)) {
            simple(schema, type.split("[()]", -1), bounded);
        }
        return schema;
    }

    private static JsonNode inner(String type, boolean bounded) {
        return schema(type.substring(1, type.length() - 1), bounded);
    }

    private static void simple(ObjectNode schema, String[] parts, boolean bounded) {
        schema.put("type", parts[0]);
        boolean isInteger = parts[0].equals("integer");
        if (isInteger || parts[0].equals("number")) {
            // Without a format, generated clients take 32 bits, which hold no time in milliseconds.
            schema.put("format", isInteger ? "int64" : "double");
        }
        if (parts.length == 1) {
            return;
        }
        String[] range = parts[1].split("\\.\\.", -1);
        if (range.length == 1) {
            Stream.of(parts[1].split(",", -1)).forEach(schema.putArray("enum")::add);
        } else if (bounded) {
            schema.put(isInteger ? "minimum" : "minLength", Long.parseLong(range[0]));
            if (!range[1].isEmpty()) {
                schema.put(isInteger ? "maximum" : "maxLength", Long.parseLong(range[1]));
            }
        }
    }
}
