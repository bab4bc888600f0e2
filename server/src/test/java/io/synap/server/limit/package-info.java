/** Tests of the limits of the process. */
@NullMarked
package io.synap.server.limit;

import org.jspecify.annotations.NullMarked;
