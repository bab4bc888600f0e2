package io.synap.server.transport.websocket;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.server.core.dispatch.ConnectionSubscriptionSink;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.transport.http.header.QueryString;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The state that another leader needs to resume a subscription. Immutable.
 *
 * @param credit the remaining flow control credit; negative for no limit
 * @param cursor the cursor of the last event; empty for a queue consumer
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

    /** Returns the URI that resumes a path subscription from this progress. */
    String applyTo(String uri) {
        String credited = credit < 0 ? uri : withParameter(uri, "credit", Long.toString(credit));
        return cursor.isEmpty() ? credited : withParameter(credited, "cursor", cursor);
    }

    private static String withParameter(String uri, String name, String value) {
        String[] parts = uri.split("\\?", 2);
        String otherParameters = Stream.of(parts)
                .skip(1)
                .flatMap(query -> Stream.of(query.split("&", -1)))
                .filter(parameter -> !QueryString.parse(parameter).has(name))
                .map(parameter -> parameter + "&")
                .collect(Collectors.joining());
        return parts[0] + "?" + otherParameters + name + "=" + URLEncoder.encode(value, StandardCharsets.UTF_8);
    }

    /** Returns the subscribe arguments that resume from this progress. */
    JsonObjectReader applyTo(JsonObjectReader arguments) {
        ObjectNode resumed = JsonNodeFactory.instance.objectNode();
        arguments.names().forEach(name -> resumed.set(name, arguments.find(name)));
        if (!cursor.isEmpty()) {
            resumed.put("cursor", cursor);
        }
        return JsonObjectReader.of(resumed);
    }
}
