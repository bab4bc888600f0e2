/** Finds temporal correlations in logs, estimates clock skew, and merges several logs onto one timeline. */
@NullMarked
package io.synap.logs.analysis.correlation;

import org.jspecify.annotations.NullMarked;
