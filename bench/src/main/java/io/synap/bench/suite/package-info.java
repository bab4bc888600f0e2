/** The suite registry, and the runner that measures a suite's rows. */
@NullMarked
package io.synap.bench.suite;

import org.jspecify.annotations.NullMarked;
