/**
 * History on disk. A run is a sequence of old events of a room. The engine keeps their outline, and a
 * {@link io.synap.protocol.tiering.RunStore} keeps their fields.
 */
@NullMarked
package io.synap.protocol.tiering;

import org.jspecify.annotations.NullMarked;
