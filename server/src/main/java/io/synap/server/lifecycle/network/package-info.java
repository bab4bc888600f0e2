/** The sockets of the sources of log analysis: listeners for TCP and UDP, and a client for HTTP. */
@NullMarked
package io.synap.server.lifecycle.network;

import org.jspecify.annotations.NullMarked;
