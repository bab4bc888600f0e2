package io.synap.client.queue;

import io.synap.client.wire.Value;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The server's description of a delivered message. Immutable; the payload's array must not be modified. */
final class ReceivedMessage {
    /** Requests payloads as bytes; the protobuf format sends them without base64. */
    static final String PAYLOAD_ENCODING = "base64";

    final long messageId;
    final String receipt;
    final byte[] payload;
    final int priority;
    final int deliveryCount;
    final boolean redelivered;
    final int maxDeliveries;
    final long publishedMillis;
    final long leaseDeadlineMillis;
    /** The expiry time in epoch milliseconds; 0 if the message does not expire. */
    final long expiresMillis;

    final @Nullable String orderingKey;
    final @Nullable String messageKey;
    final @Nullable String fairnessKey;
    final boolean trusted;
    final Map<String, String> headers;

    private ReceivedMessage(Map<String, Value> members) {
        messageId = Long.parseLong(member(members, "message_id").text());
        receipt = member(members, "receipt").text();
        payload = member(members, "payload").bytes();
        priority = (int) member(members, "priority").integer();
        deliveryCount = (int) member(members, "delivery_count").integer();
        Value flag = member(members, "redelivered");
        redelivered = flag.isNull() ? deliveryCount > 1 : flag.flag();
        maxDeliveries = (int) member(members, "max_deliveries").integer();
        publishedMillis = member(members, "published_ms").integer();
        leaseDeadlineMillis = member(members, "lease_deadline_ms").integer();
        expiresMillis = member(members, "expires_at_ms").integerIfAny().orElse(0);
        orderingKey = member(members, "ordering_key").textIfAny().orElse(null);
        messageKey = member(members, "message_key").textIfAny().orElse(null);
        fairnessKey = member(members, "fairness_key").textIfAny().orElse(null);
        trusted = member(members, "trusted").isTrue();
        headers = texts(member(members, "headers"));
    }

    static ReceivedMessage of(Map<String, Value> members) {
        return new ReceivedMessage(members);
    }

    static List<ReceivedMessage> decodeAll(Value list) {
        List<Value> elements = list.elements();
        List<ReceivedMessage> all = new ArrayList<>(elements.size());
        for (Value each : elements) {
            all.add(of(each.members()));
        }
        return all;
    }

    private static Value member(Map<String, Value> members, String name) {
        return members.getOrDefault(name, Value.nothing());
    }

    /** Reads an object whose members are texts; an empty map if it is missing. */
    static Map<String, String> texts(Value object) {
        if (object.isNull() || object.members().isEmpty()) {
            return Map.of();
        }
        Map<String, String> all = new LinkedHashMap<>();
        object.members().forEach((name, value) -> all.put(name, value.text()));
        return Collections.unmodifiableMap(all);
    }
}
