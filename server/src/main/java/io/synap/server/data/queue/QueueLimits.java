package io.synap.server.data.queue;

import io.synap.protocol.oplog.QueueOperation;

/**
 * Limits of queues.
 *
 * @param messageBytesMax maximum length of a payload
 * @param queuesMax maximum number of queues of a node; concurrent requests can exceed it
 */
public record QueueLimits(int messageBytesMax, int queuesMax) {
    public static final int QUEUE_NAME_BYTES_MAX = 512;
    public static final int CONSUMER_NAME_BYTES_MAX = 256;
    /** Maximum total size of a message's headers: names, values, and four bytes for each header. */
    public static final int HEADERS_BYTES_MAX = QueueOperation.Message.HEADERS_BYTES_MAX;

    /** Maximum number of messages in one command. */
    public static final int BATCH_MAX = 10_000;
}
