/**
 * The sources of a project: listeners for syslog and GELF, and files, commands and URLs that the server reads. Start at
 * {@link io.synap.logs.ingest.source.LogSourceSupervisor}.
 */
@NullMarked
package io.synap.logs.ingest.source;

import org.jspecify.annotations.NullMarked;
