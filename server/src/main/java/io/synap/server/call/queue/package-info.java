/** The commands on queues. Start with {@link io.synap.server.call.queue.QueueHandlerRegistry}. */
@NullMarked
package io.synap.server.call.queue;

import org.jspecify.annotations.NullMarked;
