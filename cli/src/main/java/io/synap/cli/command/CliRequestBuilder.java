package io.synap.cli.command;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Builds the fields of a request. If a field is set twice, the first value is kept. Confined to its owner. */
public final class CliRequestBuilder {
    private final Map<String, Consumer<Arguments>> fields = new LinkedHashMap<>();
    private final Map<String, CliRequestBuilder> objects = new LinkedHashMap<>();
    private final Map<String, Value> scalars = new LinkedHashMap<>();

    public CliRequestBuilder text(String name, String value) {
        scalars.putIfAbsent(name, new Value.Text(value));
        return add(name, request -> request.text(name, value));
    }

    public CliRequestBuilder bytes(String name, byte[] value) {
        return add(name, request -> request.bytes(name, value));
    }

    public CliRequestBuilder number(String name, long value) {
        scalars.putIfAbsent(name, new Value.Whole(value));
        return add(name, request -> request.integer(name, value));
    }

    public CliRequestBuilder flag(String name, boolean value) {
        scalars.putIfAbsent(name, new Value.Flag(value));
        return add(name, request -> request.flag(name, value));
    }

    public CliRequestBuilder json(String name, String document) {
        scalars.putIfAbsent(name, new Value.Json(document));
        return add(name, request -> request.json(name, document));
    }

    public CliRequestBuilder texts(String name, List<String> values) {
        return add(name, request -> request.texts(name, values));
    }

    public CliRequestBuilder numbers(String name, List<Long> values) {
        return add(name, request -> request.integers(name, values));
    }

    /** Adds an object with string values. */
    public CliRequestBuilder texts(String name, Map<String, String> values) {
        return add(name, request -> request.textMap(name, values));
    }

    public CliRequestBuilder objects(String name, List<CliRequestBuilder> values) {
        return add(
                name,
                request -> request.objects(
                        name, values.stream().map(CliRequestBuilder::build).toList()));
    }

    /** Returns the text, number, flag and raw JSON fields; omits bytes, lists and nested objects. */
    Value scalars() {
        return new Value.Structure(scalars);
    }

    /** An object within the request, created at the first use. */
    public CliRequestBuilder object(String name) {
        return objects.computeIfAbsent(name, _ -> {
            CliRequestBuilder object = new CliRequestBuilder();
            add(name, request -> request.object(name, object.build()));
            return object;
        });
    }

    /**
     * Adds the fields of another request.
     *
     * @throws IllegalArgumentException if both have the same field
     */
    public CliRequestBuilder merge(CliRequestBuilder other) {
        other.fields.forEach((name, field) -> {
            if (fields.putIfAbsent(name, field) != null) {
                throw new IllegalArgumentException("'" + name + "' is specified twice");
            }
        });
        return this;
    }

    public boolean has(String name) {
        return fields.containsKey(name);
    }

    public Arguments build() {
        Arguments request = Arguments.none();
        fields.values().forEach(field -> field.accept(request));
        return request;
    }

    private CliRequestBuilder add(String name, Consumer<Arguments> field) {
        fields.putIfAbsent(name, field);
        return this;
    }
}
