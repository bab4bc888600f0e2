/**
 * History on disk: the files with the fields of sealed events, their cache, and their deletion. {@link
 * io.synap.replication.tiering.DiskHistoryFileStore} is the entry point.
 */
@NullMarked
package io.synap.replication.tiering;

import org.jspecify.annotations.NullMarked;
