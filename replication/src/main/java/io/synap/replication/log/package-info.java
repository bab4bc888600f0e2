/**
 * The operation log: many threads append, one thread writes and syncs, and recovery reads it. Read
 * {@code WriteAheadLog}, {@code OperationLog} and {@code WalWriter} first. At startup, {@code WalScanner} reads the log
 * and {@code WalFiles} truncates a torn tail. A cluster uses {@code ReplicatedLog} and {@code CommittedEntryApplier}.
 */
@NullMarked
package io.synap.replication.log;

import org.jspecify.annotations.NullMarked;
