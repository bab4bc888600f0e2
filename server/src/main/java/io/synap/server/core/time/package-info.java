/** The engine's monotonic time, and its relation to the wall clock. */
@NullMarked
package io.synap.server.core.time;

import org.jspecify.annotations.NullMarked;
