/** Profiles of this process: Java Flight Recorder takes the samples, and a flame graph shows them. */
@NullMarked
package io.synap.server.core.profile;

import org.jspecify.annotations.NullMarked;
