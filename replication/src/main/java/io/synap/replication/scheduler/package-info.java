/** The clock, background tasks and retries of cluster code. Start at {@code ClusterScheduler}. */
@NullMarked
package io.synap.replication.scheduler;

import org.jspecify.annotations.NullMarked;
