/**
 * Starts and stops the server, and wires up transports, commands, metrics and settings. Begin with
 * {@link io.synap.server.lifecycle.SynapServer}.
 */
@NullMarked
package io.synap.server.lifecycle;

import org.jspecify.annotations.NullMarked;
