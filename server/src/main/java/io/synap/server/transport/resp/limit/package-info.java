/** The settings of the RESP server, and the accounting that keeps connection buffers within their limits. */
@NullMarked
package io.synap.server.transport.resp.limit;

import org.jspecify.annotations.NullMarked;
