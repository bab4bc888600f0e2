/**
 * Tiered storage of room history. A history file holds a sequence of old events of one room. The engine keeps their
 * metadata in memory, and a {@link io.synap.protocol.tiering.HistoryFileStore} stores their fields.
 */
@NullMarked
package io.synap.protocol.tiering;

import org.jspecify.annotations.NullMarked;
