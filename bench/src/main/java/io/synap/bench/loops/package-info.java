/** One event loop against several: the row and its load. */
@NullMarked
package io.synap.bench.loops;

import org.jspecify.annotations.NullMarked;
