/** Options and helpers of all listening sockets and their event loops. Only this package uses Vert.x's internal classes. */
@NullMarked
package io.synap.server.core.socket;

import org.jspecify.annotations.NullMarked;
