/** Barriers that hold a reply back until its write is synced or replicated, and the metrics of log and snapshots. */
@NullMarked
package io.synap.server.core.durability;

import org.jspecify.annotations.NullMarked;
