/**
 * The in-memory outlines of sealed events: their format, their order in a room, the index of their correlation and
 * causation ids, and the reference counts of their history files. A {@link io.synap.engine.tiering.SealedHistoryFile}
 * holds the outline of one file. Rooms use this package; it does not depend on how they store events.
 */
@NullMarked
package io.synap.engine.tiering;

import org.jspecify.annotations.NullMarked;
