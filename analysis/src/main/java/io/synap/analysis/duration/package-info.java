/** Durations in the messages and attributes of records, and the bottlenecks that they show. */
@NullMarked
package io.synap.analysis.duration;

import org.jspecify.annotations.NullMarked;
