package io.synap.protocol.command;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The fields of a JSON object or a query string, for validation and documentation. Immutable. */
public final class FieldSchema implements FieldSchemaPart, JsonType {
    public static final FieldSchema NONE = of();

    /** The undeclared names that a schema accepts. Each constant includes those before it. */
    private enum Undeclared {
        NONE,
        FILTERS,
        ALL
    }

    private final List<Field> fields;
    private final Undeclared undeclared;
    private final String typeName;
    private final @Nullable Field singleValue;

    /** The fields by name. Computed lazily, because most of the thousands of schemas never need them. */
    private volatile @Nullable Map<String, Field> fieldsByName;

    private FieldSchema(List<Field> declared, Undeclared undeclared, String typeName, @Nullable Field singleValue) {
        Map<String, Field> byName = new LinkedHashMap<>();
        for (Field field : declared) {
            byName.putIfAbsent(field.name(), field);
        }
        this.fields = List.copyOf(byName.values());
        this.undeclared = undeclared;
        this.typeName = typeName;
        this.singleValue = singleValue;
    }

    /** Combines the fields of all parts. If a name occurs twice, the first field wins. */
    public static FieldSchema of(FieldSchemaPart... parts) {
        return parts.length == 1 && parts[0] instanceof FieldSchema only ? only : type("", parts);
    }

    /** An object type with a name in the OpenAPI document. */
    public static FieldSchema type(String typeName, FieldSchemaPart... parts) {
        List<Field> all = new ArrayList<>();
        Undeclared undeclared = Undeclared.NONE;
        for (FieldSchemaPart part : parts) {
            all.addAll(part.fields());
            if (part instanceof FieldSchema schema && schema.undeclared.compareTo(undeclared) > 0) {
                undeclared = schema.undeclared;
            }
        }
        return new FieldSchema(all, undeclared, typeName, null);
    }

    /** The fields of all parts, none of them required. */
    public static FieldSchema optional(FieldSchemaPart... parts) {
        return of(parts).map(Field::optional);
    }

    /** A body that is one value, without declared fields. */
    public static FieldSchema ofValue(JsonType type, String description) {
        return new FieldSchema(List.of(), Undeclared.NONE, "", Field.field("", type, description));
    }

    public FieldSchema and(FieldSchemaPart... more) {
        return of(this, of(more));
    }

    /** Returns a copy with each field transformed. */
    public FieldSchema map(UnaryOperator<Field> change) {
        List<Field> changed = new ArrayList<>(fields);
        changed.replaceAll(change);
        return new FieldSchema(changed, undeclared, "", null);
    }

    /** Returns a copy in which only these fields stay required. */
    public FieldSchema requiringOnly(Field... required) {
        return map(field -> List.of(required).contains(field) ? field : field.optional());
    }

    public FieldSchema except(Field... removed) {
        Set<String> removedNames = of(removed).names();
        return without(field -> removedNames.contains(field.name()));
    }

    public FieldSchema without(Predicate<Field> removed) {
        List<Field> remainingFields = new ArrayList<>(fields);
        remainingFields.removeIf(removed);
        return new FieldSchema(remainingFields, undeclared, "", singleValue);
    }

    /**
     * Returns a copy that also accepts {@code field__operator} and {@code attributes.NAME}. The fields of type
     * {@link JsonType#ANY} are the filters.
     */
    public FieldSchema withFilters() {
        return new FieldSchema(fields, Undeclared.FILTERS, typeName, singleValue);
    }

    /** Returns a copy that accepts any undeclared name. */
    public FieldSchema allowingUndeclared() {
        return new FieldSchema(fields, Undeclared.ALL, typeName, singleValue);
    }

    public boolean isEmpty() {
        return fields.isEmpty();
    }

    /** Whether the schema accepts filters, see {@link #withFilters}. */
    public boolean acceptsFilters() {
        return undeclared == Undeclared.FILTERS;
    }

    /** Whether it accepts a field of this name. */
    public boolean accepts(String name) {
        return names().contains(name)
                || switch (undeclared) {
                    case NONE -> false;
                    case FILTERS -> name.contains("__") || name.startsWith("attributes.");
                    case ALL -> true;
                };
    }

    @Override
    public List<Field> fields() {
        return fields;
    }

    public Set<String> names() {
        return fieldsByName().keySet();
    }

    /** The declared field of this name; null if there is none. */
    public @Nullable Field find(String name) {
        return fieldsByName().get(name);
    }

    private Map<String, Field> fieldsByName() {
        Map<String, Field> cached = fieldsByName;
        if (cached == null) {
            Map<String, Field> byName = new LinkedHashMap<>();
            fields.forEach(field -> byName.put(field.name(), field));
            cached = Collections.unmodifiableMap(byName);
            fieldsByName = cached;
        }
        return cached;
    }

    /** Returns the OpenAPI type name; empty unless the schema was created by {@link #type}. */
    public String typeName() {
        return typeName;
    }

    /** Returns the single value of a schema from {@link #ofValue}, otherwise null. */
    public @Nullable Field singleValue() {
        return singleValue;
    }

    @Override
    public String kind() {
        return "object";
    }
}
