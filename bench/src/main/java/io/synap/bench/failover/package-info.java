/** Clients and probes that measure a cluster while its leader fails. */
@NullMarked
package io.synap.bench.failover;

import org.jspecify.annotations.NullMarked;
