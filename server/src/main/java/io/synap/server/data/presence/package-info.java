/**
 * The present members of rooms, which are kept only in memory, with their commands and events. Reading order:
 * {@code PresenceService}, {@code PresenceChange}, {@code PresenceFanOut}, {@code PresenceSubscription}.
 */
@NullMarked
package io.synap.server.data.presence;

import org.jspecify.annotations.NullMarked;
