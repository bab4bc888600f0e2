/** The benchmark harness: the servers under test, the settings, the samples and their targets. */
@NullMarked
package io.synap.bench.harness;

import org.jspecify.annotations.NullMarked;
