/** Durations in the messages and attributes of records, and the bottlenecks that they show. */
@NullMarked
package io.synap.logs.analysis.duration;

import org.jspecify.annotations.NullMarked;
