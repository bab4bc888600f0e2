/**
 * The operation log: many threads append, one thread writes and syncs, and recovery reads it. Reading order:
 * {@code WriteAheadLog}, {@code OperationLog}, {@code LogWriter}; for a start {@code LogScanner}, and {@code LogFiles},
 * which cuts off an incomplete end; for a cluster {@code ReplicatedLog} and {@code CommittedEntryApplier}.
 */
@NullMarked
package io.synap.replication.log;

import org.jspecify.annotations.NullMarked;
