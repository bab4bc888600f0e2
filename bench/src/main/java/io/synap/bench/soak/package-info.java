/**
 * The soak test: a long run with mixed workloads, churn, slow consumers and kills. Reading order: {@code SoakRunner},
 * {@code SoakClients} for the load, {@code AckedWriteVerifier} for lost-write detection, {@code GaugeDrift} for leak
 * detection.
 */
@NullMarked
package io.synap.bench.soak;

import org.jspecify.annotations.NullMarked;
