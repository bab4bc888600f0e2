/** Signed calls to the backend of an application, and what the backend has decided about a connection. */
@NullMarked
package io.synap.server.core.hook;

import org.jspecify.annotations.NullMarked;
