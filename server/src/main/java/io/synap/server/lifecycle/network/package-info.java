/** The network I/O of log sources: TCP and UDP listeners, and HTTP and mail clients. */
@NullMarked
package io.synap.server.lifecycle.network;

import org.jspecify.annotations.NullMarked;
