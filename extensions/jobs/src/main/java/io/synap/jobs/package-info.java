/**
 * Job types and their schedules. A job is a message in the queue of its type, and the server executes the commands on
 * runs. {@code JobStore} stores types and schedules, and {@code JobQueues} configures the queues. {@code JobScheduler}
 * publishes ticks. {@code JobDispatcher} receives the webhook and built-in jobs, and {@code JobExecutor} executes them.
 */
@NullMarked
package io.synap.jobs;

import org.jspecify.annotations.NullMarked;
