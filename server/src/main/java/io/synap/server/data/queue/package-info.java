/**
 * Queues: publishing, leases, acknowledgements, dead letters and subscriptions. {@code QueueService} executes the
 * operations for the JSON handlers and for the RESP handlers, which {@code RespQueueFamily} lists.
 */
@NullMarked
package io.synap.server.data.queue;

import org.jspecify.annotations.NullMarked;
