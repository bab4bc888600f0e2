/** History on disk, as the server runs it: the thread that seals events, and the metrics. */
@NullMarked
package io.synap.server.core.tiering;

import org.jspecify.annotations.NullMarked;
