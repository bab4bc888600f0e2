package io.synap.client.queue;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.OptionalArguments;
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
    private static final PublishOptions NONE = new PublishOptions(OptionalArguments.NONE, Map.of());

    private final OptionalArguments fields;
    private final Map<String, String> headers;

    private PublishOptions(OptionalArguments fields, Map<String, String> headers) {
        this.fields = fields;
        this.headers = headers;
    }

    /** No options: the queue's settings apply. */
    public static PublishOptions none() {
        return NONE;
    }

    /** The priority, from 0 to 9; 9 is delivered first. */
    public PublishOptions priority(int value) {
        ClientQueueArgumentChecks.requireInRange("priority", value, 0, PRIORITY_MAX);
        return with(fields.count("priority", value));
    }

    /** The message is delivered after this delay at the earliest. */
    public PublishOptions delay(Duration value) {
        long millis = ClientQueueArgumentChecks.notNegative("delay", value);
        return with(millis == 0 ? fields.without("delay_ms") : fields.count("delay_ms", millis));
    }

    /** The message becomes a dead letter if it is not received within this time. */
    public PublishOptions ttl(Duration value) {
        return with(fields.count("ttl_ms", ClientQueueArgumentChecks.positiveMillis("ttl", value)));
    }

    /** The message becomes a dead letter after this many failed deliveries. */
    public PublishOptions maxDeliveries(int value) {
        ClientQueueArgumentChecks.requireInRange("maxDeliveries", value, 1, DELIVERIES_MAX);
        return with(fields.count("max_deliveries", value));
    }

    /** A second message with the same id is ignored within the queue's deduplication window. */
    public PublishOptions dedupId(String value) {
        return with(fields.text("dedup_id", ClientQueueArgumentChecks.requireNonEmpty("dedupId", value)));
    }

    /** Messages with the same key are delivered in order, one at a time. */
    public PublishOptions orderingKey(String value) {
        return with(fields.text("ordering_key", ClientQueueArgumentChecks.requireNonEmpty("orderingKey", value)));
    }

    /**
     * The group of the message, such as its tenant; at most 256 bytes. Within a priority, the groups take turns. See
     * also {@link QueueSettings#fairnessInFlightMax(int)}.
     */
    public PublishOptions fairnessKey(String value) {
        return with(fields.text("fairness_key", ClientQueueArgumentChecks.requireNonEmpty("fairnessKey", value)));
    }

    /**
     * A name for the message, of at most 256 bytes. While the queue has a message or a dead letter with this key,
     * another publish is a duplicate and stores nothing, unless it {@linkplain #replace() replaces}.
     */
    public PublishOptions messageKey(String value) {
        return with(fields.text("message_key", ClientQueueArgumentChecks.requireNonEmpty("messageKey", value)));
    }

    /**
     * Replaces the waiting message with the same {@linkplain #messageKey message key}, and restarts the delay
     * (debouncing). If that message is leased, the new one waits until it has ended.
     */
    public PublishOptions replace() {
        return with(fields.flag("replace", true));
    }

    /** With {@link #replace()}: the longest total delay, counted from the first of the replaced messages. */
    public PublishOptions delayMax(Duration value) {
        return with(fields.count("delay_ms_max", ClientQueueArgumentChecks.positiveMillis("delayMax", value)));
    }

    /** Adds a header. */
    public PublishOptions header(String name, String value) {
        Map<String, String> updatedHeaders = new LinkedHashMap<>(headers);
        updatedHeaders.put(
                ClientQueueArgumentChecks.requireNonEmpty("name", name), Objects.requireNonNull(value, "value"));
        return new PublishOptions(fields, updatedHeaders);
    }

    private PublishOptions with(OptionalArguments updatedFields) {
        return new PublishOptions(updatedFields, headers);
    }

    Arguments writeTo(Arguments arguments) {
        fields.writeTo(arguments);
        return headers.isEmpty() ? arguments : arguments.textMap("headers", headers);
    }
}
