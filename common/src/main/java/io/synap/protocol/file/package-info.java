/** File operations that the server and the command line share. */
@NullMarked
package io.synap.protocol.file;

import org.jspecify.annotations.NullMarked;
