/** The descriptors of the commands. The server loads them at its start, so they name no class of the implementation. */
@NullMarked
package io.synap.logs.descriptor;

import org.jspecify.annotations.NullMarked;
