/** Reads logs: their encoding, their lines, and where the message of a line starts. */
@NullMarked
package io.synap.analysis.parse;

import org.jspecify.annotations.NullMarked;
