/** Finds the patterns of log messages. {@code Masker} makes tokens, and {@code Miner} groups them. */
@NullMarked
package io.synap.analysis.pattern;

import org.jspecify.annotations.NullMarked;
