package io.synap.replication.undo;

import java.util.OptionalLong;

/**
 * The state of a node's undo archive.
 *
 * @param earliestWallMillis the earliest restorable time on the clock that clients see; empty if the archive is off
 * @param bytes the disk space that the archive takes
 * @param windowMillis the configured window
 */
public record UndoStatus(OptionalLong earliestWallMillis, long bytes, long windowMillis) {}
