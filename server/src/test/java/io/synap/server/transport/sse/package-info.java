/** Tests of server-sent events. */
@NullMarked
package io.synap.server.transport.sse;

import org.jspecify.annotations.NullMarked;
