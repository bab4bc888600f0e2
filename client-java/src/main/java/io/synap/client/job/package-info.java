/**
 * Background jobs: queues with a history, results and cron schedules. Reading order: {@code Jobs}, {@code JobRun},
 * {@code JobWorkerSetup}, {@code Job}, {@code JobSteps}, then {@code JobResultWait} and {@code JobCancelWatch}.
 */
@NullMarked
package io.synap.client.job;

import org.jspecify.annotations.NullMarked;
