package io.synap.client.queue;

import io.synap.client.codec.Codec;
import io.synap.client.codec.Decoding;
import io.synap.client.error.SynapClientException;
import io.synap.client.work.WorkItem;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A delivered message, which this consumer holds under a lease. Immutable and thread-safe if its payload is.
 *
 * <p>The payload is decoded when it is first read. So if the codec cannot decode one message, only this message fails,
 * and it can be rejected; other messages of the same answer are not affected.
 */
public final class Delivery<T> implements WorkItem {
    private final String queue;
    private final ReceivedMessage received;
    private final Codec<T> codec;
    /** Decoded by the first reader; two concurrent readers may each decode it. */
    private volatile @Nullable T payload;

    Delivery(String queue, ReceivedMessage received, Codec<T> codec) {
        this.queue = queue;
        this.received = received;
        this.codec = codec;
    }

    public String queue() {
        return queue;
    }

    public long messageId() {
        return received.messageId;
    }

    /** Identifies this delivery of the message; it becomes invalid when the lease ends. */
    public String receipt() {
        return received.receipt;
    }

    /**
     * The decoded payload.
     *
     * @throws SynapClientException CODEC_FAILED if the codec cannot decode it
     */
    public T payload() {
        T decoded = payload;
        if (decoded == null) {
            decoded = decode();
            payload = decoded;
        }
        return decoded;
    }

    private T decode() {
        return Decoding.decode(
                codec, received.payload, () -> "message " + received.messageId + " of queue '" + queue + "'");
    }

    /** The payload without decoding. The array must not be modified. */
    public byte[] payloadBytes() {
        return received.payload;
    }

    /** The priority, from 0 to 9. */
    public int priority() {
        return received.priority;
    }

    /** Whether the message was delivered before, also if that ended with a release or a lost connection. */
    public boolean redelivered() {
        return received.redelivered;
    }

    /** The deliveries that count towards {@link #maxDeliveries}, this one included. */
    public int deliveryCount() {
        return received.deliveryCount;
    }

    /** After this many failed deliveries the message becomes a dead letter. */
    public int maxDeliveries() {
        return received.maxDeliveries;
    }

    /** When the message was published, by the server's clock. */
    public Instant publishedAt() {
        return Instant.ofEpochMilli(received.publishedMillis);
    }

    /** When the lease ends if it is not extended, by the server's clock. */
    public Instant leaseDeadline() {
        return Instant.ofEpochMilli(received.leaseDeadlineMillis);
    }

    /** When the message expires if it is not received before; empty if it does not expire. */
    public Optional<Instant> expiresAt() {
        return received.expiresMillis == 0
                ? Optional.empty()
                : Optional.of(Instant.ofEpochMilli(received.expiresMillis));
    }

    public Optional<String> orderingKey() {
        return Optional.ofNullable(received.orderingKey);
    }

    public Optional<String> messageKey() {
        return Optional.ofNullable(received.messageKey);
    }

    public Optional<String> fairnessKey() {
        return Optional.ofNullable(received.fairnessKey);
    }

    /** Whether the server itself published the message. No client can set this. */
    public boolean trusted() {
        return received.trusted;
    }

    public Map<String, String> headers() {
        return received.headers;
    }

    ReceivedMessage received() {
        return received;
    }

    @Override
    public String toString() {
        return "Delivery[" + queue + " " + received.receipt + "]";
    }

    @Override
    public String describe() {
        return "message " + messageId() + " of queue '" + queue + "', attempt " + deliveryCount() + " of "
                + maxDeliveries()
                + (deliveryCount() == maxDeliveries() ? " (the last before it becomes a dead letter)" : "");
    }
}
