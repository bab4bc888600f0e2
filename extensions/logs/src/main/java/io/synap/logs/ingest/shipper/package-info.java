/** Receives lines over HTTP and WebSockets: Synap's own batches, and the protocols of Loki, OTLP, Elasticsearch and GELF. */
@NullMarked
package io.synap.logs.ingest.shipper;

import org.jspecify.annotations.NullMarked;
