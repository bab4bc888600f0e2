/** Rolls request records up into minute, hour and day windows, and serves queries from them. */
@NullMarked
package io.synap.monitoring.window;

import org.jspecify.annotations.NullMarked;
