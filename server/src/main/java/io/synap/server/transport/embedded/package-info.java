/**
 * The server without a network: a transport for clients in the same process, whose calls execute on the callers'
 * threads. Reading order: {@code EmbeddedEndpoint}, {@code EmbeddedTransport}, {@code EmbeddedEventLoop},
 * {@code CallerRunsEventLoop}, {@code EmbeddedCall}, {@code EmbeddedSubscription}.
 */
@NullMarked
package io.synap.server.transport.embedded;

import org.jspecify.annotations.NullMarked;
