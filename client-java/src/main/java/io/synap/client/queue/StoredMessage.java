package io.synap.client.queue;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.operation.DeathReason;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * A message of a queue without its payload. Immutable.
 *
 * @param deliveryCount the number of deliveries since the message was published, or last published again
 * @param deliveriesTotal the number of all deliveries
 * @param expiresAt when the message expires if it is not received before; empty if it does not expire
 * @param lastError the error of its last failed delivery
 * @param death only for dead letters
 * @param dueAt when its delay ends; empty if it has none
 * @param trusted whether the server itself published the message; no client can set this
 * @param waitingReason why it is not delivered now; empty if it is leased or dead
 */
public record StoredMessage(
        long messageId,
        State state,
        int priority,
        long payloadBytes,
        int deliveryCount,
        long deliveriesTotal,
        Instant publishedAt,
        Optional<Instant> expiresAt,
        Optional<String> orderingKey,
        Map<String, String> headers,
        Optional<String> lastError,
        Optional<Death> death,
        Optional<Instant> dueAt,
        Optional<String> messageKey,
        Optional<String> fairnessKey,
        boolean trusted,
        Optional<WaitingReason> waitingReason) {

    /** A message that is not trusted, and has no message key, fairness key or waiting reason. */
    public StoredMessage(
            long messageId,
            State state,
            int priority,
            long payloadBytes,
            int deliveryCount,
            long deliveriesTotal,
            Instant publishedAt,
            Optional<Instant> expiresAt,
            Optional<String> orderingKey,
            Map<String, String> headers,
            Optional<String> lastError,
            Optional<Death> death,
            Optional<Instant> dueAt) {
        this(
                messageId,
                state,
                priority,
                payloadBytes,
                deliveryCount,
                deliveriesTotal,
                publishedAt,
                expiresAt,
                orderingKey,
                headers,
                lastError,
                death,
                dueAt,
                Optional.empty(),
                Optional.empty(),
                /* trusted= */ false,
                Optional.empty());
    }

    /** The state of a message in its queue. */
    public enum State {
        READY,
        /** Its delay has not ended. */
        DELAYED,
        /** It waits for an earlier message with the same ordering key or message key. */
        WAITING,
        LEASED,
        DEAD
    }

    /**
     * Why and when a message became a dead letter.
     *
     * @param deaths how often it became a dead letter; more than once if it was published again
     */
    public record Death(DeathReason reason, long deaths, Instant first, Instant last) {}

    static StoredMessage of(Value fields) {
        return new StoredMessage(
                Long.parseLong(fields.get("message_id").text()),
                State.valueOf(fields.get("state").text().toUpperCase(Locale.ROOT)),
                (int) fields.get("priority").integer(),
                fields.get("payload_length").integer(),
                (int) fields.get("delivery_count").integer(),
                fields.get("deliveries_total").integer(),
                time(fields, "published_ms"),
                timeIfAny(fields, "expires_at_ms"),
                fields.get("ordering_key").textIfAny(),
                ReceivedMessage.texts(fields.get("headers")),
                fields.get("error").textIfAny(),
                fields.get("reason").textIfAny().map(reason -> death(reason, fields)),
                timeIfAny(fields, "due_ms"),
                fields.get("message_key").textIfAny(),
                fields.get("fairness_key").textIfAny(),
                fields.get("trusted").isTrue(),
                WaitingReason.of(fields));
    }

    private static Death death(String reason, Value fields) {
        DeathReason deathReason = DeathReason.ofText(reason);
        if (deathReason == null) {
            throw SynapClientException.of(
                    ClientFault.PROTOCOL_BROKEN, "a dead letter has the unknown reason '" + reason + "'", null);
        }
        return new Death(
                deathReason,
                fields.get("deaths").integer(),
                time(fields, "first_died_ms"),
                time(fields, "last_died_ms"));
    }

    static Optional<Instant> timeIfAny(Value fields, String name) {
        return fields.get(name).isNull() ? Optional.empty() : Optional.of(time(fields, name));
    }

    static Instant time(Value fields, String name) {
        return Instant.ofEpochMilli(fields.get(name).integer());
    }
}
