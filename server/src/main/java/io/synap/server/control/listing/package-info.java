/** Lists the names of keys, queues, rooms and topics by scatter-gather over the shard groups. */
@NullMarked
package io.synap.server.control.listing;

import org.jspecify.annotations.NullMarked;
