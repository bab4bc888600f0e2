/** The handlers that only HTTP has: health checks, metrics, backups, profiles, static files and the command envelope. */
@NullMarked
package io.synap.server.transport.http.endpoint;

import org.jspecify.annotations.NullMarked;
