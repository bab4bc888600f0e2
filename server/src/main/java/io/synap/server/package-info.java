/** The server program. {@code cli} reads its arguments, and {@code lifecycle} starts the server. */
@NullMarked
package io.synap.server;

import org.jspecify.annotations.NullMarked;
