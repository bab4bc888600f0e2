/** The command that prints the causation tree of a correlation ID. */
@NullMarked
package io.synap.cli.trace;

import org.jspecify.annotations.NullMarked;
