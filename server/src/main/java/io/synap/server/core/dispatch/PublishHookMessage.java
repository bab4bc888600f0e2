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
 * An event or a message of a channel for the publish hook. Commands accept several names for a field. Only the one that counts
 * is kept, so the backend sees what is published. Confined to one event loop.
 */
final class PublishHookMessage {
    private static final List<String> NAMES = List.of("room", "name", "topic", "channel");

    private final ObjectNode fields = JsonNodeFactory.instance.objectNode();
    private final PermissionDomain domain;

    private PublishHookMessage(JsonObjectReader given, PermissionDomain domain) {
        this.domain = domain;
        given.names().forEach(name -> fields.set(name, given.any(name)));
        fields.remove(NAMES);
        if (domain == PermissionDomain.PUBSUB) {
            fields.remove("data_base64");
            rename("payload", "data");
            rename("payload_base64", "data_base64");
        } else if (given.has("fields")) {
            throw JsonObjectReader.invalid("an event has no 'fields' in a namespace with a publish hook; use 'data'");
        } else if (given.has("event")) {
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
        List<PublishHookMessage> all = new ArrayList<>();
        payload.array("events", countMax)
                .forEach(each -> all.add(new PublishHookMessage(JsonObjectReader.of(each), domain)));
        if (all.isEmpty()) {
            throw JsonObjectReader.invalid("field 'events' is empty");
        }
        return all;
    }

    private void rename(String from, String to) {
        JsonNode value = fields.remove(from);
        if (value != null) {
            fields.set(to, value);
        }
    }

    /** Adds the message to a call. */
    ObjectNode describe(ObjectNode hookRequest) {
        ObjectNode message = hookRequest.putObject("message").setAll(fields);
        if (message.path("data").isBinary()) {
            message.set("data_base64", message.remove("data"));
        }
        return hookRequest;
    }

    /**
     * The fields for the handler.
     *
     * @param data from the backend; null keeps that of the client
     */
    ObjectNode with(@Nullable JsonNode data) {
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
