/** Finds what occurs together in logs, and puts several logs on one timeline. */
@NullMarked
package io.synap.logs.analysis.correlation;

import org.jspecify.annotations.NullMarked;
