/**
 * The regression guard. {@code RegressionGuardCommand} repeats a {@code RegressionTrial}, which starts two builds and
 * has a {@code PairedRun} for each {@code RegressionWorkload}, until each {@code RegressionVerdict} is decided.
 * {@code BenchCompareCommand} compares two files of results.
 */
@NullMarked
package io.synap.bench.guard;

import org.jspecify.annotations.NullMarked;
