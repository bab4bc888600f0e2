/** The event loop scaling benchmark and its load generator. */
@NullMarked
package io.synap.bench.loops;

import org.jspecify.annotations.NullMarked;
