/** Tests of the limits of the process. */
@NullMarked
package io.synap.server.core.limit;

import org.jspecify.annotations.NullMarked;
