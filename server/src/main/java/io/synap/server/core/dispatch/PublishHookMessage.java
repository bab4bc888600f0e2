package io.synap.server.core.dispatch;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.value.JsonObjectReader;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A room event or channel message, normalized for the publish hook. Commands accept aliases for some fields; only the
 * effective one is kept, so the backend sees exactly what is published. Confined to one event loop.
 */
final class PublishHookMessage {
    private static final List<String> DESTINATION_FIELDS = List.of("room", "topic", "channel");

    private final ObjectNode fields = JsonNodeFactory.instance.objectNode();
    private final PermissionDomain domain;

    private PublishHookMessage(JsonObjectReader payload, PermissionDomain domain) {
        this.domain = domain;
        payload.names().forEach(name -> fields.set(name, payload.requireNode(name)));
        fields.remove(DESTINATION_FIELDS);
        if (domain == PermissionDomain.PUBSUB) {
            fields.remove("data_base64");
            rename("payload", "data");
            rename("payload_base64", "data_base64");
        } else if (payload.has("fields")) {
            throw JsonObjectReader.invalid("an event has no 'fields' in a namespace with a publish hook; use 'data'");
        } else if (payload.has("event")) {
            fields.remove("event_type");
        } else {
            rename("event_type", "event");
        }
        if (fields.has("data") && fields.hasNonNull("data_base64")) {
            throw JsonObjectReader.invalid("data and data in base64 exclude each other");
        }
    }

    static List<PublishHookMessage> of(
            JsonObjectReader payload, boolean isBatch, PermissionDomain domain, int countMax) {
        if (!isBatch) {
            return List.of(new PublishHookMessage(payload, domain));
        }
        List<PublishHookMessage> messages = new ArrayList<>();
        payload.array("events", countMax)
                .forEach(event -> messages.add(new PublishHookMessage(JsonObjectReader.of(event), domain)));
        if (messages.isEmpty()) {
            throw JsonObjectReader.invalid("field 'events' is empty");
        }
        return messages;
    }

    private void rename(String from, String to) {
        JsonNode value = fields.remove(from);
        if (value != null) {
            fields.set(to, value);
        }
    }

    /** Adds the message to a hook request, and returns that request. */
    ObjectNode addTo(ObjectNode hookRequest) {
        ObjectNode message = hookRequest.putObject("message").setAll(fields);
        if (message.path("data").isBinary()) {
            message.set("data_base64", message.remove("data"));
        }
        return hookRequest;
    }

    /**
     * Returns the payload for the handler.
     *
     * @param data replacement data from the backend; null keeps the client's data
     */
    ObjectNode toPayload(@Nullable JsonNode data) {
        if (data != null) {
            fields.remove("data_base64");
            fields.set("data", data);
        }
        if (domain == PermissionDomain.PUBSUB) {
            rename("data_base64", "payload_base64");
        }
        return fields;
    }
}
