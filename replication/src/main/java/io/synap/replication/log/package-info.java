/**
 * The operation log: many threads append, one thread writes and syncs, and recovery reads it. Reading order:
 * {@code WriteAheadLog}, {@code OperationLog}, {@code WalWriter}; for a start {@code WalScanner}, and {@code WalFiles},
 * which cuts off an incomplete end; for a cluster {@code ReplicatedLog} and {@code CommittedEntryApplier}.
 */
@NullMarked
package io.synap.replication.log;

import org.jspecify.annotations.NullMarked;
