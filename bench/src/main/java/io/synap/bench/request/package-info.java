/** The rows that measure single requests over HTTP and WebSocket: beside a bare Vert.x handler, and just after a start. */
@NullMarked
package io.synap.bench.request;

import org.jspecify.annotations.NullMarked;
