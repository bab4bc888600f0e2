/**
 * A long run with load on all families, churn, slow consumers and kills. Reading order: {@code SoakRunner},
 * {@code SoakClients} for the load, {@code AckedWriteVerifier} for the check of acknowledged writes, {@code GaugeDrift}
 * for the check of leaks.
 */
@NullMarked
package io.synap.bench.soak;

import org.jspecify.annotations.NullMarked;
