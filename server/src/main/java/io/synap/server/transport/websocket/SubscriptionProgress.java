package io.synap.server.transport.websocket;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.server.core.dispatch.ConnectionSubscriptionSink;
import io.synap.server.core.value.JsonObjectReader;
import java.util.Objects;

/**
 * Where a subscription continues on another leader. Immutable.
 *
 * @param credit negative for no limit
 * @param cursor that of the last event; empty for a queue consumer
 */
record SubscriptionProgress(long credit, String cursor) {
    static SubscriptionProgress of(ConnectionSubscriptionSink sink) {
        return new SubscriptionProgress(sink.remainingCredit(), Objects.requireNonNullElse(sink.cursor(), ""));
    }

    static SubscriptionProgress parse(String text) {
        int space = text.indexOf(' ');
        return new SubscriptionProgress(Long.parseLong(text, 0, space, 10), text.substring(space + 1));
    }

    String text() {
        return credit + " " + cursor;
    }

    /** The arguments with which the subscription continues here. */
    JsonObjectReader applyTo(JsonObjectReader arguments) {
        ObjectNode all = JsonNodeFactory.instance.objectNode();
        arguments.names().forEach(name -> all.set(name, arguments.find(name)));
        if (!cursor.isEmpty()) {
            all.put("cursor", cursor);
        }
        return JsonObjectReader.of(all);
    }
}
