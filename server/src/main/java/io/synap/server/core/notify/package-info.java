/**
 * Keyspace notifications, with the names of Redis. The node records events under the shard's lock, which keeps the order of
 * a key's changes; one event loop publishes them.
 */
@NullMarked
package io.synap.server.core.notify;

import org.jspecify.annotations.NullMarked;
