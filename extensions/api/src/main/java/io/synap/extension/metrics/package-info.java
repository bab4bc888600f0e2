/** The metrics that extensions expose, and those that they read from the server. */
@NullMarked
package io.synap.extension.metrics;

import org.jspecify.annotations.NullMarked;
