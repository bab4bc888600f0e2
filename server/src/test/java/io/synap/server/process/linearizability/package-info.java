/** Workloads, fault injection and history checks for clusters of server processes. */
@NullMarked
package io.synap.server.process.linearizability;

import org.jspecify.annotations.NullMarked;
