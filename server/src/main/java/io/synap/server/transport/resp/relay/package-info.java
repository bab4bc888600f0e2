/** The protocol in which a member relays Redis requests to its leader, and the member's end of it. Start with {@code RelayCheckpoint}. */
@NullMarked
package io.synap.server.transport.resp.relay;

import org.jspecify.annotations.NullMarked;
