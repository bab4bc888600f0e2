/** How many requests a client may send: the server's rate limits. Knows no transport and no command. */
@NullMarked
package io.synap.server.core.quota;

import org.jspecify.annotations.NullMarked;
