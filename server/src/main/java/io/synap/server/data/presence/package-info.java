/**
 * The present members of rooms, which are kept only in memory. Reading order: {@code PresenceService},
 * {@code PresenceChange}, {@code PresenceChangeListener}.
 */
@NullMarked
package io.synap.server.data.presence;

import org.jspecify.annotations.NullMarked;
