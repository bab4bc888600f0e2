/** Analyses log files without a server, with the parser, miner and detectors that the server uses. */
@NullMarked
package io.synap.logs.offline;

import org.jspecify.annotations.NullMarked;
