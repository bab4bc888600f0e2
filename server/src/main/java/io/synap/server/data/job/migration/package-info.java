/**
 * Converts the jobs of versions up to 1.2, which stored a run in the room {@code {logs}:jobs} beside each queue message.
 * An unfinished or dead run becomes the key, origin and annotation of its message, and any other run an outcome of its
 * queue. Start at {@link io.synap.server.data.job.migration.JobMigration}.
 */
@NullMarked
package io.synap.server.data.job.migration;

import org.jspecify.annotations.NullMarked;
