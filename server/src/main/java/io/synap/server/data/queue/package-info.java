/** The commands on queues for all transports. */
@NullMarked
package io.synap.server.data.queue;

import org.jspecify.annotations.NullMarked;
