/** The row that measures how long a command on a large value blocks other clients. */
@NullMarked
package io.synap.bench.stall;

import org.jspecify.annotations.NullMarked;
