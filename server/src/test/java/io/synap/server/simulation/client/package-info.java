/** Blocking RESP, HTTP/1.1 and WebSocket connections on the simulated network. They neither retry nor reconnect. */
@NullMarked
package io.synap.server.simulation.client;

import org.jspecify.annotations.NullMarked;
