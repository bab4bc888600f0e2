/** Tests of a server process with limited memory, files or socket buffers. */
@NullMarked
package io.synap.server.process.limit;

import org.jspecify.annotations.NullMarked;
