/** The OpenAPI document, derived from the descriptors of the commands and from the examples beside these classes. */
@NullMarked
package io.synap.server.transport.http.openapi;

import org.jspecify.annotations.NullMarked;
