package io.synap.client.queue;

import io.synap.client.wire.Arguments;
import java.time.Duration;

/**
 * Options for receiving messages. Immutable: each method returns a changed copy. Defaults: one message, no waiting, the
 * queue's lease.
 */
public final class ReceiveOptions {
    private static final int BATCH_MAX = 10_000;
    private static final ReceiveOptions NONE =
            new ReceiveOptions(/* max= */ 1, Duration.ZERO, /* leaseMillis= */ 0, "", /* noAck= */ false);

    private final int max;
    private final Duration wait;
    private final long leaseMillis;
    private final String consumer;
    private final boolean noAck;

    private ReceiveOptions(int max, Duration wait, long leaseMillis, String consumer, boolean noAck) {
        this.max = max;
        this.wait = wait;
        this.leaseMillis = leaseMillis;
        this.consumer = consumer;
        this.noAck = noAck;
    }

    /** The defaults: one message, no waiting. */
    public static ReceiveOptions none() {
        return NONE;
    }

    /** The maximum number of messages. */
    public ReceiveOptions max(int messages) {
        ClientQueueArgumentChecks.requireInRange("max", messages, 1, BATCH_MAX);
        return new ReceiveOptions(messages, wait, leaseMillis, consumer, noAck);
    }

    /** The long-poll timeout for an empty queue. It is added to the client's deadline. */
    public ReceiveOptions waitUpTo(Duration timeout) {
        ClientQueueArgumentChecks.notNegative("wait", timeout);
        return new ReceiveOptions(max, timeout, leaseMillis, consumer, noAck);
    }

    /** The duration of the lease on each message. */
    public ReceiveOptions lease(Duration value) {
        return new ReceiveOptions(max, wait, ClientQueueArgumentChecks.positiveMillis("lease", value), consumer, noAck);
    }

    /** The consumer's name, shown by the queue for messages in flight. */
    public ReceiveOptions consumer(String name) {
        return new ReceiveOptions(
                max, wait, leaseMillis, ClientQueueArgumentChecks.requireNonEmpty("consumer", name), noAck);
    }

    /** Messages are removed when they are delivered, without an acknowledgement: each is delivered at most once. */
    public ReceiveOptions noAck() {
        return new ReceiveOptions(max, wait, leaseMillis, consumer, /* noAck= */ true);
    }

    Duration waitUpTo() {
        return wait;
    }

    Arguments writeTo(Arguments arguments) {
        arguments.integer("max", max).text("type", ReceivedMessage.PAYLOAD_ENCODING);
        if (!wait.isZero()) {
            arguments.integer("wait_ms", wait.toMillis());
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
