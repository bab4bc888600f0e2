/** The server's per-client rate limits. Independent of transports and commands. */
@NullMarked
package io.synap.server.core.quota;

import org.jspecify.annotations.NullMarked;
