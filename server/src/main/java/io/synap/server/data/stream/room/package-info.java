/**
 * Room administration, the hivellm/synap-compatible commands, and the registration of all JSON and RESP handlers of
 * streams.
 */
@NullMarked
package io.synap.server.data.stream.room;

import org.jspecify.annotations.NullMarked;
