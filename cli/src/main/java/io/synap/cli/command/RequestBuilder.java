package io.synap.cli.command;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Builds the fields of a request. If a field is set twice, the first value is kept. Confined to its owner. */
public final class RequestBuilder {
    private final Map<String, Consumer<Arguments>> fields = new LinkedHashMap<>();
    private final Map<String, RequestBuilder> objects = new LinkedHashMap<>();
    private final Map<String, Value> scalars = new LinkedHashMap<>();

    public RequestBuilder text(String name, String value) {
        scalars.putIfAbsent(name, new Value.Text(value));
        return add(name, request -> request.text(name, value));
    }

    public RequestBuilder bytes(String name, byte[] value) {
        return add(name, request -> request.bytes(name, value));
    }

    public RequestBuilder number(String name, long value) {
        scalars.putIfAbsent(name, new Value.Whole(value));
        return add(name, request -> request.integer(name, value));
    }

    public RequestBuilder flag(String name, boolean value) {
        scalars.putIfAbsent(name, new Value.Flag(value));
        return add(name, request -> request.flag(name, value));
    }

    public RequestBuilder json(String name, String document) {
        scalars.putIfAbsent(name, new Value.Json(document));
        return add(name, request -> request.json(name, document));
    }

    public RequestBuilder texts(String name, List<String> values) {
        return add(name, request -> request.texts(name, values));
    }

    public RequestBuilder numbers(String name, List<Long> values) {
        return add(name, request -> request.integers(name, values));
    }

    /** An object of texts. */
    public RequestBuilder texts(String name, Map<String, String> values) {
        return add(name, request -> request.textMap(name, values));
    }

    public RequestBuilder objects(String name, List<RequestBuilder> values) {
        return add(
                name,
                request -> request.objects(
                        name, values.stream().map(RequestBuilder::make).toList()));
    }

    /** The fields that are no bytes, lists or objects. */
    Value scalars() {
        return new Value.Structure(scalars);
    }

    /** An object within the request, created at the first use. */
    public RequestBuilder object(String name) {
        return objects.computeIfAbsent(name, _ -> {
            RequestBuilder object = new RequestBuilder();
            add(name, request -> request.object(name, object.make()));
            return object;
        });
    }

    /**
     * Adds the fields of another request.
     *
     * @throws IllegalArgumentException if both have the same field
     */
    public RequestBuilder and(RequestBuilder other) {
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

    public Arguments make() {
        Arguments request = Arguments.none();
        fields.values().forEach(field -> field.accept(request));
        return request;
    }

    private RequestBuilder add(String name, Consumer<Arguments> field) {
        fields.putIfAbsent(name, field);
        return this;
    }
}
