/** The command descriptors. The server loads them at startup, so they must not refer to implementation classes. */
@NullMarked
package io.synap.monitoring.descriptor;

import org.jspecify.annotations.NullMarked;
