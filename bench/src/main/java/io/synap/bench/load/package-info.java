/** The RESP and HTTP connections, and load generators: the closed loop, the open loop, redis-benchmark and wrk. */
@NullMarked
package io.synap.bench.load;

import org.jspecify.annotations.NullMarked;
