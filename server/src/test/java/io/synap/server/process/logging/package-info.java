/** Tests of what a server process logs and reports. */
@NullMarked
package io.synap.server.process.logging;

import org.jspecify.annotations.NullMarked;
