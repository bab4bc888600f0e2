/** Real servers on simulated hosts, with their configuration, supervisor and log. */
@NullMarked
package io.synap.server.simulation.cluster;

import org.jspecify.annotations.NullMarked;
