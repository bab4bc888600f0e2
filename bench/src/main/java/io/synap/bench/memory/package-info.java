/** The rows of the suite {@code memory}: what uneven data costs, and which keys a full cache keeps. */
@NullMarked
package io.synap.bench.memory;

import org.jspecify.annotations.NullMarked;
