/** Finds the keys of a RESP command, and checks that this shard group serves them. */
@NullMarked
package io.synap.server.transport.resp.key;

import org.jspecify.annotations.NullMarked;
