/**
 * The server's log: lines as JSON or text, with the IDs of requests, on standard error, in a file or at a collector. Lines
 * contain names, sizes and IDs, but never values of keys, credentials or bodies.
 *
 * <p>Start with {@link LoggingSetup}. A line passes {@link AsyncLogAppender} to a {@link ServerLogOutput}.
 */
@NullMarked
package io.synap.server.core.logging;

import org.jspecify.annotations.NullMarked;
