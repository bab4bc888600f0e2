/** Parses and checks the head of a request: its query, media types, entity tags, origin and proxies. */
@NullMarked
package io.synap.server.transport.http.header;

import org.jspecify.annotations.NullMarked;
