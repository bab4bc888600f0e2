/**
 * Strings, keys, databases and rate limits. {@code KvService} executes the operations for the JSON handlers and for the
 * RESP handlers, which {@code RespKvFamily} lists.
 */
@NullMarked
package io.synap.server.data.kv;

import org.jspecify.annotations.NullMarked;
