/** Finds the events, messages, jobs, requests and logs of one trace, and shows them as a tree. It stores nothing. */
@NullMarked
package io.synap.monitoring.trace;

import org.jspecify.annotations.NullMarked;
