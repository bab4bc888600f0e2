/** Reads the service, the request, the durations and the exception from a stored record. */
@NullMarked
package io.synap.logs.analysis.signal;

import org.jspecify.annotations.NullMarked;
