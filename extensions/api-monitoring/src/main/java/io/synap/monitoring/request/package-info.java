/** Records of HTTP requests, and the room in which a project keeps them. */
@NullMarked
package io.synap.monitoring.request;

import org.jspecify.annotations.NullMarked;
