/** Retry logic that queues and consumer groups share: backoff, failure history and redrive of dead letters. */
@NullMarked
package io.synap.engine.retry;

import org.jspecify.annotations.NullMarked;
