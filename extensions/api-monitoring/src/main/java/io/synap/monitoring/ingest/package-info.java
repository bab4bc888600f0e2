/** Receives request records as JSON batches and as OTLP spans. */
@NullMarked
package io.synap.monitoring.ingest;

import org.jspecify.annotations.NullMarked;
