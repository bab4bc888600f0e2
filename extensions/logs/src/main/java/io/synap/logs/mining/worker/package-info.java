/** Consumes the input of projects: parses and mines it, and stores records, patterns and counts. */
@NullMarked
package io.synap.logs.mining.worker;

import org.jspecify.annotations.NullMarked;
