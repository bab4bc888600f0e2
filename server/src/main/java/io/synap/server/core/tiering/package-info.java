/** The server side of tiered storage: the thread that seals old events into history files, and its metrics. */
@NullMarked
package io.synap.server.core.tiering;

import org.jspecify.annotations.NullMarked;
