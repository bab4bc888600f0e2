package io.synap.server.core.command;

import io.synap.extension.command.ListQuerySchema;
import io.synap.server.core.value.JsonObjectReader;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** The schema of a JSON object or a query string, for validation and documentation. Thread-safe, immutable. */
public final class FieldSchema {
    public static final FieldSchema NONE = new FieldSchema(List.of());

    /** Stands for every name of the form {@code field__operator}. */
    public static final String FILTERS = " *__*";

    private static final Set<String> TYPES = Set.of("string", "integer", "number", "boolean", "array", "object", "any");

    /** @param type that of JSON Schema, or "any" */
    public record Field(String name, String type, boolean required) {}

    private final List<Field> fields;
    private final Set<String> names;

    /** Which further names are allowed. */
    private final Predicate<String> others;

    private FieldSchema(List<Field> fields) {
        this(fields, _ -> false);
    }

    private FieldSchema(List<Field> fields, Predicate<String> others) {
        this.others = others;
        this.fields = fields;
        this.names = new LinkedHashSet<>(fields.stream().map(Field::name).toList());
    }

    /** Fields as "name:type", or "name?:type" when it may be absent, separated by spaces; perhaps with {@link #FILTERS}. */
    public static FieldSchema of(String text) {
        if (text.contains(FILTERS)) {
            return of(text.replace(FILTERS, "")).withFilters();
        }
        List<Field> fields = new ArrayList<>();
        for (String each : text.split(" ", -1)) {
            int colon = each.indexOf(':');
            boolean required = each.charAt(colon - 1) != '?';
            String type = each.substring(colon + 1);
            if (!TYPES.contains(type)) {
                throw new IllegalArgumentException("no such type: " + each);
            }
            fields.add(new Field(each.substring(0, required ? colon : colon - 1), type, required));
        }
        return new FieldSchema(List.copyOf(fields));
    }

    /** Required fields that hold strings. */
    static FieldSchema ofStrings(List<String> names) {
        return new FieldSchema(
                names.stream().map(name -> new Field(name, "string", true)).toList());
    }

    /** The other fields. */
    public FieldSchema without(Predicate<Field> left) {
        return new FieldSchema(
                fields.stream().filter(field -> !left.test(field)).toList(), others);
    }

    /** It also knows every name of the form {@code field__operator} or {@code attributes.NAME}. */
    FieldSchema withFilters() {
        return new FieldSchema(fields, name -> name.contains("__") || name.startsWith(ListQuerySchema.ATTRIBUTES));
    }

    /** It also knows every other name. */
    public FieldSchema withOthers() {
        return new FieldSchema(fields, _ -> true);
    }

    /** The fields of both; those that both have are as they are here. */
    public FieldSchema and(FieldSchema other) {
        List<Field> all = new ArrayList<>(fields);
        other.fields.stream().filter(field -> !names.contains(field.name())).forEach(all::add);
        return new FieldSchema(List.copyOf(all), others.or(other.others));
    }

    public boolean isEmpty() {
        return fields.isEmpty();
    }

    public boolean knows(String name) {
        return names.contains(name) || others.test(name);
    }

    public List<Field> fields() {
        return fields;
    }

    public Set<String> names() {
        return names;
    }

    /** Refuses fields that do not belong to the shape. */
    public JsonObjectReader check(JsonObjectReader given) {
        return given.only(names, others);
    }
}
