/** The CLI commands for server, replication and cluster administration. */
@NullMarked
package io.synap.cli.server;

import org.jspecify.annotations.NullMarked;
