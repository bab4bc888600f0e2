package io.synap.server.core.node;

import io.synap.protocol.oplog.Bytes;

/**
 * A consumer that has a subscription to a queue, or waits in a receive.
 *
 * @param sinceMillis when the subscription or the wait began, in engine time
 * @param prefetch the limit of a subscription; 0 for a receive
 */
public record ConnectedConsumer(Bytes name, long sinceMillis, int prefetch) {}
