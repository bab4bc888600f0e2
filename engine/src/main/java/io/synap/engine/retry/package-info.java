/** Retries for queues and groups: delays, failed deliveries, and making dead letters available again. */
@NullMarked
package io.synap.engine.retry;

import org.jspecify.annotations.NullMarked;
