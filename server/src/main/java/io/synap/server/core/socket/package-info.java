/** Options and helpers of all listening sockets and their event loops. */
@NullMarked
package io.synap.server.core.socket;

import org.jspecify.annotations.NullMarked;
