/** Mines a log file without a server. */
@NullMarked
package io.synap.logs.mining.file;

import org.jspecify.annotations.NullMarked;
