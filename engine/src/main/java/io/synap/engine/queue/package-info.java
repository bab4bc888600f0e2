/**
 * Work queues: messages with priorities, delays, leases, retries and ordering keys, dead letters, deduplication. Start
 * with {@link io.synap.engine.queue.ShardQueueStore}.
 */
@NullMarked
package io.synap.engine.queue;

import org.jspecify.annotations.NullMarked;
