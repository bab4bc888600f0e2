/** The rows of the suite {@code history}: rooms whose older events are on disk. */
@NullMarked
package io.synap.bench.history;

import org.jspecify.annotations.NullMarked;
