/**
 * Transactions of named (JSON and protobuf) commands, across all families.
 *
 * <p>{@code TransactionHandlers} receives the requests, {@code TransactionPlanner} validates the steps before any shard
 * is locked, and {@code TransactionRunner} executes them. MULTI and EXEC of the Redis protocol are in {@code transport.resp}.
 */
@NullMarked
package io.synap.server.data.transaction;

import org.jspecify.annotations.NullMarked;
