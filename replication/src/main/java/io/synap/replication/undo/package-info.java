/**
 * The undo archive: the snapshots, log segments and history files that only a point-in-time restore needs. A server
 * writes it through {@link io.synap.replication.undo.UndoArchive}, and a restore reads it through {@link
 * io.synap.replication.undo.UndoSource}.
 */
@NullMarked
package io.synap.replication.undo;

import org.jspecify.annotations.NullMarked;
