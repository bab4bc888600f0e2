package io.synap.client.queue;

import io.synap.client.wire.Arguments;
import java.time.Duration;

/**
 * Options for consuming messages. Immutable: each method returns a changed copy. Defaults: at most 100 unsettled
 * messages, the queue's lease.
 */
public final class ConsumeOptions {
    static final int PREFETCH_MAX = 10_000;
    private static final ConsumeOptions NONE =
            new ConsumeOptions(/* prefetch= */ 100, /* leaseMillis= */ 0, "", /* noAck= */ false);

    private final int prefetch;
    private final long leaseMillis;
    private final String consumer;
    private final boolean noAck;

    private ConsumeOptions(int prefetch, long leaseMillis, String consumer, boolean noAck) {
        this.prefetch = prefetch;
        this.leaseMillis = leaseMillis;
        this.consumer = consumer;
        this.noAck = noAck;
    }

    /** The defaults: at most 100 unsettled messages, the queue's lease. */
    public static ConsumeOptions none() {
        return NONE;
    }

    /** The maximum number of messages that this consumer holds without settling them, from 1 to 10,000. */
    public ConsumeOptions prefetch(int messages) {
        ClientQueueArgumentChecks.requireInRange("prefetch", messages, 1, PREFETCH_MAX);
        return new ConsumeOptions(messages, leaseMillis, consumer, noAck);
    }

    /** The duration of the lease on each message. */
    public ConsumeOptions lease(Duration value) {
        return new ConsumeOptions(prefetch, ClientQueueArgumentChecks.positiveMillis("lease", value), consumer, noAck);
    }

    /** The consumer's name, shown by the queue for messages in flight. */
    public ConsumeOptions consumer(String name) {
        return new ConsumeOptions(
                prefetch, leaseMillis, ClientQueueArgumentChecks.requireNonEmpty("consumer", name), noAck);
    }

    /** Messages are removed when they are delivered, without an acknowledgement: each is delivered at most once. */
    public ConsumeOptions noAck() {
        return new ConsumeOptions(prefetch, leaseMillis, consumer, /* noAck= */ true);
    }

    int prefetch() {
        return prefetch;
    }

    /**
     * @param batch the maximum number of messages in one event
     */
    Arguments writeTo(Arguments arguments, int batch) {
        arguments.integer("prefetch", prefetch).text("type", ReceivedMessage.PAYLOAD_ENCODING);
        if (batch > 1) {
            arguments.integer("batch", batch);
        }
        if (leaseMillis > 0) {
            arguments.integer("lease_ms", leaseMillis);
        }
        if (!consumer.isEmpty()) {
            arguments.text("consumer", consumer);
        }
        return noAck ? arguments.flag("no_ack", true) : arguments;
    }
}
