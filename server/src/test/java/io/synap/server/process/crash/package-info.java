/** Tests that kill server processes, and check what survives. */
@NullMarked
package io.synap.server.process.crash;

import org.jspecify.annotations.NullMarked;
