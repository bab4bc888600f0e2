/** Finds the patterns of log messages. {@code VariableMasker} makes tokens, and {@code PatternMiner} groups them. */
@NullMarked
package io.synap.logs.mining.pattern;

import org.jspecify.annotations.NullMarked;
