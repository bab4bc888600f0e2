/** The command descriptors. The server loads them at startup, so they must not refer to implementation classes. */
@NullMarked
package io.synap.logs.descriptor;

import org.jspecify.annotations.NullMarked;
