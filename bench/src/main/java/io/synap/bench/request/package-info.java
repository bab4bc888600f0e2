/**
 * Benchmarks of unpipelined HTTP and WebSocket requests: compared with a bare Vert.x handler, and right after startup.
 */
@NullMarked
package io.synap.bench.request;

import org.jspecify.annotations.NullMarked;
