/** The counts and durations of commands, which all transports share. Start with {@link io.synap.server.core.commandstats.CommandMetrics}. */
@NullMarked
package io.synap.server.core.commandstats;

import org.jspecify.annotations.NullMarked;
