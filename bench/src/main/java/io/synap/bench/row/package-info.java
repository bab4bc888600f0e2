/** The benchmark scenarios (rows). Each starts its servers, measures them alternately, and verifies the results. */
@NullMarked
package io.synap.bench.row;

import org.jspecify.annotations.NullMarked;
