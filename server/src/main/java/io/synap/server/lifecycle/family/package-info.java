/** The list of the server's features, and the dependencies from which they create their handlers on each event loop. */
@NullMarked
package io.synap.server.lifecycle.family;

import org.jspecify.annotations.NullMarked;
