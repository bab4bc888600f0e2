/** The commands on presence and its events. Start with {@link io.synap.server.call.presence.PresenceHandlerRegistry}. */
@NullMarked
package io.synap.server.call.presence;

import org.jspecify.annotations.NullMarked;
