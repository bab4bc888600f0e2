/** The limits at which the server refuses or drops something. No other package of the server is needed here. */
@NullMarked
package io.synap.server.core.limit;

import org.jspecify.annotations.NullMarked;
