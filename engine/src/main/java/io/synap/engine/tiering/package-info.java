/**
 * The outlines of sealed events: their format, their order in a room, their table of causes, and the references to their runs. A
 * {@link io.synap.engine.tiering.SealedRun} is one outline. Rooms use this package; it does not know how they store events.
 */
@NullMarked
package io.synap.engine.tiering;

import org.jspecify.annotations.NullMarked;
