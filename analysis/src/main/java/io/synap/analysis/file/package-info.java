/** Mines a log file without a server. */
@NullMarked
package io.synap.analysis.file;

import org.jspecify.annotations.NullMarked;
