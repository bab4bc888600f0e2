/**
 * Jobs and their schedules. A job is a message on the queue of its type. {@code JobStore} stores types, schedules and
 * runs, and publishes messages in the same transaction. {@code JobGroupCommit} batches the requests that start and
 * complete jobs, and {@code JobWaiters} answers those that wait. {@code JobScheduler} publishes ticks,
 * {@code JobRunTracker} copies what happens in the queues into the history, and {@code JobExecutor} executes the jobs
 * that belong to the server.
 */
@NullMarked
package io.synap.jobs;

import org.jspecify.annotations.NullMarked;
