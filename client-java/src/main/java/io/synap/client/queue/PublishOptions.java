package io.synap.client.queue;

import io.synap.client.wire.Arguments;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Options for publishing a message. Immutable: each method returns a changed copy. The queue's settings apply to
 * options that are not set.
 */
public final class PublishOptions {
    private static final int PRIORITY_MAX = 9;
    private static final int DELIVERIES_MAX = 0xffff;
    private static final int PRIORITY_UNSET = -1;
    private static final PublishOptions NONE = new PublishOptions(
            PRIORITY_UNSET, /* delayMillis= */ 0, /* ttlMillis= */ 0, /* maxDeliveries= */ 0, "", "", Map.of());

    private final int priority;
    private final long delayMillis;
    private final long ttlMillis;
    private final int maxDeliveries;
    private final String dedupId;
    private final String orderingKey;
    private final Map<String, String> headers;

    private PublishOptions(
            int priority,
            long delayMillis,
            long ttlMillis,
            int maxDeliveries,
            String dedupId,
            String orderingKey,
            Map<String, String> headers) {
        this.priority = priority;
        this.delayMillis = delayMillis;
        this.ttlMillis = ttlMillis;
        this.maxDeliveries = maxDeliveries;
        this.dedupId = dedupId;
        this.orderingKey = orderingKey;
        this.headers = headers;
    }

    /** No options: the queue's settings apply. */
    public static PublishOptions none() {
        return NONE;
    }

    /** The priority, from 0 to 9; 9 is delivered first. */
    public PublishOptions priority(int value) {
        ClientQueueArgumentChecks.requireInRange("priority", value, 0, PRIORITY_MAX);
        return new PublishOptions(value, delayMillis, ttlMillis, maxDeliveries, dedupId, orderingKey, headers);
    }

    /** The message is delivered after this delay at the earliest. */
    public PublishOptions delay(Duration value) {
        long millis = ClientQueueArgumentChecks.notNegative("delay", value);
        return new PublishOptions(priority, millis, ttlMillis, maxDeliveries, dedupId, orderingKey, headers);
    }

    /** The message becomes a dead letter if it is not received within this time. */
    public PublishOptions ttl(Duration value) {
        long millis = ClientQueueArgumentChecks.positiveMillis("ttl", value);
        return new PublishOptions(priority, delayMillis, millis, maxDeliveries, dedupId, orderingKey, headers);
    }

    /** The message becomes a dead letter after this many failed deliveries. */
    public PublishOptions maxDeliveries(int value) {
        ClientQueueArgumentChecks.requireInRange("maxDeliveries", value, 1, DELIVERIES_MAX);
        return new PublishOptions(priority, delayMillis, ttlMillis, value, dedupId, orderingKey, headers);
    }

    /** A second message with the same id is ignored within the queue's deduplication window. */
    public PublishOptions dedupId(String value) {
        ClientQueueArgumentChecks.requireNonEmpty("dedupId", value);
        return new PublishOptions(priority, delayMillis, ttlMillis, maxDeliveries, value, orderingKey, headers);
    }

    /** Messages with the same key are delivered in order, one at a time. */
    public PublishOptions orderingKey(String value) {
        ClientQueueArgumentChecks.requireNonEmpty("orderingKey", value);
        return new PublishOptions(priority, delayMillis, ttlMillis, maxDeliveries, dedupId, value, headers);
    }

    /** Adds a header. */
    public PublishOptions header(String name, String value) {
        Map<String, String> updatedHeaders = new LinkedHashMap<>(headers);
        updatedHeaders.put(
                ClientQueueArgumentChecks.requireNonEmpty("name", name), Objects.requireNonNull(value, "value"));
        return new PublishOptions(
                priority, delayMillis, ttlMillis, maxDeliveries, dedupId, orderingKey, updatedHeaders);
    }

    Arguments writeTo(Arguments arguments) {
        if (priority != PRIORITY_UNSET) {
            arguments.integer("priority", priority);
        }
        if (delayMillis > 0) {
            arguments.integer("delay_ms", delayMillis);
        }
        if (ttlMillis > 0) {
            arguments.integer("ttl_ms", ttlMillis);
        }
        if (maxDeliveries > 0) {
            arguments.integer("max_deliveries", maxDeliveries);
        }
        if (!dedupId.isEmpty()) {
            arguments.text("dedup_id", dedupId);
        }
        if (!orderingKey.isEmpty()) {
            arguments.text("ordering_key", orderingKey);
        }
        return headers.isEmpty() ? arguments : arguments.textMap("headers", headers);
    }
}
