/** Stores the state machine's monotonic time in the data directory. */
@NullMarked
package io.synap.replication.clock;

import org.jspecify.annotations.NullMarked;
