/** Encodes, stores and lists the HTTP request records of a project. */
@NullMarked
package io.synap.monitoring.request;

import org.jspecify.annotations.NullMarked;
