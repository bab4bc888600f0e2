/**
 * Keeps the state on disk and on other servers. Start with {@link io.synap.replication.NodePersistence};
 * {@code StartupRecovery} loads a snapshot and replays the log at the start.
 */
@NullMarked
package io.synap.replication;

import org.jspecify.annotations.NullMarked;
