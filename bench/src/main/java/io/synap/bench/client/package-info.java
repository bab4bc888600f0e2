/**
 * Benchmarks of client libraries on the same server. Reading order: {@code ClientBenchDriver}, {@code PipelinedCallLoad}.
 */
@NullMarked
package io.synap.bench.client;

import org.jspecify.annotations.NullMarked;
