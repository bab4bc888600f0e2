package io.synap.client.room;

import io.synap.client.codec.Codec;
import io.synap.client.wire.Arguments;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * An event to publish. Immutable.
 *
 * {@snippet :
 * NewEvent<String> placed = NewEvent.of("{\"total\":12}")
 *         .type("placed")
 *         .key("order-7")
 *         .header("tenant", "eu")
 *         .correlationId("tx-1");
 * client.rooms().publish("orders", placed);
 * }
 */
public final class NewEvent<T> {
    private final T data;
    private final Map<String, String> members;
    private final Map<String, String> headers;
    private final Map<String, String> fields;

    private NewEvent(T data, Map<String, String> members, Map<String, String> headers, Map<String, String> fields) {
        this.data = data;
        this.members = members;
        this.headers = headers;
        this.fields = fields;
    }

    public static <T> NewEvent<T> of(T data) {
        return new NewEvent<>(Objects.requireNonNull(data, "data"), Map.of(), Map.of(), Map.of());
    }

    /** Returns the event's payload. */
    public T data() {
        return data;
    }

    /** The type of the event. */
    public NewEvent<T> type(String type) {
        return withMember("event", "type", type);
    }

    /**
     * The key of the event. In a topic, events with the same key stay in order; in a compacted room, an event replaces
     * earlier ones with the same key.
     */
    public NewEvent<T> key(String key) {
        return withMember("key", "key", key);
    }

    /**
     * The stream id that the event gets, such as {@code 17-0}. Publishing fails with EVENT_ID_TOO_SMALL unless it is greater than
     * all earlier ones of the room, so an event with a fixed id is appended at most once.
     */
    public NewEvent<T> streamId(String id) {
        return withMember("stream_id", "id", id);
    }

    public NewEvent<T> header(String name, String value) {
        return new NewEvent<>(
                data,
                members,
                with(headers, RoomArgumentChecks.requireNonEmpty("name", name), Objects.requireNonNull(value, "value")),
                fields);
    }

    /** Adds a custom field. */
    public NewEvent<T> field(String name, String value) {
        return new NewEvent<>(
                data,
                members,
                headers,
                with(fields, RoomArgumentChecks.requireNonEmpty("name", name), Objects.requireNonNull(value, "value")));
    }

    /** Identifies the chain of events that this event belongs to. */
    public NewEvent<T> correlationId(String id) {
        return withMember("correlation_id", "correlationId", id);
    }

    /** The id of the event that caused it. */
    public NewEvent<T> causationId(String id) {
        return withMember("causation_id", "causationId", id);
    }

    /** Sets the given event as the cause, and copies its correlation id. */
    public NewEvent<T> causedBy(RoomEvent<?> cause) {
        NewEvent<T> caused = causationId(cause.id());
        return cause.correlationId().map(caused::correlationId).orElse(caused);
    }

    public NewEvent<T> requestId(String id) {
        return withMember("request_id", "requestId", id);
    }

    public NewEvent<T> userId(String id) {
        return withMember("user_id", "userId", id);
    }

    public NewEvent<T> source(String source) {
        return withMember("source", "source", source);
    }

    public NewEvent<T> version(String version) {
        return withMember("version", "version", version);
    }

    /** The entity that the event belongs to. */
    public NewEvent<T> aggregate(String type, String id) {
        return withMember("aggregate_type", "type", type).withMember("aggregate_id", "id", id);
    }

    private NewEvent<T> withMember(String name, String argument, String value) {
        return new NewEvent<>(data, with(members, name, Objects.requireNonNull(value, argument)), headers, fields);
    }

    private static Map<String, String> with(Map<String, String> before, String name, String value) {
        Map<String, String> all = new LinkedHashMap<>(before);
        all.put(name, value);
        return all;
    }

    Arguments addTo(Arguments arguments, Codec<T> codec) {
        arguments.bytes("data", codec.encode(data));
        members.forEach(arguments::text);
        if (!headers.isEmpty()) {
            arguments.textMap("headers", headers);
        }
        if (!fields.isEmpty()) {
            arguments.textMap("fields", fields);
        }
        return arguments;
    }
}
