/** The commands of all families, put together for one event loop. */
@NullMarked
package io.synap.server.lifecycle.family;

import org.jspecify.annotations.NullMarked;
