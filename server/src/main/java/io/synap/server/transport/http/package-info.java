/**
 * HTTP: routes, requests and replies, all on the event loop that reads the request. Begin with
 * {@link io.synap.server.transport.http.HttpApiServer}, then {@code HttpRequestDispatcher}.
 */
@NullMarked
package io.synap.server.transport.http;

import org.jspecify.annotations.NullMarked;
